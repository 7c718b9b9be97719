import { deepEqual, equal } from 'node:assert/strict'
import { test } from 'node:test'

import { renderToStaticMarkup } from 'react-dom/server.edge'

import type { Mirror } from '../src/mirrors/api'
import { lastRound, worstProblem } from '../src/mirrors/cells'
import { MirrorProblems } from '../src/mirrors/MirrorProblems'

const NOW = 1_000_000
const HEALTHY: Mirror = {
  at: NOW, name: 'old', state: 'following', source: 'kafka:9092', source_cluster_id: 'c', following_topics: 1, promoted_topics: 0, partitions: 1,
  lag_records: 0, lag_ms: 0, missed: 0, complete_at_ms: NOW - 4000, round_held_by: '', found: 0,
  counts: {
    stopped_partitions: 0, retrying_partitions: 0, unreported_partitions: 0, source_errors: 0, unreachable_nodes: 0, not_copied: 0,
    security_problems: 0, written_topics: 0, setting_notes: 0,
  },
  problems: [], source_errors: [], unreachable_nodes: [], not_copied: [], security_problems: [], written_topics: [], setting_notes: [], topics: [],
}

const problems = (changes: Partial<Mirror>) => renderToStaticMarkup(<MirrorProblems mirror={{ ...HEALTHY, ...changes }} />)

test('a healthy mirror has no problem', () => {
  equal(problems({}), '')
  equal(worstProblem(HEALTHY, NOW), undefined)
  equal(lastRound(HEALTHY, NOW), '4 s ago')
  equal(lastRound({ ...HEALTHY, complete_at_ms: null }, NOW), 'None yet')
})

test('an old round and an unreachable source are no problem after the promotion', () => {
  const old = { ...HEALTHY, complete_at_ms: 0 }
  deepEqual(worstProblem(old, NOW), ['No recent round', 'warn'])
  equal(worstProblem({ ...old, state: 'paused' }, NOW), undefined)
  const promoted: Mirror = { ...old, state: 'promoted', counts: { ...old.counts, source_errors: 1 } }
  equal(worstProblem(promoted, NOW), undefined)
  deepEqual(worstProblem({ ...promoted, counts: { ...old.counts, written_topics: 1 } }, NOW), ['Writes at the source', 'bad'])
})

test('every text from the source is shown and escaped', () => {
  const text = '<img src=x>'
  const html = problems({
    counts: { ...HEALTHY.counts, stopped_partitions: 30, source_errors: 1, not_copied: 1, security_problems: 1, written_topics: 101 },
    problems: [{ stopped: true, message: text, partition_count: 30, topic_count: 12, topics: [text] }],
    source_errors: [{ node: 1, message: text }],
    not_copied: [{ kind: 'group', name: text, reason: text }],
    security_problems: [text],
    written_topics: [text],
    round_held_by: text,
  })
  equal(html.includes('<img'), false)
  equal(html.split('&lt;img src=x&gt;').length - 1, 8)
  for (const expected of ['11 other topics', '100 more', 'esctl mirror delete']) equal(html.includes(expected), true, expected)
})
