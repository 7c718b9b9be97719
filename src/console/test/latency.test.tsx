import { deepEqual, equal } from 'node:assert/strict'
import { test } from 'node:test'

import { renderToStaticMarkup } from 'react-dom/server.edge'

import { peakNear } from '../src/charts/history'
import type { RecordedRequest } from '../src/latency/api'
import { gapsText } from '../src/latency/Causes'
import { BudgetStats } from '../src/latency/LatencyBudget'
import { selectedRange } from '../src/latency/selection'
import { Timelines } from '../src/latency/Timelines'

function contains(text: string, ...expected: string[]) {
  for (const each of expected) equal(text.includes(each), true, `${each} is missing in ${text}`)
}

test('a click selects the highest value nearby', () => {
  const series = [{ label: 'p99', values: [1, 1, 1, null, 9, 1, null, null, null, null] }]
  deepEqual([0, 1, 2, 6, 9].map((index) => peakNear(series, index, 2)), [0, 1, 4, 4, 9])
})

test('an invalid range in the URL selects nothing', () => {
  const selected = (requests: string) => selectedRange(new URLSearchParams({ requests }))
  deepEqual(selected('5-9'), { from: 5, to: 9 })
  for (const text of ['', '9-5', 'a-b', '1-99999999999999999']) equal(selected(text), undefined)
})

test('a stage begins where the previous one ends', () => {
  const spans = [
    { stage: 'queue', duration_us: 2000, text: 'request memory' },
    { stage: 'disk', duration_us: 6000, text: 'the disk of node 2' },
  ]
  const events = [{ event: 'checkpoint', begin_us: 4000, end_us: 8000, active_us: 3000, text: 'a checkpoint' }]
  const request: RecordedRequest = { start_us: 0, latency_us: 8000, weight: 7, stage: 'disk', text: '', node: 1, core: 0, raft_group: 0, bytes: 9, topics: [], spans, events }
  contains(renderToStaticMarkup(<Timelines requests={[request]} />), 'min(25%, 100% - 2px);width:75%', 'min(50%, 100% - 2px);width:50%', '>3 ms<', '7 slow requests')
})

test('missing nodes and a short recording are named', () => {
  const report = { from_ms: 10, causes: [], requests: [], nodes: [{ node: 1, recorded_since_ms: 10 }], missing: [] }
  equal(gapsText(report), '')
  contains(gapsText({ ...report, from_ms: 9, missing: [{ node: 2, reason: 'it is unreachable' }] }), 'node 2 are missing: it is unreachable.', 'incomplete before')
})

test('a budget that is barely exceeded shows more than 100%', () => {
  const budget = { node: 1, topic: null, budget_us: 1250, hour: { requests: 100_000, over: 1001, holds: false }, day: { requests: 400_000, over: 2000, holds: true } }
  contains(renderToStaticMarkup(<BudgetStats {...budget} />), '1.25 ms', '101% used', 'Exceeded', '50% used', 'Holds')
})
