import { Chart } from '../charts/Chart'
import { perNode, useHistory, type History } from '../charts/history'
import { RangePicker } from '../charts/RangePicker'
import type { ClusterState, RaftGroup } from '../cluster/api'
import { useConnection } from '../cluster/context'
import { WithState } from '../cluster/WithState'
import { SHOW_REQUESTS } from '../latency/selection'
import { SlowRequests } from '../latency/SlowRequests'
import { count, duration } from '../lib/format'
import { Command, CommandMenu } from '../ui/Command'
import { PageHeader, SectionHeader } from '../ui/Page'
import { Panel } from '../ui/Panel'
import { Loaded } from '../ui/States'
import { Table, type Column } from '../ui/Table'
import { NodeLink } from './cells'
import { ClusterLog } from './ClusterLog'
import { NodeTable } from './NodeTable'

const raftColumns: Column<RaftGroup>[] = [
  { title: 'Raft group', cell: ({ group }) => group },
  { title: 'Leader', cell: ({ leader }) => <NodeLink id={leader} /> },
  { title: 'Voters', cell: ({ voters }) => voters.join(', ') },
  { title: 'Term', kind: 'numeric', cell: ({ term }) => count(term) },
  { title: 'Leader for', kind: 'numeric', cell: (group) => duration(group.elected_ms) },
]

function NodeCharts({ history }: { history: History }) {
  return (
    <div className="grid node-charts">
      <Chart title="CPU" unit="percent" history={history} series={perNode(history, 'cpu_percent')} />
      <Chart title="Memory" unit="bytes" history={history} series={perNode(history, 'memory_bytes')} />
      <Chart title="Free disk space" unit="bytes" history={history} series={perNode(history, 'disk_free_bytes')} />
      <Chart title="Record throughput" unit="rate" history={history} series={perNode(history, 'events_per_second')} />
      <Chart title="Produce latency, p99" unit="ms" action={SHOW_REQUESTS} history={history} series={perNode(history, 'p99_ms')} />
      <Chart title="Replication lag" unit="ms" history={history} series={perNode(history, 'behind_ms')} />
    </div>
  )
}

function Nodes({ state }: { state: ClusterState }) {
  const history = useHistory()
  return (
    <>
      <Panel>
        <NodeTable nodes={state.nodes} />
      </Panel>
      <SectionHeader title="Metrics">
        <RangePicker />
      </SectionHeader>
      <Loaded resource={history}>{(value) => <NodeCharts history={value} />}</Loaded>
      <SlowRequests />
      <div className="grid">
        <Panel title="Raft groups">
          <Table label="Raft groups" columns={raftColumns} rows={state.groups} rowKey={({ group }) => group} empty="No node is reachable." />
        </Panel>
        <ClusterLog state={state} history={history.value} />
      </div>
    </>
  )
}

function MembershipCommands() {
  const nextId = Math.max(0, ...(useConnection().state?.nodes ?? []).map((node) => node.id)) + 1
  return (
    <CommandMenu label="Add or decommission">
      <p>Add a node with esctl:</p>
      <Command args={['node', 'add', '--id', String(nextId), '--peer', 'HOST:9192', '--kafka', 'HOST:9092']} />
      <p>A node transfers its leadership before it is removed. The command fails unless a majority of the remaining nodes is up.</p>
      <Command args={['node', 'remove', '--id', 'ID']} />
    </CommandMenu>
  )
}

export function NodesPage() {
  return (
    <>
      <PageHeader title="Nodes">
        <MembershipCommands />
      </PageHeader>
      <WithState>{(state) => <Nodes state={state} />}</WithState>
    </>
  )
}
