import { useEffect, useRef, useState } from 'react'

import { Chart } from '../charts/Chart'
import { useHistory } from '../charts/history'
import { RangePicker } from '../charts/RangePicker'
import { useCluster } from '../cluster/context'
import { DEFINITIONS } from '../lib/definitions'
import { count, duration, MISSING } from '../lib/format'
import { usePolled } from '../lib/hooks'
import { query, segment } from '../lib/http'
import { link, useListView } from '../lib/route'
import { LongName } from '../ui/LongName'
import { PageHeader, SectionHeader } from '../ui/Page'
import { PAGE_SIZE } from '../ui/Pager'
import { Panel, Stat, Stats } from '../ui/Panel'
import { Loaded } from '../ui/States'
import { Notice } from '../ui/Status'
import { Table, type Column } from '../ui/Table'
import type { Group, GroupPartition } from './api'
import { GroupActions, MuteButton, PartitionActions } from './GroupActions'
import './groups.css'
import { Lag, StateBadge } from './GroupTable'

const STALLED_MS = 10_000
const BLOCKED_MS = 5000 // shorter waits for a transaction are normal

// Returns true if the consumer group has members and lag, but its offsets have stopped advancing.
function useStalled(group: Group | undefined): boolean {
  const last = useRef({ committed: -1, since: 0 })
  const [stalled, setStalled] = useState(false)
  useEffect(() => {
    if (!group) return
    const { committed } = group
    const now = performance.now()
    if (committed !== last.current.committed) last.current = { committed, since: now }
    setStalled(group.members.length > 0 && group.lag_events > 0 && now - last.current.since > STALLED_MS)
  }, [group])
  return stalled
}

function committedOffset({ topic, partition, committed }: GroupPartition) {
  return committed === null ? 'none' : <a href={link('topics', topic, partition, committed)}>{count(committed)}</a>
}

function topicLink({ topic }: GroupPartition) {
  return (
    <a href={link('topics', topic)}>
      <LongName name={topic} />
    </a>
  )
}

function assignedMember({ member }: GroupPartition) {
  return (
    <small className="assigned-member truncate" title={member ?? undefined}>
      {member ?? 'Unassigned'}
    </small>
  )
}

const partitionColumns: Column<GroupPartition>[] = [
  { title: 'Topic', sort: 'topic', cell: topicLink },
  { title: 'Partition', kind: 'numeric', sort: 'partition', cell: (row) => row.partition },
  { title: 'Committed offset', kind: 'numeric', cell: committedOffset },
  { title: 'End offset', kind: 'numeric', cell: (row) => count(row.end) },
  { title: 'Lag (records)', tooltip: DEFINITIONS.consumerLag, kind: 'numeric', sort: 'lag_events', cell: (row) => count(row.lag_events) },
  { title: 'Lag (time)', tooltip: DEFINITIONS.consumerLagTime, kind: 'numeric', sort: 'lag_ms', cell: (row) => duration(row.lag_ms || null) },
  { title: 'Member', kind: 'long', cell: assignedMember },
]

const memberColumns: Column<Group['members'][number]>[] = [
  { title: 'Member id', cell: (member) => <code>{member.id}</code> },
  { title: 'Client id', kind: 'long', cell: (member) => member.client_id },
  { title: 'Host', cell: (member) => member.host.replace(/^\//, '') },
  { title: 'Partitions', kind: 'numeric', sort: (member) => member.partitions, cell: (member) => count(member.partitions) },
]

function LagCharts({ group }: { group: Group }) {
  return (
    <Loaded resource={useHistory({ group: group.group })}>
      {(history) => (
        <div className="grid">
          <Chart title="Lag (records)" unit="count" history={history} series={[{ label: 'All partitions', values: history.series['lag_events'], current: group.lag_events }]} />
          <Chart title="Lag (time)" unit="ms" history={history} series={[{ label: 'Oldest record', values: history.series['lag_ms'], current: group.lag_ms }]} />
        </div>
      )}
    </Loaded>
  )
}

function Problem({ group, stalled, onChange }: { group: Group; stalled: boolean; onChange: () => void }) {
  const { mayChange } = useCluster()
  const blocked = (group.blocked_by?.open_ms ?? group.lag_ms ?? 0) >= BLOCKED_MS ? group.blocked_by : null
  const sentence = stalled ? 'The consumer group is active, but is not committing offsets.' : group.sentence
  if (!sentence && !blocked) return null
  return (
    <Notice tone={stalled ? 'warn' : group.level === 'ok' ? 'neutral' : group.level}>
      <div className="row group-problem">
        <p className="grow">{sentence}</p>
        {mayChange && sentence && group.members.length === 0 && <MuteButton group={group} onChange={onChange} />}
      </div>
      {blocked && (
        <p>
          <code>read_committed</code> consumers cannot pass offset {count(blocked.offset)} in partition {blocked.partition} of {blocked.topic} until{' '}
          <a href={link('topics', blocked.topic, 'transactions')}>the open transaction{blocked.transactional_id !== null && ` of ${blocked.transactional_id}`}</a> ends.
          {blocked.open_ms !== null && ` It began ${duration(blocked.open_ms)} ago.`}
        </p>
      )}
    </Notice>
  )
}

export function GroupPage({ name }: { name: string }) {
  const { mayChange } = useCluster()
  const view = useListView('topic')
  const resource = usePolled<Group>(`/api/groups/${segment(name)}?${query({ sort: view.sort, offset: view.offset, limit: PAGE_SIZE })}`)
  const { value } = resource
  const stalled = useStalled(value) && value?.level === 'ok'
  const level = stalled ? 'warn' : (value?.level ?? 'ok')
  const badge = value && <StateBadge state={value.state} level={level} muted={value.muted} />
  const columns = [...partitionColumns]
  if (mayChange && value) columns.push({ title: 'Actions', kind: 'actions', cell: (row) => <PartitionActions group={value} row={row} onChange={resource.reload} /> })
  return (
    <>
      <PageHeader title={name} parent={{ title: 'Consumer groups', href: link('groups') }} detail={badge}>
        {mayChange && value && <GroupActions group={value} onChange={resource.reload} />}
      </PageHeader>
      <Loaded resource={resource}>
        {(group) => (
          <>
            <Problem group={group} stalled={stalled} onChange={resource.reload} />
            <Stats>
              <Stat label="Lag (records)" tooltip={DEFINITIONS.consumerLag}>
                <Lag group={group} />
              </Stat>
              <Stat label="Lag (time)" tooltip={DEFINITIONS.consumerLagTime}>{duration(group.lag_ms || null)}</Stat>
              <Stat label="Members">{count(group.members.length)}</Stat>
              <Stat label="Topics">{count(group.topics.length)}</Stat>
              <Stat label="Partitions">{count(group.total)}</Stat>
              <Stat label="Assignor">{group.assignor || MISSING}</Stat>
            </Stats>
            <SectionHeader title="Metrics">
              <RangePicker />
            </SectionHeader>
            <LagCharts group={group} />
            <Panel title="Partitions">
              <Table
                label="Partitions"
                columns={columns}
                rows={group.partitions}
                rowKey={(row) => `${row.topic}:${row.partition}`}
                empty="The consumer group has no committed offsets."
                server={{ view, total: group.total }}
              />
            </Panel>
            <Panel title="Members">
              <Table label="Members" columns={memberColumns} rows={group.members} rowKey={({ id }) => id} empty="The consumer group has no active members." />
            </Panel>
          </>
        )}
      </Loaded>
    </>
  )
}
