import { Chart } from '../charts/Chart'
import type { History } from '../charts/history'
import type { Load } from '../cluster/api'
import { SHOW_REQUESTS } from '../latency/selection'

// The measurements of the cluster or of one node.
export interface Measurements {
  history: History
  series: History['series']
  load: Load
}

// Returns the properties of a Chart. `labels` maps the name of each series to its label.
export function chartOf({ history, series, load }: Measurements, labels: Partial<Record<keyof Load, string>>, empty?: string) {
  return {
    prominent: true,
    history,
    empty,
    series: Object.entries(labels).map(([name, label]) => ({ label, values: series[name], current: load[name as keyof Load] ?? null })),
  }
}

export function TrafficCharts(data: Measurements) {
  return (
    <>
      <Chart title="Record throughput" unit="rate" {...chartOf(data, { events_per_second: 'produced' })} />
      <Chart title="Byte throughput" unit="byteRate" {...chartOf(data, { bytes_in_per_second: 'in', bytes_out_per_second: 'out' })} />
      <Chart title="Produce latency" unit="ms" action={SHOW_REQUESTS} {...chartOf(data, { p99_ms: 'p99', p50_ms: 'p50' }, 'No produce requests in this time range')} />
    </>
  )
}
