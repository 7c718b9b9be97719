// Nodes, who leads what, and how each of them did in the last day.
import type { ClusterState, History, NodeState, RaftGroup } from './api'
import { Chart } from './Chart'
import { usePolled } from './live'
import { ClusterLog } from './Overview'
import { Card, Command, Figure, Table, useTitle, type Column } from './parts'
import { bytes, count, duration, esctl, free } from './text'

const HISTORY_MS = 60_000

const nodeColumns: Column<NodeState>[] = [
  { name: 'Node', cell: (node) => node.id },
  { name: 'State', cell: (node) => <span className={`state ${node.answers ? 'ok' : 'bad'}`}>{node.leaving ? 'decommissioning' : node.answers ? 'up' : 'unreachable'}</span> },
  { name: 'Address', cell: (node) => node.address },
  { name: 'Uptime', cell: (node) => (node.answers ? duration(node.uptime_ms) : ''), right: true },
  { name: 'Version', cell: (node) => node.version },
  { name: 'Data cores', cell: (node) => (node.answers ? node.cores : ''), right: true },
  { name: 'Disk free', cell: (node) => (node.disk ? free(node.disk) : ''), right: true },
  { name: 'Raft groups led', cell: (node) => node.leads, right: true },
  { name: 'Lag (Raft entries)', cell: (node) => (node.behind_entries === null ? 'unknown' : count(node.behind_entries)), right: true },
]

const groupColumns: Column<RaftGroup>[] = [
  { name: 'Raft group', cell: (group) => group.group },
  { name: 'Leader', cell: (group) => (group.leader === null ? <span className="state bad">none</span> : `node ${group.leader}`) },
  { name: 'Term', cell: (group) => count(group.term), right: true },
  { name: 'Time since election', cell: (group) => (group.elected_ms === null ? '' : duration(group.elected_ms)), right: true },
  { name: 'Voters', cell: (group) => group.voters.join(', ') },
]

// Each node's line, also of one that is down: the others know what it said.
function Day({ history }: { history: History }) {
  const lines = (name: string) => (history.nodes ?? []).map(({ id, series }) => ({ name: `node ${id}:`, values: series[name] ?? [] }))
  return (
    <dl className="figures">
      <Figure name="Produce latency, p99" metric="esc_produce_latency_seconds">
        <Chart label="Produce latency, p99" history={history} lines={lines('p99_ms')} format={duration} />
      </Figure>
      <Figure name="Replication lag" metric="esc_raft_behind_seconds">
        <Chart label="Replication lag" history={history} lines={lines('behind_ms')} format={duration} least={1000} />
      </Figure>
      <Figure name="Disk free" metric="esc_disk_free_bytes">
        <Chart label="Disk free" history={history} lines={lines('disk_free_bytes')} format={bytes} low />
      </Figure>
    </dl>
  )
}

export function Nodes({ state }: { state: ClusterState | undefined }) {
  useTitle('Nodes')
  const { value: history } = usePolled<History>('/api/history', HISTORY_MS)
  if (!state) return <p className="quiet">Loading...</p>
  if (state.hidden) {
    return (
      <>
        <h1>Nodes</h1>
        <p>{state.sentence}</p>
      </>
    )
  }
  const newest = Math.max(...state.nodes.map((node) => node.id)) + 1
  return (
    <>
      <h1>Nodes</h1>
      <Card title="Cluster nodes">
        <Table label="Nodes" columns={nodeColumns} rows={state.nodes} id={(node) => String(node.id)} none="No node is reachable." />
      </Card>
      {history && <Day history={history} />}
      <Card title="Raft group leaders">
        <Table label="Raft groups" columns={groupColumns} rows={state.groups} id={(group) => String(group.group)} none="No node is reachable." />
      </Card>
      <Card title="Elections and node failures">
        <ClusterLog state={state} />
      </Card>
      <Card title="Add or decommission a node">
        <p>
          Use esctl to add and decommission nodes. A node transfers its leadership before it is removed. The command fails
          unless a majority of the remaining nodes is up.
        </p>
        <Command line={esctl(state.kafka, 'node', 'add', '--id', String(newest), '--peer', 'HOST:9192', '--kafka', 'HOST:9092')} />
        <Command line={esctl(state.kafka, 'node', 'remove', '--id', String(state.nodes.at(-1)?.id ?? 1))} />
      </Card>
    </>
  )
}
