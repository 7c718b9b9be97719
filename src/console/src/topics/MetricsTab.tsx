import { Chart } from '../charts/Chart'
import { useHistory } from '../charts/history'
import { RangePicker } from '../charts/RangePicker'
import { useConnection } from '../cluster/context'
import { LatencyBudget } from '../latency/LatencyBudget'
import { SlowRequests } from '../latency/SlowRequests'
import { SectionHeader } from '../ui/Page'
import { Loaded } from '../ui/States'

export function MetricsTab({ topic }: { topic: string }) {
  const { state } = useConnection()
  return (
    <>
      <SectionHeader title="Throughput and size">
        <RangePicker />
      </SectionHeader>
      <Loaded resource={useHistory({ topic })}>
        {(history) => (
          <div className="grid">
            <Chart prominent title="Record throughput" unit="rate" history={history} series={[{ label: 'produced', values: history.series['events_per_second'] }]} />
            <Chart prominent title="Topic size" unit="bytes" history={history} series={[{ label: 'one replica', values: history.series['bytes'] }]} />
          </div>
        )}
      </Loaded>
      {state && !state.hidden && (
        <>
          <SlowRequests topic={topic} />
          <LatencyBudget topic={topic} />
        </>
      )}
    </>
  )
}
