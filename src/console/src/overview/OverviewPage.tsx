import { useHistory, type History } from '../charts/history'
import { RangePicker } from '../charts/RangePicker'
import type { ClusterState } from '../cluster/api'
import { useCluster, useConnection } from '../cluster/context'
import { WithState } from '../cluster/WithState'
import { SlowRequests } from '../latency/SlowRequests'
import { usePolled } from '../lib/hooks'
import { ClusterLog } from '../nodes/ClusterLog'
import { NodeSummaryTable } from '../nodes/NodeTable'
import type { TopicList } from '../topics/api'
import { PageHeader } from '../ui/Page'
import { Panel } from '../ui/Panel'
import { Loaded } from '../ui/States'
import { AttentionPanel } from './AttentionPanel'
import { FirstRecord } from './FirstRecord'
import { Health } from './Health'
import { KeyCharts } from './KeyCharts'
import './overview.css'
import { ProxyWarnings } from './ProxyWarnings'
import { BusiestTopics, LaggingGroups } from './Rankings'

const POLL_MS = 5000
const RANKED = 5

const hasNoRecords = ({ total, topics }: TopicList) => total === topics.length && topics.every((topic) => topic.end === 0 && topic.without_leader === 0)

// The problems have their own column, so that their number does not move the charts or the nodes.
function Dashboard({ state }: { state: ClusterState }) {
  const { stale } = useCluster()
  const history = useHistory()
  const recent = usePolled<History>(`/api/history?minutes=1&top_groups=${RANKED}`, POLL_MS) // the current lag, for any selected range
  const topics = usePolled<TopicList>(`/api/topics?internal=false&sort=-events_per_second&limit=${RANKED}`, POLL_MS)
  return (
    <>
      <Health state={state} />
      <div className="dashboard">
        <AttentionPanel state={state} />
        <div className="stack">
          <FirstRecord isEmpty={state.level === 'ok' && topics.value !== undefined && hasNoRecords(topics.value)} />
          <Loaded resource={history}>{(value) => <KeyCharts history={value} recent={recent.error && !stale ? undefined : recent.value} state={state} />}</Loaded>
          <SlowRequests compact />
          <Panel>
            <NodeSummaryTable nodes={state.nodes} />
          </Panel>
          <ProxyWarnings />
          <ClusterLog state={state} history={history.value} />
        </div>
        <div className="grid rankings">
          <LaggingGroups recent={recent} />
          <BusiestTopics topics={topics} />
        </div>
      </div>
    </>
  )
}

export function OverviewPage() {
  const { state } = useConnection()
  return (
    <>
      <PageHeader title="Overview">{!state?.hidden && <RangePicker />}</PageHeader>
      <WithState>{(visible) => <Dashboard state={visible} />}</WithState>
      {state?.hidden && <AttentionPanel state={state} />}
    </>
  )
}
