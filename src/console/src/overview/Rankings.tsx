// The topics and consumer groups that contribute most to the charts.
import { latest, type History } from '../charts/history'
import { bytes, count, duration } from '../lib/format'
import type { Polled } from '../lib/hooks'
import { link } from '../lib/route'
import type { TopicList, TopicRow } from '../topics/api'
import { Panel } from '../ui/Panel'
import { Loaded } from '../ui/States'
import { Table, type Column } from '../ui/Table'

const nameLink = (section: string, name: string) => (
  <a className="truncate" href={link(section, name)} title={name}>
    {name}
  </a>
)

const topicColumns: Column<TopicRow>[] = [
  { title: 'Topic', cell: ({ name }) => nameLink('topics', name) },
  { title: 'Records/s', kind: 'numeric', cell: (topic) => count(topic.events_per_second) },
  { title: 'Size', kind: 'numeric', cell: (topic) => bytes(topic.bytes) },
]

const groupColumns: Column<NonNullable<History['groups']>[number]>[] = [
  { title: 'Consumer group', cell: ({ group }) => nameLink('groups', group) },
  { title: 'Records', kind: 'numeric', cell: ({ series }) => count(latest(series['lag_events'])) },
  { title: 'Time', kind: 'numeric', cell: ({ series }) => duration(latest(series['lag_ms'])) },
]

export function BusiestTopics({ topics }: { topics: Polled<TopicList> }) {
  const rows = topics.value?.topics.filter((topic) => topic.events_per_second) ?? []
  return (
    <Panel title="Highest throughput">
      <Loaded resource={topics}>
        {() => <Table label="Busiest topics" columns={topicColumns} rows={rows} rowKey={({ name }) => name} empty="No topic is receiving records." />}
      </Loaded>
    </Panel>
  )
}

export function LaggingGroups({ recent }: { recent: Polled<History> }) {
  const rows = recent.value?.groups?.filter(({ series }) => latest(series['lag_events']) !== 0) ?? []
  rows.sort((a, b) => (latest(b.series['lag_events']) ?? 0) - (latest(a.series['lag_events']) ?? 0)) // the API ranks by a newer measurement
  return (
    <Panel title="Highest lag">
      <Loaded resource={recent}>
        {() => <Table label="Lagging consumer groups" columns={groupColumns} rows={rows} rowKey={({ group }) => group} empty="No lag was measured." />}
      </Loaded>
    </Panel>
  )
}
