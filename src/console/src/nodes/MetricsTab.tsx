import { Chart } from '../charts/Chart'
import { useHistory, type History } from '../charts/history'
import type { NodeState } from '../cluster/api'
import { LatencyBudget } from '../latency/LatencyBudget'
import { SlowRequests } from '../latency/SlowRequests'
import { bytes } from '../lib/format'
import { Panel } from '../ui/Panel'
import { Loaded } from '../ui/States'
import { Notice } from '../ui/Status'
import { Table, type Column } from '../ui/Table'
import { DiskUsage } from './cells'
import { chartOf, TrafficCharts } from './TrafficCharts'

const diskColumns: Column<NodeState['disks'][number]>[] = [
  { title: 'Directory', cell: ({ directory }) => <code>{directory}</code> },
  { title: 'Disk size', kind: 'numeric', cell: (disk) => bytes(disk.total_bytes) },
  { title: 'Free', kind: 'numeric', cell: (disk) => bytes(disk.free_bytes) },
  { title: 'Used', kind: 'numeric', cell: (disk) => <DiskUsage disks={[disk]} /> },
]

function Charts({ node, history }: { node: NodeState; history: History }) {
  const series = history.nodes?.find(({ id }) => id === node.id)?.series ?? {}
  const data = { history, series, load: node.answers ? node.load : {} }
  return (
    <>
      <div className="grid node-charts">
        <Chart title="CPU" unit="percent" {...chartOf(data, { cpu_percent: 'of one CPU' })} />
        <Chart title="Memory" unit="bytes" {...chartOf(data, { memory_bytes: 'resident' })} />
        <Chart title="Connections" unit="count" {...chartOf(data, { connections: 'open' })} />
        <TrafficCharts {...data} />
      </div>
      <SlowRequests node={node.id} />
      <LatencyBudget node={node.id} />
      <div className="grid node-charts">
        <Chart title="Disk space" unit="bytes" {...chartOf(data, { disk_used_bytes: 'used', disk_free_bytes: 'free' })} />
        <Chart title="Replication lag" unit="ms" {...chartOf(data, { behind_ms: 'behind the leaders' })} />
      </div>
    </>
  )
}

export function MetricsTab({ node }: { node: NodeState }) {
  return (
    <>
      {!node.answers && <Notice>The charts show the measurements from before this node became unreachable.</Notice>}
      <Loaded resource={useHistory()}>{(history) => <Charts node={node} history={history} />}</Loaded>
      <Panel title="Disks">
        <Table label="Disks" columns={diskColumns} rows={node.disks} rowKey={({ directory }) => directory} empty="The node has not reported its disks." />
      </Panel>
    </>
  )
}
