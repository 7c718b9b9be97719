import { Chart } from '../charts/Chart'
import { latest, type History } from '../charts/history'
import type { ClusterState } from '../cluster/api'
import { TrafficCharts } from '../nodes/TrafficCharts'

export function KeyCharts({ history, recent, state }: { history: History; recent: History | undefined; state: ClusterState }) {
  const lag = { label: 'records', values: history.series['lag_events'], current: latest(recent?.series['lag_events']) }
  return (
    <div className="grid key-charts">
      <TrafficCharts history={history} series={history.series} load={state.load} />
      <Chart prominent title="Consumer lag" unit="count" history={history} series={[lag]} />
    </div>
  )
}
