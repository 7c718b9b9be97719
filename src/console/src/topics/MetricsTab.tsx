import { Chart } from '../charts/Chart'
import { useHistory } from '../charts/history'
import { RangePicker } from '../charts/RangePicker'
import { SectionHeader } from '../ui/Page'
import { Loaded } from '../ui/States'

export function MetricsTab({ topic }: { topic: string }) {
  return (
    <>
      <SectionHeader title="Metrics">
        <RangePicker />
      </SectionHeader>
      <Loaded resource={useHistory({ topic })}>
        {(history) => (
          <div className="grid">
            <Chart title="Record throughput" unit="rate" history={history} series={[{ label: 'Records', values: history.series['events_per_second'] }]} />
            <Chart title="Topic size" unit="bytes" history={history} series={[{ label: 'Per node', values: history.series['bytes'] }]} />
          </div>
        )}
      </Loaded>
    </>
  )
}
