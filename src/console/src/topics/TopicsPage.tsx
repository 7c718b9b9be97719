import { Layers, Plus } from 'lucide-react'

import { useCluster } from '../cluster/context'
import { DEFINITIONS } from '../lib/definitions'
import { bytes, count, plural } from '../lib/format'
import { usePolled } from '../lib/hooks'
import { query } from '../lib/http'
import { link, useListView } from '../lib/route'
import { DialogButton } from '../ui/Dialog'
import { Checkbox, SearchBox } from '../ui/Field'
import { PageHeader } from '../ui/Page'
import { PAGE_SIZE } from '../ui/Pager'
import { Panel } from '../ui/Panel'
import { Empty, Loaded } from '../ui/States'
import { Badge } from '../ui/Status'
import { Table, type Column } from '../ui/Table'
import type { TopicList, TopicRow } from './api'
import { CreateTopic } from './CreateTopic'
import { Growth } from './Growth'
import { useFlag } from './useFlag'

function topicLink({ name, internal }: TopicRow) {
  return (
    <>
      <a href={link('topics', name)}>{name}</a> {internal && <Badge>Internal</Badge>}
    </>
  )
}

function replication(topic: TopicRow) {
  if (topic.without_leader > 0) return <Badge tone="bad">{count(topic.without_leader)} without a leader</Badge>
  if (topic.behind > 0) return <Badge tone="warn">{count(topic.behind)} under-replicated</Badge>
  return <Badge tone="ok">In sync</Badge>
}

const columns: Column<TopicRow>[] = [
  { title: 'Topic', sort: 'name', cell: topicLink },
  { title: 'Replicas', cell: replication },
  { title: 'Partitions', kind: 'numeric', sort: 'partitions', cell: (topic) => count(topic.partitions) },
  { title: 'Records', tooltip: DEFINITIONS.topicRecords, kind: 'numeric', sort: 'records', cell: (topic) => (topic.without_leader === 0 ? count(topic.records) : 'Unknown') },
  { title: 'Records/s', kind: 'numeric', sort: 'events_per_second', cell: (topic) => count(topic.events_per_second) },
  { title: 'Size', kind: 'numeric', sort: 'bytes', cell: (topic) => bytes(topic.bytes) },
  { title: 'Growth per day', tooltip: DEFINITIONS.growth, kind: 'numeric', sort: 'bytes_per_day', cell: (topic) => <Growth topic={topic} /> },
]

export function TopicsPage() {
  const { mayChange, bootstrap } = useCluster()
  const view = useListView('name')
  const { filter, offset, sort } = view
  const hideEmpty = useFlag('filled')
  const showInternal = useFlag('internal')
  const flags = { filled: String(hideEmpty.checked), internal: String(showInternal.checked) }
  const list = usePolled<TopicList>(`/api/topics?${query({ filter, offset, sort, ...flags, limit: PAGE_SIZE })}`)
  const internal = list.value?.internal_topics
  const empty = `No topic matches the filter.${internal && !showInternal.checked ? ' Internal topics are hidden.' : ''}`
  const tools = (
    <>
      <SearchBox label="Filter by name" value={filter} onChange={view.setFilter} />
      <Checkbox label="Hide empty topics" {...hideEmpty} />
      <Checkbox label={`Show internal topics${internal ? ` (${count(internal)})` : ''}`} {...showInternal} />
    </>
  )
  return (
    <>
      <PageHeader title="Topics" detail={list.value && `${plural(list.value.total, 'topic')}, ${plural(list.value.partitions, 'partition')}`}>
        {mayChange && (
          <DialogButton label="Create a topic" icon={Plus} variant="primary">
            <CreateTopic />
          </DialogButton>
        )}
      </PageHeader>
      <Panel tools={tools}>
        <Loaded resource={list}>
          {({ topics, total, found }) =>
            total === 0 ? (
              <Empty icon={Layers} title="There are no topics yet.">
                <p>
                  Create a topic, and connect any Kafka client with <code>bootstrap.servers={bootstrap}</code>.
                </p>
              </Empty>
            ) : (
              <Table label="Topics" columns={columns} rows={topics} rowKey={({ name }) => name} empty={empty} server={{ view, total: found }} />
            )
          }
        </Loaded>
      </Panel>
    </>
  )
}
