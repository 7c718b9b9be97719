// Values that several node tables display.
import type { Disk, NodeState } from '../cluster/api'
import { useCluster } from '../cluster/context'
import { MISSING, percent } from '../lib/format'
import { link } from '../lib/route'
import { Badge, Meter } from '../ui/Status'
import './nodes.css'

const DISK_WARN_PERCENT = 90

export function NodeBadge({ node }: { node: NodeState }) {
  if (useCluster().stale) return <Badge>Unknown</Badge>
  if (!node.answers) return <Badge tone="bad">Unreachable</Badge>
  return node.leaving ? <Badge tone="warn">Decommissioning</Badge> : <Badge tone="ok">Up</Badge>
}

// A null id stands for the leader of a Raft group that has none.
export function NodeLink({ id }: { id: number | null }) {
  if (id === null) return <Badge tone="bad">None</Badge>
  return (
    <a className="node-name" href={link('nodes', id)}>
      Node {id}
    </a>
  )
}

export function Usage({ value, warnAt = Infinity }: { value: number | null; warnAt?: number }) {
  if (value === null) return MISSING
  return (
    <>
      <Meter percent={value} tone={value >= warnAt ? 'warn' : 'info'} /> <span className="usage">{percent(value)}</span>
    </>
  )
}

// Returns the used percentage of the fullest disk.
function fullest(disks: Disk[]): number | null {
  const used = disks.filter((disk) => disk.total_bytes > 0).map((disk) => 100 - (100 * disk.free_bytes) / disk.total_bytes)
  return used.length > 0 ? Math.max(...used) : null
}

export function DiskUsage({ disks }: { disks: Disk[] }) {
  return <Usage value={fullest(disks)} warnAt={DISK_WARN_PERCENT} />
}
