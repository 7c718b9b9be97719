import type { Disk, NodeState } from '../cluster/api'
import { useCluster } from '../cluster/context'
import { bytes, count, duration, MISSING, percent } from '../lib/format'
import { Badge, Meter } from '../ui/Status'
import { Table, type Column } from '../ui/Table'

function NodeBadge({ node }: { node: NodeState }) {
  if (useCluster().stale) return <Badge>Unknown</Badge>
  if (!node.answers) return <Badge tone="bad">Unreachable</Badge>
  return node.leaving ? <Badge tone="warn">Decommissioning</Badge> : <Badge tone="ok">Up</Badge>
}

function DiskUsage({ disk, directory }: { disk: Disk; directory?: string }) {
  const used = 100 - (100 * disk.free_bytes) / disk.total_bytes
  return (
    <div>
      <Meter percent={used} tone={used >= 90 ? 'warn' : 'info'} /> {percent(used)}{' '}
      <small>
        {bytes(disk.free_bytes)} free{directory && ` at ${directory}`}
      </small>
    </div>
  )
}

function disks(node: NodeState) {
  if (node.disks.length > 1) return node.disks.map((disk) => <DiskUsage key={disk.directory} disk={disk} directory={disk.directory} />)
  return node.disk ? <DiskUsage disk={node.disk} /> : MISSING
}

const columns: Column<NodeState>[] = [
  { title: 'Node', cell: (node) => <strong>Node {node.id}</strong> },
  { title: 'State', cell: (node) => <NodeBadge node={node} /> },
  { title: 'Address', cell: (node) => node.address },
  { title: 'Disk usage', kind: 'long', cell: disks },
  { title: 'Version', cell: (node) => node.version || MISSING },
  { title: 'Uptime', kind: 'numeric', cell: (node) => duration(node.answers ? node.uptime_ms : null) },
  { title: 'Data cores', kind: 'numeric', cell: (node) => count(node.answers ? node.cores : null) },
  { title: 'Raft groups led', kind: 'numeric', cell: (node) => count(node.leads) },
  { title: 'Lag (entries)', kind: 'numeric', cell: (node) => count(node.behind_entries) },
]

export function NodeTable({ nodes }: { nodes: NodeState[] }) {
  return <Table label="Nodes" columns={columns} rows={nodes} rowKey={(node) => node.id} empty="No node is reachable." />
}
