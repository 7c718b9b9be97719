import { bytes, count } from '../lib/format'
import { usePolled } from '../lib/hooks'
import { query, segment } from '../lib/http'
import { useListView } from '../lib/route'
import { PAGE_SIZE } from '../ui/Pager'
import { Panel } from '../ui/Panel'
import { Loaded } from '../ui/States'
import { Badge } from '../ui/Status'
import { Table, type Column } from '../ui/Table'
import type { PartitionRow, Topic } from './api'

function syncState({ replicas, in_sync: inSync }: PartitionRow) {
  const behind = replicas.filter((node) => !inSync.includes(node))
  return behind.length === 0 ? <Badge tone="ok">In sync</Badge> : <Badge tone="warn">Out of sync: {behind.join(', ')}</Badge>
}

const columns: Column<PartitionRow>[] = [
  { title: 'Partition', sort: (row) => row.partition, cell: (row) => row.partition },
  { title: 'Leader', sort: (row) => row.leader, cell: (row) => (row.leader < 0 ? <Badge tone="bad">None</Badge> : `Node ${row.leader}`) },
  { title: 'Replicas', cell: (row) => row.replicas.join(', ') },
  { title: 'State', cell: syncState },
  { title: 'Size', kind: 'numeric', sort: (row) => row.bytes ?? -1, cell: (row) => bytes(row.bytes) },
  { title: 'Start offset', kind: 'numeric', sort: (row) => row.first, cell: (row) => count(row.first < 0 ? null : row.first) },
  { title: 'End offset', kind: 'numeric', sort: (row) => row.end, cell: (row) => count(row.end < 0 ? null : row.end) },
]

export function PartitionsTab({ topic }: { topic: string }) {
  const view = useListView()
  const resource = usePolled<Topic>(`/api/topics/${segment(topic)}?${query({ offset: view.offset, limit: PAGE_SIZE })}`)
  return (
    <Panel>
      <Loaded resource={resource}>
        {({ partitions, total }) => (
          <Table label="Partitions" columns={columns} rows={partitions} rowKey={(row) => row.partition} empty="There are no partitions yet." server={{ view, total }} />
        )}
      </Loaded>
    </Panel>
  )
}
