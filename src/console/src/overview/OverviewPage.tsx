import { Chart } from '../charts/Chart'
import { perNode, useHistory } from '../charts/history'
import { RangePicker } from '../charts/RangePicker'
import type { ClusterState } from '../cluster/api'
import { useConnection } from '../cluster/context'
import { WithState } from '../cluster/WithState'
import { count, duration, sentence, time } from '../lib/format'
import { usePolled } from '../lib/hooks'
import { ClusterLog } from '../nodes/ClusterLog'
import { NodeTable } from '../nodes/NodeTable'
import { PageHeader } from '../ui/Page'
import { Panel, Stat, Stats } from '../ui/Panel'
import { Loaded } from '../ui/States'
import { Notice } from '../ui/Status'
import type { Attention } from './api'
import { AttentionList } from './AttentionList'
import './overview.css'
import { ProxyWarnings } from './ProxyWarnings'

const ATTENTION_POLL_MS = 5000

function Health({ state, details }: { state: ClusterState; details: string[] }) {
  const { error } = useConnection()
  return (
    <Notice tone={error ? 'neutral' : state.level} role="status">
      <strong className="sentence">{error ? `Cluster health is unknown since ${time(state.at)}.` : state.sentence}</strong>
      {!error && details.map((text) => <p key={text}>{sentence(text)}</p>)}
    </Notice>
  )
}

function Totals({ state }: { state: ClusterState }) {
  const hasLeaders = state.groups.length > 0 && state.groups.every((group) => group.leader !== null)
  const fromLeaders = (value: number) => (hasLeaders && value >= 0 ? count(value) : 'Unknown')
  return (
    <Stats>
      <Stat label="Topics">{count(state.topics)}</Stat>
      <Stat label="Partitions">{fromLeaders(state.partitions)}</Stat>
      <Stat label="Records">{fromLeaders(state.events)}</Stat>
      <Stat label="Records/s">{fromLeaders(state.events_per_second)}</Stat>
      <Stat label="Produce latency, p99 (this node)">{duration(state.p99_ms)}</Stat>
    </Stats>
  )
}

function ClusterCharts() {
  return (
    <Loaded resource={useHistory()}>
      {(history) => (
        <div className="grid wide">
          <Chart title="Produce rate" unit="rate" history={history} series={[{ label: 'Records', values: history.series['events_per_second'] }]} />
          <Chart title="Produce latency, p99" unit="ms" history={history} series={perNode(history, 'p99_ms')} />
          <Chart title="Consumer lag" unit="count" history={history} series={[{ label: 'Records', values: history.series['lag_events'] }]} />
          <Chart title="Free disk space" unit="bytes" history={history} series={perNode(history, 'disk_free_bytes')} />
        </div>
      )}
    </Loaded>
  )
}

export function OverviewPage() {
  const problems = usePolled<Attention>('/api/attention', ATTENTION_POLL_MS)
  const attention = problems.value && <Loaded resource={problems}>{({ items }) => <AttentionList items={items} />}</Loaded>
  const hidden = useConnection().state?.hidden
  return (
    <>
      <PageHeader title="Overview">{!hidden && <RangePicker />}</PageHeader>
      <WithState>
        {(state) => (
          <>
            <Health state={state} details={[...(attention ? [] : state.trouble.slice(1)), ...state.notes]} />
            <Totals state={state} />
            {attention}
            <Panel>
              <NodeTable nodes={state.nodes} />
            </Panel>
            <ClusterCharts />
            <ClusterLog state={state} />
            <ProxyWarnings />
          </>
        )}
      </WithState>
      {hidden && attention}
    </>
  )
}
