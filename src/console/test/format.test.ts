import { deepEqual, equal } from 'node:assert/strict'
import { test } from 'node:test'

import { zoomed, type History, type Values } from '../src/charts/history'
import { ticks, UNITS, type UnitName } from '../src/charts/units'
import { bytes, count, duration, MISSING } from '../src/lib/format'
import { esctl } from '../src/lib/shell'
import { consumeCommand } from '../src/records/describe'

test('numbers have one format at every magnitude', () => {
  deepEqual([0, 0.04, 2.54, 9975, 10_100.4, 1e9, null].map(count), ['0', '0.04', '2.5', '9,975', '10,100', '1,000,000,000', MISSING])
  deepEqual([0, 1000, 1536, 2 ** 30].map(bytes), ['0 B', '1,000 B', '1.5 KiB', '1 GiB'])
  deepEqual([0.25, 40, 90_000, 604_800_000].map(duration), ['0.25 ms', '40 ms', '1.5 min', '7 days'])
})

test('axis ticks cover the data and have distinct labels', () => {
  for (const unit of Object.keys(UNITS) as UnitName[]) {
    for (let max = 0; max < 1e13; max = max * 1.2 + 0.07) {
      const values = ticks(unit, max)
      const top = Math.max(...values)
      equal(top >= max && values.length >= 2 && values.length <= 5, true, `${unit} ${max}`)
      equal(new Set(values.map(UNITS[unit].format)).size, values.length, `${unit} ${max}`)
      deepEqual(ticks(unit, top), values)
    }
  }
})

test('zooming drops the time before the first value and keeps later gaps', () => {
  const history = (rate: Values, begin = 0): History => ({ begin, step_ms: 60_000, points: rate.length, series: { rate }, nodes: [], marks: [] })
  deepEqual(zoomed(history([null, null, 1, null, 3])), history([1, null, 3], 120_000))
  deepEqual(zoomed(history([0, 2, 3, 4])), history([0, 2, 3, 4]))
  deepEqual(zoomed(history([null, null, null])), history([null, null], 60_000))
})

test('the consume command matches the view and is safe in a shell', () => {
  equal(esctl('a:1', consumeCommand({ topic: 't', partition: '3' }, '6,140', true)), 'esctl -b a:1 topic consume t --partition 3 --from 6140 --count 1')
  equal(esctl('', consumeCommand({ topic: '-t', partition: '$(x)' }, '', false)), "esctl topic consume --partition '$(x)' --from last:50 --follow -- -t")
  equal(consumeCommand({ topic: 't', partition: '' }, '2h ago', false, true).join(' '), 'topic consume t --from 2h --isolation-level read_uncommitted')
})
