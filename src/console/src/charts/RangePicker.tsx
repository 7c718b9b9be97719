import { setParameters } from '../lib/route'
import { Segmented } from '../ui/Button'
import { RANGES, useRange } from './history'

// Sets the time range of all charts on the page.
export function RangePicker() {
  return <Segmented label="Time range" options={RANGES} value={useRange().value} onChange={(range) => setParameters({ range })} />
}
