import { Chart } from '../charts/Chart'
import { perNode, useHistory, type History } from '../charts/history'
import { RangePicker } from '../charts/RangePicker'
import type { ClusterState } from '../cluster/api'
import { useConnection } from '../cluster/context'
import { WithState } from '../cluster/WithState'
import { SHOW_REQUESTS } from '../latency/selection'
import { SlowRequests } from '../latency/SlowRequests'
import { Command, CommandMenu } from '../ui/Command'
import { PageHeader, SectionHeader } from '../ui/Page'
import { Panel } from '../ui/Panel'
import { Loaded } from '../ui/States'
import { ClusterLog } from './ClusterLog'
import { NodeTable } from './NodeTable'
import { MovesPanel, RaftGroupsPanel } from './Placement'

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
      <MovesPanel balance={state.balance} />
      <SectionHeader title="Metrics">
        <RangePicker />
      </SectionHeader>
      <Loaded resource={history}>{(value) => <NodeCharts history={value} />}</Loaded>
      <SlowRequests />
      <RaftGroupsPanel groups={state.groups} />
      <ClusterLog state={state} history={history.value} />
    </>
  )
}

function MembershipCommands() {
  const nextId = Math.max(0, ...(useConnection().state?.nodes ?? []).map((node) => node.id)) + 1
  return (
    <CommandMenu label="Add or decommission">
      <p>Add a node with esctl:</p>
      <Command args={['node', 'add', '--id', String(nextId), '--peer', 'HOST:9192', '--kafka', 'HOST:9092']} />
      <p>Decommission a node. With a replication factor, its replicas first move to other nodes:</p>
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
