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
  Stable: 'reading',
  Empty: 'no members',
  Dead: 'gone',
  PreparingRebalance: 'members are joining',
  CompletingRebalance: 'partitions are being given out',
  Assigning: 'partitions are being given out',
  Reconciling: 'partitions change hands',
}

function behind(group: { lag_events?: number }): string {
  if (group.lag_events === undefined) return '?'
  return group.lag_events === 0 ? 'nothing' : compact(group.lag_events)
}

export const groupColumns: Column<GroupRow>[] = [
  { name: 'Group', cell: (group) => <a href={link('groups', group.group)}>{group.group}</a>, sort: 'name' },
  { name: 'State', cell: (group) => <span className={`state ${group.level ?? ''}`}>{STATES[group.state] ?? group.state}</span>, sort: 'state' },
  { name: 'Members', cell: (group) => (typeof group.members === 'number' ? count(group.members) : ''), right: true },
  { name: 'Events behind (lag)', cell: (group) => <span className={`state ${group.level ?? ''}`}>{behind(group)}</span>, right: true, sort: 'lag_events' },
  { name: 'Oldest of them', cell: (group) => (group.lag_ms ? `${duration(group.lag_ms)} ago` : ''), right: true, sort: 'lag_ms' },
  { name: 'Coordinator', cell: (group) => `node ${group.coordinator}` },
]

export function Groups() {
  useTitle('Groups')
  const place = useListPlace('name')
  const { filter, offset, sort } = place
  const { value: page, trouble } = usePolled<GroupPage>(`/api/groups?${query({ filter, offset, sort, limit: LIMIT })}`)
  return (
    <>
      <h1>Consumer groups</h1>
      <Card title={page ? several(page.total, 'group') : 'Groups'} aside={<SearchField label="Filter by name" value={filter} set={place.find} />}>
        {trouble && <Trouble text={trouble} />}
        {page && (
          <Table
            label="Groups"
            columns={groupColumns}
            rows={page.groups}
            id={(group) => group.group}
            none={filter ? `No group has "${filter}" in its name.` : 'No consumer group has committed anything yet.'}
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

const MEMBERS = 'The group has members. Stop them first: they would overwrite it.'

const previewColumns: Column<Reset['partitions'][number]>[] = [
  { name: 'Partition', cell: (row) => row.partition },
  { name: 'Now', cell: (row) => (row.from === null ? 'none' : count(row.from)), right: true },
  { name: 'Then (new offset)', cell: (row) => count(row.to), right: true },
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
      title={`Where shall ${group.group} go on (resume)?`}
      ready={reset !== undefined && !busy}
      wrong={to === undefined ? 'Type earliest, latest, an offset, 14:30, 2026-03-01 14:30, or 2h (ago).' : trouble}
      command={esctl(state.kafka, 'group', 'reset', ...named(group.group, '--topic', topic, '--to', wordOfPlace(place), '--execute'))}
      act={async () => {
        await ask<Reset>(`/api/groups/${part(group.group)}/reset`, 'POST', { topic, to, execute: true })
        done()
      }}
    >
      {busy && <Trouble text={MEMBERS} />}
      <Field label="Topic" value={topic} set={setTopic} choices={group.topics.map((each) => [each, each])} />
      <Field label="Go on at" value={place} set={setPlace} proposed={['earliest', 'latest', '1h', '1d', 'yesterday 14:30']} hint="earliest is the oldest event, latest the end; an offset, a time, how long ago." />
      {reset && <Table label="Preview" columns={previewColumns} rows={reset.partitions} id={(row) => String(row.partition)} none="Nothing would change." />}
    </Form>
  )
}

function ForgetTopic({ group, state, done }: Options) {
  const [chosen, setTopic] = useState('')
  const topic = chosen || (group.topics[0] ?? '')
  return (
    <Form
      title={`Let ${group.group} forget a topic`}
      ready={topic !== ''}
      command={esctl(state.kafka, 'group', 'delete', ...named(group.group, '--topic', topic))}
      act={async () => {
        await ask(`/api/groups/${part(group.group)}/offsets/${part(topic)}`, 'DELETE')
        done()
      }}
    >
      {group.members.length > 0 && <p>The group has members: it can only forget what they do not read any more.</p>}
      <Field label="Topic" value={topic} set={setTopic} choices={group.topics.map((each) => [each, each])} />
      <p>Its offsets are deleted. Whoever reads the topic for this group next begins where the client says (auto.offset.reset).</p>
    </Form>
  )
}

function DeleteGroup({ group, state }: Options) {
  const busy = group.members.length > 0
  return (
    <Form
      title={`Delete ${group.group}`}
      ready={!busy}
      command={esctl(state.kafka, 'group', 'delete', ...named(group.group))}
      act={async () => {
        await ask(`/api/groups/${part(group.group)}`, 'DELETE')
        goTo('groups')
      }}
    >
      {busy && <Trouble text={MEMBERS} />}
      <p>All its offsets go with it. Events stay.</p>
    </Form>
  )
}

const partitionColumns: Column<GroupPartition>[] = [
  { name: 'Topic', cell: (row) => <a href={link('topics', row.topic)}>{row.topic}</a>, by: (row) => row.topic },
  { name: 'Partition', cell: (row) => row.partition, right: true, by: (row) => row.partition },
  { name: 'Committed', cell: (row) => (row.committed === null ? 'never' : <a href={link('topics', row.topic, row.partition, row.committed)}>{count(row.committed)}</a>), right: true },
  { name: 'End', cell: (row) => (row.end === null ? '?' : count(row.end)), right: true },
  { name: 'Behind (lag)', cell: (row) => (row.lag_events === null ? '?' : count(row.lag_events)), right: true, by: (row) => row.lag_events ?? -1 },
  { name: 'Oldest of them', cell: (row) => (row.lag_ms ? `${duration(row.lag_ms)} ago` : ''), right: true, by: (row) => row.lag_ms ?? -1 },
  { name: 'Read by', cell: (row) => row.member ?? 'nobody' },
]

const memberColumns: Column<GroupDetail['members'][number]>[] = [
  { name: 'Member', cell: (member) => member.id },
  { name: 'Client', cell: (member) => member.client_id },
  { name: 'Host', cell: (member) => member.host },
  { name: 'Partitions', cell: (member) => member.partitions, right: true, by: (member) => member.partitions },
]

function LagOfADay({ name }: { name: string }) {
  const { value: history } = usePolled<History>(`/api/history?${query({ group: name })}`, MINUTE_MS)
  const lines = useMemo(() => [{ name: '', values: history?.series['lag_events'] ?? [] }], [history])
  if (!history) return null
  return (
    <dl className="figures">
      <Figure name="Events behind (lag)" metric="esc_consumer_group_lag_events">
        <Chart label="Events behind" history={history} lines={lines} format={compact} />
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
  const words = stuck ? 'has partitions, but commits nothing' : (STATES[group?.state ?? ''] ?? group?.state)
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
            <Opener name="Forget a topic" danger>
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
            <span className={`state ${level}`}>{words}</span>, {behind(group)} behind
            {group.lag_ms ? `, the oldest written ${duration(group.lag_ms)} ago` : ''}
          </p>
          {group.sentence && <p className={`state ${group.level}`}>{group.sentence}</p>}
          <Card title="Partitions">
            <Table label="Partitions" columns={partitionColumns} rows={group.partitions} id={(row) => `${row.topic}:${row.partition}`} none="The group has committed nothing yet." />
            <Pager offset={offset} limit={PARTITIONS} found={group.total} go={go} />
          </Card>
          <LagOfADay name={name} />
          <Card title="Members">
            <Table label="Members" columns={memberColumns} rows={group.members} id={(member) => member.id} none="Nobody reads for this group right now." />
          </Card>
        </>
      )}
    </>
  )
}
