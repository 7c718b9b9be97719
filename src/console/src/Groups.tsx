// Consumer groups: how far they are behind, and where they go on.
import { useEffect, useMemo, useRef, useState } from 'react'

import { ask, part, query, type ClusterState, type Group as GroupDetail, type GroupPage, type GroupPartition, type GroupRow, type History, type Reset } from './api'
import { Chart } from './Chart'
import { usePolled } from './live'
import { Card, Field, Figure, Form, Opener, Pager, SearchField, Table, Trouble, useTitle, type Column } from './parts'
import { go as goTo, link, useListPlace } from './route'
import { compact, count, duration, esctl, named, several } from './text'
import { placeOf, wordOfPlace } from './typed'

const LIMIT = 25
const PARTITIONS = 50
const MINUTE_MS = 60_000

const STATES: Record<string, string> = {
  Stable: 'Stable',
  Empty: 'Empty',
  Dead: 'Dead',
  PreparingRebalance: 'Preparing rebalance',
  CompletingRebalance: 'Completing rebalance',
  Assigning: 'Assigning',
  Reconciling: 'Reconciling',
}

function behind(group: { lag_events?: number }): string {
  if (group.lag_events === undefined) return '?'
  return compact(group.lag_events)
}

export const groupColumns: Column<GroupRow>[] = [
  { name: 'Consumer group', cell: (group) => <a href={link('groups', group.group)}>{group.group}</a>, sort: 'name' },
  { name: 'State', cell: (group) => <span className={`state ${group.level ?? ''}`}>{STATES[group.state] ?? group.state}</span>, sort: 'state' },
  { name: 'Members', cell: (group) => (typeof group.members === 'number' ? count(group.members) : ''), right: true },
  { name: 'Lag (records)', cell: (group) => <span className={`state ${group.level ?? ''}`}>{behind(group)}</span>, right: true, sort: 'lag_events' },
  { name: 'Lag (time)', cell: (group) => (group.lag_ms ? duration(group.lag_ms) : ''), right: true, sort: 'lag_ms' },
  { name: 'Coordinator', cell: (group) => `node ${group.coordinator}` },
]

export function Groups() {
  useTitle('Consumer groups')
  const place = useListPlace('name')
  const { filter, offset, sort } = place
  const { value: page, trouble } = usePolled<GroupPage>(`/api/groups?${query({ filter, offset, sort, limit: LIMIT })}`)
  return (
    <>
      <h1>Consumer groups</h1>
      <Card title={page ? several(page.total, 'consumer group') : 'Consumer groups'} aside={<SearchField label="Filter by name" value={filter} set={place.find} />}>
        {trouble && <Trouble text={trouble} />}
        {page && (
          <Table
            label="Consumer groups"
            columns={groupColumns}
            rows={page.groups}
            id={(group) => group.group}
            none={filter ? `No consumer group name contains "${filter}".` : 'There are no consumer groups yet.'}
            place={place}
          />
        )}
        {page && <Pager offset={offset} limit={LIMIT} found={page.found} go={place.go} />}
      </Card>
    </>
  )
}

const STUCK_MS = 10_000

// Members that have partitions, with events to read, and commit nothing for a while.
function useStuck(group: GroupDetail | undefined): boolean {
  const last = useRef({ committed: -1, since: 0 })
  const [stuck, setStuck] = useState(false)
  useEffect(() => {
    if (!group) return
    const { committed } = group
    const now = performance.now()
    if (committed !== last.current.committed) last.current = { committed, since: now }
    setStuck(group.members.length > 0 && group.lag_events > 0 && now - last.current.since > STUCK_MS)
  }, [group])
  return stuck
}

// What would change; nothing while that is not known.
function usePreview(group: GroupDetail, topic: string, to: string | undefined): { reset?: Reset; trouble?: string } {
  const [preview, setPreview] = useState<{ of: string; reset?: Reset; trouble?: string }>()
  const address = `/api/groups/${part(group.group)}/reset`
  const wish = topic === '' || to === undefined ? '' : JSON.stringify({ topic, to })
  useEffect(() => {
    if (wish === '') return
    let ended = false
    ask<Reset>(address, 'POST', JSON.parse(wish)).then(
      (reset) => ended || setPreview({ of: wish, reset }),
      (error: Error) => ended || setPreview({ of: wish, trouble: error.message }),
    )
    return () => {
      ended = true
    }
  }, [address, wish, group.committed]) // what it says is old when the group has gone on
  return preview && preview.of === wish ? preview : {}
}

const MEMBERS = 'The consumer group has active members. Stop them first, because their commits would overwrite this change.'

const previewColumns: Column<Reset['partitions'][number]>[] = [
  { name: 'Partition', cell: (row) => row.partition },
  { name: 'Current offset', cell: (row) => (row.from === null ? 'none' : count(row.from)), right: true },
  { name: 'New offset', cell: (row) => count(row.to), right: true },
]

interface Options {
  group: GroupDetail
  state: ClusterState
  done: () => void
}

function ResetOffsets({ group, state, done }: Options) {
  const [chosen, setTopic] = useState('')
  const topic = chosen || (group.topics[0] ?? '')
  const [place, setPlace] = useState('earliest')
  const to = placeOf(place)
  const busy = group.members.length > 0
  const { reset, trouble = '' } = usePreview(group, topic, busy ? undefined : to)
  return (
    <Form
      title={`Reset offsets of ${group.group}`}
      ready={reset !== undefined && !busy}
      wrong={to === undefined ? 'Enter earliest, latest, an offset, a time (14:30, 2026-03-01 14:30) or an age (2h).' : trouble}
      command={esctl(state.kafka, 'group', 'reset', ...named(group.group, '--topic', topic, '--to', wordOfPlace(place), '--execute'))}
      act={async () => {
        await ask<Reset>(`/api/groups/${part(group.group)}/reset`, 'POST', { topic, to, execute: true })
        done()
      }}
    >
      {busy && <Trouble text={MEMBERS} />}
      <Field label="Topic" value={topic} set={setTopic} choices={group.topics.map((each) => [each, each])} />
      <Field label="Reset to" value={place} set={setPlace} proposed={['earliest', 'latest', '1h', '1d', 'yesterday 14:30']} hint="earliest, latest, an offset, a time, or an age such as 2h" />
      {reset && <Table label="Preview" columns={previewColumns} rows={reset.partitions} id={(row) => String(row.partition)} none="Nothing would change." />}
    </Form>
  )
}

function ForgetTopic({ group, state, done }: Options) {
  const [chosen, setTopic] = useState('')
  const topic = chosen || (group.topics[0] ?? '')
  return (
    <Form
      title={`Delete offsets of ${group.group} for a topic`}
      ready={topic !== ''}
      command={esctl(state.kafka, 'group', 'delete', ...named(group.group, '--topic', topic))}
      act={async () => {
        await ask(`/api/groups/${part(group.group)}/offsets/${part(topic)}`, 'DELETE')
        done()
      }}
    >
      {group.members.length > 0 && <p>The consumer group has active members. You can delete offsets only for topics that they do not subscribe to.</p>}
      <Field label="Topic" value={topic} set={setTopic} choices={group.topics.map((each) => [each, each])} />
      <p>If the consumer group reads this topic again, the client setting auto.offset.reset determines where it starts.</p>
    </Form>
  )
}

function DeleteGroup({ group, state }: Options) {
  const busy = group.members.length > 0
  return (
    <Form
      title={`Delete consumer group ${group.group}`}
      ready={!busy}
      command={esctl(state.kafka, 'group', 'delete', ...named(group.group))}
      act={async () => {
        await ask(`/api/groups/${part(group.group)}`, 'DELETE')
        goTo('groups')
      }}
    >
      {busy && <Trouble text={MEMBERS} />}
      <p>All its committed offsets are deleted. No records are deleted.</p>
    </Form>
  )
}

const partitionColumns: Column<GroupPartition>[] = [
  { name: 'Topic', cell: (row) => <a href={link('topics', row.topic)}>{row.topic}</a>, by: (row) => row.topic },
  { name: 'Partition', cell: (row) => row.partition, right: true, by: (row) => row.partition },
  { name: 'Committed offset', cell: (row) => (row.committed === null ? 'none' : <a href={link('topics', row.topic, row.partition, row.committed)}>{count(row.committed)}</a>), right: true },
  { name: 'End offset', cell: (row) => (row.end === null ? '?' : count(row.end)), right: true },
  { name: 'Lag (records)', cell: (row) => (row.lag_events === null ? '?' : count(row.lag_events)), right: true, by: (row) => row.lag_events ?? -1 },
  { name: 'Lag (time)', cell: (row) => (row.lag_ms ? duration(row.lag_ms) : ''), right: true, by: (row) => row.lag_ms ?? -1 },
  { name: 'Member', cell: (row) => row.member ?? 'unassigned' },
]

const memberColumns: Column<GroupDetail['members'][number]>[] = [
  { name: 'Member id', cell: (member) => member.id },
  { name: 'Client id', cell: (member) => member.client_id },
  { name: 'Host', cell: (member) => member.host },
  { name: 'Partitions', cell: (member) => member.partitions, right: true, by: (member) => member.partitions },
]

function LagOfADay({ name }: { name: string }) {
  const { value: history } = usePolled<History>(`/api/history?${query({ group: name })}`, MINUTE_MS)
  const lines = useMemo(() => [{ name: '', values: history?.series['lag_events'] ?? [] }], [history])
  if (!history) return null
  return (
    <dl className="figures">
      <Figure name="Consumer lag (records)" metric="esc_consumer_group_lag_events">
        <Chart label="Consumer lag" history={history} lines={lines} format={compact} />
      </Figure>
    </dl>
  )
}

export function Group({ name, state }: { name: string; state: ClusterState | undefined }) {
  useTitle(name)
  const { offset, go } = useListPlace()
  const { value: group, trouble, again } = usePolled<GroupDetail>(`/api/groups/${part(name)}?${query({ offset, limit: PARTITIONS })}`)
  const stuck = useStuck(group)
  const level = group?.level === 'ok' && stuck ? 'warn' : group?.level
  const words = stuck ? 'Active, but not committing offsets' : (STATES[group?.state ?? ''] ?? group?.state)
  const options = group && state && { group, state, done: again }
  return (
    <>
      <div className="heading">
        <h1>{name}</h1>
        {options && state.may_change && (
          <div className="buttons">
            <Opener name="Reset offsets" danger>
              <ResetOffsets {...options} />
            </Opener>
            <Opener name="Delete offsets for a topic" danger>
              <ForgetTopic {...options} />
            </Opener>
            <Opener name="Delete" danger>
              <DeleteGroup {...options} />
            </Opener>
          </div>
        )}
      </div>
      {trouble && <Trouble text={trouble} />}
      {group && (
        <>
          <p role="status">
            <span className={`state ${level}`}>{words}</span>. Lag: {behind(group)} {group.lag_events === 1 ? 'record' : 'records'}
            {group.lag_ms ? ` (${duration(group.lag_ms)})` : ''}.
          </p>
          {group.sentence && <p className={`state ${group.level}`}>{group.sentence}</p>}
          <Card title="Partitions">
            <Table label="Partitions" columns={partitionColumns} rows={group.partitions} id={(row) => `${row.topic}:${row.partition}`} none="The consumer group has no committed offsets." />
            <Pager offset={offset} limit={PARTITIONS} found={group.total} go={go} />
          </Card>
          <LagOfADay name={name} />
          <Card title="Members">
            <Table label="Members" columns={memberColumns} rows={group.members} id={(member) => member.id} none="The consumer group has no active members." />
          </Card>
        </>
      )}
    </>
  )
}
