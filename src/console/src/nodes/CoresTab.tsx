import { count } from '../lib/format'
import { Panel } from '../ui/Panel'
import { Badge, Notice } from '../ui/Status'
import { Table, type Column } from '../ui/Table'
import type { DataCore, Replica } from './api'
import { NodeLink, Usage } from './cells'

const ROLES = { leader: <Badge tone="info">Leader</Badge>, follower: 'Follower', learner: 'Learner' }

function pinning({ cpu, numa_node: numa }: DataCore): string {
  return cpu === null ? 'Not pinned' : `CPU ${cpu}${numa === null ? '' : `, NUMA node ${numa}`}`
}

const coreColumns: Column<DataCore>[] = [
  { title: 'Data core', cell: ({ core }) => core },
  { title: 'Affinity', cell: pinning },
  { title: 'Raft groups', cell: (core) => core.raft_groups.map(({ group }) => group).join(', ') || 'None' },
  { title: 'Connections', kind: 'numeric', cell: (core) => count(core.connections) },
  { title: 'CPU', kind: 'numeric', cell: (core) => <Usage value={core.cpu_percent} /> },
]

const replicaColumns: Column<Replica>[] = [
  { title: 'Raft group', cell: ({ group }) => group },
  { title: 'Role', cell: ({ role }) => ROLES[role] },
  { title: 'Leader', cell: ({ leader }) => <NodeLink id={leader} /> },
  { title: 'Term', kind: 'numeric', cell: ({ term }) => count(term) },
  { title: 'Partitions', kind: 'numeric', cell: ({ partitions }) => count(partitions) },
]

export function CoresTab({ cores }: { cores: DataCore[] }) {
  const replicas = cores.flatMap((core) => core.raft_groups).sort((a, b) => a.group - b.group)
  return (
    <>
      <Panel title="Data cores">
        {cores.some((core) => core.spins) && <Notice>These cores use busy polling, so their CPU usage is high even when they are idle.</Notice>}
        <Table label="Data cores" columns={coreColumns} rows={cores} rowKey={({ core }) => core} empty="The node reports no data cores." />
      </Panel>
      <Panel title="Raft groups">
        <Table label="Raft groups" columns={replicaColumns} rows={replicas} rowKey={({ group }) => group} empty="The node has no replicas yet." />
      </Panel>
    </>
  )
}
