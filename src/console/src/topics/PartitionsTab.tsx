import { useConnection } from '../cluster/context'
import { bytes, count, MISSING, percent } from '../lib/format'
import { usePolled } from '../lib/hooks'
import { query, segment } from '../lib/http'
import { useListView } from '../lib/route'
import { PAGE_SIZE } from '../ui/Pager'
import { Panel } from '../ui/Panel'
import { Loaded } from '../ui/States'
import { Badge } from '../ui/Status'
import { Table, type Column } from '../ui/Table'
import type { PartitionRow, Topic } from './api'

function PartitionState({ replicas, in_sync: inSync, raft_group: group }: PartitionRow) {
  const move = useConnection().state?.balance.moves.find((each) => each.raft_group === group)
  const isArriving = (node: number) => move !== undefined && move.former_nodes.length > 0 && !move.former_nodes.includes(node)
  const behind = replicas.filter((node) => !inSync.includes(node) && !isArriving(node))
  if (behind.length > 0) return <Badge tone="warn">Out of sync: {behind.join(', ')}</Badge>
  if (move === undefined) return <Badge tone="ok">In sync</Badge>
  return (
    <Badge tone="info">
      Moving to {move.nodes.join(', ')}: {percent(move.copied_percent)}
    </Badge>
  )
}

const columns: Column<PartitionRow>[] = [
  { title: 'Partition', sort: (row) => row.partition, cell: (row) => row.partition },
  { title: 'Leader', sort: (row) => row.leader, cell: (row) => (row.leader < 0 ? <Badge tone="bad">None</Badge> : `Node ${row.leader}`) },
  { title: 'Replicas', cell: (row) => row.replicas.join(', ') },
  { title: 'Raft group', cell: (row) => row.raft_group ?? MISSING },
  { title: 'State', cell: (row) => <PartitionState {...row} /> },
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
