// A topic: its story in a few sentences, its events, who reads it, transactions, partitions and settings.
import { useEffect, useMemo, useRef, useState } from 'react'

import { part, query, type Cluster, type ClusterState, type GroupPage, type History, type PartitionRow, type Topic as TopicDetail } from './api'
import { Chart } from './Chart'
import { Events } from './events/Events'
import { groupColumns } from './Groups'
import { usePolled } from './live'
import { Card, Figure, Pager, Table, Trouble, useTitle, type Column } from './parts'
import { link, useListPlace } from './route'
import { Settings } from './Settings'
import { bytes, compact, count, duration, several } from './text'
import { TopicActions } from './TopicActions'
import { Transactions } from './Transactions'

const LIMIT = 50
const LIMIT_MAX = 200 // that a node gives at a time
const READERS = 5 // groups that the story names
const EVERY_MS = 5000
const MINUTE_MS = 60_000

const partitionColumns: Column<PartitionRow>[] = [
  { name: 'Partition', cell: (row) => row.partition, by: (row) => row.partition },
  { name: 'Leader', cell: (row) => (row.leader < 0 ? <span className="state bad">none</span> : `node ${row.leader}`), by: (row) => row.leader },
  { name: 'Replicas', cell: (row) => row.replicas.map((node) => (row.in_sync.includes(node) ? node : `${node} (out of sync)`)).join(', ') },
  { name: 'Start offset', cell: (row) => (row.first < 0 ? '?' : count(row.first)), right: true, by: (row) => row.first },
  { name: 'End offset', cell: (row) => (row.end < 0 ? '?' : count(row.end)), right: true, by: (row) => row.end },
  { name: 'Size', cell: (row) => (row.bytes === null ? '?' : bytes(row.bytes)), right: true, by: (row) => row.bytes ?? -1 },
]

function Partitions({ name }: { name: string }) {
  const { offset, go: turn } = useListPlace()
  const { value: topic, trouble } = usePolled<TopicDetail>(`/api/topics/${part(name)}?${query({ offset, limit: LIMIT })}`)
  return (
    <Card title="Partitions">
      {trouble && <Trouble text={trouble} />}
      {topic && <Table label="Partitions" columns={partitionColumns} rows={topic.partitions} id={(row) => String(row.partition)} none="There are no partitions yet." />}
      {topic && <Pager offset={offset} limit={LIMIT} found={topic.total} go={turn} />}
    </Card>
  )
}

function Readers({ name }: { name: string }) {
  const place = useListPlace('-lag_events')
  const { value: page, trouble } = usePolled<GroupPage>(`/api/groups?${query({ topic: name, sort: place.sort, offset: place.offset, limit: LIMIT })}`, EVERY_MS)
  const { value: history } = usePolled<History>(`/api/history?${query({ topic: name })}`, MINUTE_MS)
  return (
    <>
      {history && (
        <dl className="figures">
          <Figure name="Records per second" metric="esc_produced_records_total">
            <Chart label="Records per second" history={history} lines={[{ name: '', values: history.series['events_per_second'] ?? [] }]} format={compact} />
          </Figure>
          <Figure name="Size per node">
            <Chart label="Size per node" history={history} lines={[{ name: '', values: history.series['bytes'] ?? [] }]} format={bytes} />
          </Figure>
        </dl>
      )}
      <Card title="Consumer groups">
        {trouble && <Trouble text={trouble} />}
        {page && <Table label="Consumer groups" columns={groupColumns} rows={page.groups} id={(group) => group.group} none="No consumer group reads this topic." place={place} />}
        {page && <Pager offset={place.offset} limit={LIMIT} found={page.found} go={place.go} />}
      </Card>
    </>
  )
}

// How often the topic was deleted and made anew since the page was opened: only that makes offsets smaller.
function useMade(topic: TopicDetail | undefined): number {
  const end = useRef(0)
  const [made, setMade] = useState(0)
  useEffect(() => {
    if (!topic?.known) return
    if (topic.end < end.current) setMade((before) => before + 1)
    end.current = topic.end
  }, [topic])
  return made
}

function sizeOf(topic: TopicDetail): string {
  const partitions = several(topic.total, 'partition')
  if (!topic.known) return `${partitions}. The record count is unknown because some partitions have no leader.`
  const size = topic.bytes === null ? '' : `, ${bytes(topic.bytes)} on each node`
  return `${topic.compacted ? 'At most ' : ''}${several(topic.events, 'record')} in ${partitions}${size}.`
}

function pace({ events_per_second: rate, bytes_per_day: day, newest_ms: newest }: TopicDetail): string {
  const last = typeof newest === 'number' ? ` The newest record is ${duration(Math.max(0, Date.now() - newest))} old.` : ''
  if (rate === null) return last
  return ` ${compact(rate)} records per second${day === null ? '' : `, ${bytes(day)} per day`}.${last}`
}

// What one wants to know before any detail.
function Story({ topic }: { topic: TopicDetail }) {
  const { value: page } = usePolled<GroupPage>(`/api/groups?${query({ topic: topic.name, sort: '-lag_events', limit: READERS })}`, EVERY_MS)
  return (
    <>
      <p>
        {sizeOf(topic)}
        {pace(topic)} {topic.retention && `Retention: ${topic.retention.words}.`}
      </p>
      {page && (
        <p>
          {page.groups.length === 0 ? 'No consumer groups.' : 'Consumer groups: '}
          {page.groups.map((group, index) => (
            <span key={group.group}>
              {index > 0 && ', '}
              <a href={link('groups', group.group)}>{group.group}</a>
              {group.lag_events !== undefined && (
                <span className={`state ${group.level ?? ''}`}> {group.lag_events === 0 ? '(no lag)' : `(lag ${compact(group.lag_events)})`}</span>
              )}
            </span>
          ))}
          {page.found > READERS && (
            <>
              {' '}
              and <a href={link('topics', topic.name, 'readers')}>others</a>
            </>
          )}
        </p>
      )}
    </>
  )
}

// The keys appear in links and must not change.
const TABS = { events: 'Records', readers: 'Consumers', transactions: 'Transactions', partitions: 'Partitions', settings: 'Settings' }

export function Topic({ name, tab, state }: { name: string; tab: string; state: ClusterState | undefined }) {
  useTitle(name)
  const { value: topic, trouble, again } = usePolled<TopicDetail>(`/api/topics/${part(name)}?limit=${LIMIT_MAX}`)
  const made = useMade(topic)
  const { cluster_id = '', kafka = '', may_change = false } = state ?? {}
  const cluster = useMemo<Cluster>(() => ({ cluster_id, kafka, may_change }), [cluster_id, kafka, may_change])
  if (!state || !topic) {
    return (
      <>
        <h1>{name}</h1>
        {trouble ? <Trouble text={trouble} /> : <p className="quiet">Loading...</p>}
      </>
    )
  }
  const shown = Object.keys(TABS).includes(tab) ? tab : 'events' // a number is a partition: the link leads to an event
  return (
    <>
      <div className="heading">
        <h1>{name}</h1>
        {may_change && <TopicActions name={name} partitions={topic.total} cluster={cluster} done={again} />}
      </div>
      {trouble && <Trouble text={trouble} />}
      <Story topic={topic} />
      <nav className="tabs" aria-label="Topic">
        {Object.entries(TABS).map(([each, label]) => (
          <a key={each} href={link('topics', name, each)} aria-current={each === shown ? 'page' : undefined}>
            {label}
          </a>
        ))}
      </nav>
      {shown === 'events' && <Events topic={name} made={made} cluster={cluster} />}
      {shown === 'readers' && <Readers name={name} />}
      {shown === 'transactions' && <Transactions name={name} cluster={cluster} />}
      {shown === 'partitions' && <Partitions name={name} />}
      {shown === 'settings' && <Settings name={name} cluster={cluster} />}
    </>
  )
}
