import type { NodeState } from '../cluster/api'
import { DEFINITIONS } from '../lib/definitions'
import { bytes, count, duration, MISSING, percent, type Format } from '../lib/format'
import { Table, type Column } from '../ui/Table'
import { DiskUsage, NodeBadge, NodeLink } from './cells'

function measured(title: string, format: Format, value: (node: NodeState) => number | null | undefined): Column<NodeState> {
  return { title, kind: 'numeric', cell: (node) => format(node.answers ? value(node) : null) }
}

const identity: Column<NodeState>[] = [
  { title: 'Node', cell: ({ id }) => <NodeLink id={id} /> },
  { title: 'State', cell: (node) => <NodeBadge node={node} /> },
]

const resources: Column<NodeState>[] = [
  { ...measured('CPU', percent, ({ load }) => load.cpu_percent), tooltip: DEFINITIONS.cpu },
  measured('Memory', bytes, ({ load }) => load.memory_bytes),
  { title: 'Disk', tooltip: DEFINITIONS.disk, kind: 'numeric', cell: (node) => <DiskUsage disks={node.disks} /> },
]

const summaryColumns = [
  ...identity,
  measured('Records/s', count, ({ load }) => load.events_per_second),
  measured('Produce p99', duration, ({ load }) => load.p99_ms),
  ...resources,
]

const columns: Column<NodeState>[] = [
  ...identity,
  { title: 'Address', kind: 'long', cell: (node) => node.address },
  { title: 'Version', cell: (node) => node.version || MISSING },
  measured('Uptime', duration, (node) => node.uptime_ms),
  ...resources,
  measured('Connections', count, ({ load }) => load.connections),
  { title: 'Lag (entries)', kind: 'numeric', cell: (node) => count(node.behind_entries) },
]

export function NodeTable({ nodes }: { nodes: NodeState[] }) {
  return <Table label="Nodes" columns={columns} rows={nodes} rowKey={(node) => node.id} empty="No node is reachable." />
}

// Lists unreachable nodes first.
export function NodeSummaryTable({ nodes }: { nodes: NodeState[] }) {
  const rows = [...nodes].sort((a, b) => Number(a.answers) - Number(b.answers))
  return <Table label="Nodes" columns={summaryColumns} rows={rows} rowKey={(node) => node.id} empty="No node is reachable." />
}
