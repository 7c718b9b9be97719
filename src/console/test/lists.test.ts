import { deepEqual, equal } from 'node:assert/strict'
import { test } from 'node:test'

import { requests, others, posted, settled, streams, emit, topic, write } from './browser'

import type { KafkaRecord } from '../src/records/api'
import { OldestFirst } from '../src/records/oldestFirst'
import { INITIAL_STATE, type RecordList, type ListState, type Selection } from '../src/records/list'
import { NewestFirst } from '../src/records/newestFirst'

const SELECTION: Selection = { topic: 'orders', from: '', partition: '', key: '', text: '', where: '' }

async function opened(kind: typeof NewestFirst | typeof OldestFirst, selection: Partial<Selection> = {}): Promise<{ list: RecordList; offsets: () => number[]; state: () => ListState }> {
  let state = INITIAL_STATE
  const list = new kind({ ...SELECTION, ...selection }, (now) => (state = now))
  await settled()
  return { list, state: () => state, offsets: () => state.records.map((record) => record.offset) }
}

function range(from: number, to: number): number[] {
  const step = from < to ? 1 : -1
  return Array.from({ length: Math.abs(to - from) + 1 }, (_, index) => from + step * index)
}

function arrives(offset: number) {
  emit('/stream/records', 'message', topic[offset], `0:${offset + 1}`)
}

test('paging backward has no gaps or duplicates', async () => {
  topic.length = 0
  write(120)
  const { list, offsets, state } = await opened(NewestFirst)
  deepEqual(offsets(), range(119, 70))
  list.more()
  await settled()
  list.more()
  await settled()
  deepEqual(offsets(), range(119, 0))
  equal(state().more, false)
  list.close()
  await settled()
  equal(streams.length, 0)
})

test('undecided records are fetched until their transaction ends', async () => {
  topic.length = 0
  write(4)
  const mark = (offset: number, transaction: KafkaRecord['transaction']) => Object.assign(topic[offset] ?? {}, { transaction })
  for (const offset of [1, 2, 3]) mark(offset, 'undecided')
  const { list, state } = await opened(NewestFirst)
  const becomes = async (...wanted: KafkaRecord['transaction'][]) => {
    const marks = () => state().records.map((record) => record.transaction)
    for (let round = 0; round < 100 && String(marks()) !== String(wanted); ++round) await settled()
    deepEqual(marks(), wanted)
  }
  await becomes('undecided', 'undecided', 'undecided', undefined)
  mark(1, 'aborted')
  mark(2, undefined)
  await becomes('undecided', undefined, 'aborted', undefined)
  mark(3, undefined)
  await becomes(undefined, undefined, 'aborted', undefined)
  list.close()
})

test('live records are buffered while the list is held', async () => {
  topic.length = 0
  write(10)
  const { list, offsets, state } = await opened(NewestFirst)
  write(3)
  arrives(10)
  await settled()
  deepEqual(offsets(), range(10, 0))
  list.hold(true)
  arrives(11)
  arrives(12)
  await settled()
  deepEqual(offsets(), range(10, 0))
  equal(state().waiting, 2)
  list.newest()
  deepEqual(offsets(), range(12, 0))
  equal(state().waiting, 0)
  list.close()
})

test('the list reloads after the stream skips records', async () => {
  topic.length = 0
  write(10)
  const { list, offsets } = await opened(NewestFirst)
  write(500)
  emit('/stream/records', 'skipped', { events: 450 })
  arrives(509)
  await settled()
  await settled()
  deepEqual(offsets(), range(509, 460))
  list.more()
  await settled()
  deepEqual(offsets(), range(509, 410))
  list.close()
})

test('records that are skipped during a reload are counted', async () => {
  topic.length = 0
  write(10)
  const { list, offsets, state } = await opened(NewestFirst)
  list.hold(true)
  write(1)
  emit('/stream/records', 'skipped', { events: 1 })
  await settled()
  equal(state().waiting, 1)
  list.newest()
  write(300)
  emit('/stream/records', 'skipped', { events: 300 })
  await settled()
  equal(state().waiting, 300)
  list.hold(false)
  await settled()
  await settled()
  equal(offsets()[0], 310)
  list.close()
})

test('long cursors are sent in the body, and record text cannot forge a stream message', async () => {
  topic.length = 0
  write(60)
  others.position = Array.from({ length: 999 }, (_, index) => `,${index + 1}:1234567890`).join('')
  const { list, offsets } = await opened(NewestFirst)
  list.more()
  await settled()
  deepEqual(offsets(), range(59, 0))
  deepEqual([...new Set(posted)].sort(), ['/events/api/topics/orders/events', '/events/stream/records'])
  equal(streams[0]?.address.searchParams.get('after'), `0:60${others.position}`)
  write(1, 'a\u2028event: end\u2028data: b')
  arrives(60)
  await settled()
  deepEqual(offsets(), range(60, 0))
  others.position = ''
  list.close()
  equal(streams.length, 0)
})

test('a live list is trimmed, and paging restores the dropped records', async () => {
  topic.length = 0
  write(50)
  const { list, offsets, state } = await opened(NewestFirst)
  write(300)
  for (let offset = 50; offset < 350; ++offset) arrives(offset)
  await settled()
  deepEqual(offsets(), range(349, 150))
  equal(state().more, true)
  list.more()
  await settled()
  deepEqual(offsets(), range(349, 100))
  list.close()
})

test('a search shows matches as they arrive and can be continued', async () => {
  topic.length = 0
  write(100)
  const { list, offsets, state } = await opened(NewestFirst, { text: 'v' })
  deepEqual(offsets(), [])
  emit('/stream/search', 'message', topic[90], '0:90')
  emit('/stream/search', 'progress', { searched: 10, share: 0.1, reached: 90, hits: 1, left_ms: 1000 }, '0:85')
  await settled()
  deepEqual([offsets(), state().searched, state().busy], [[90], 10, true])
  emit('/stream/search', 'end', { reason: 'the limit is reached', behind: '0:80', searched: 20 })
  deepEqual([state().busy, state().more, state().searched], [false, true, 20])
  list.more()
  await settled()
  equal(streams.find(({ address }) => address.pathname.endsWith('/search'))?.address.searchParams.get('behind'), '0:80')
  emit('/stream/search', 'message', topic[5], '0:5')
  emit('/stream/search', 'end', { reason: 'that was all', behind: null, searched: 80 })
  deepEqual([offsets(), state().more, state().searched], [[90, 5], false, 100])
  list.close()
})

test('a restarted search cancels the previous one', async () => {
  topic.length = 0
  write(100)
  const { list, offsets, state } = await opened(NewestFirst, { text: 'v' })
  list.hold(true)
  emit('/stream/search', 'message', topic[90], '0:90')
  write(600)
  for (let offset = 100; offset < 700; ++offset) arrives(offset)
  await settled()
  equal(state().waiting, 600)
  list.newest()
  await settled()
  equal(streams.filter(({ address }) => address.pathname.endsWith('/search')).length, 1)
  deepEqual(offsets(), [])
  list.close()
})

test('an oldest-first list pages in both directions', async () => {
  topic.length = 0
  write(200)
  const { list, offsets, state } = await opened(OldestFirst, { from: '100' })
  deepEqual(offsets(), range(100, 149))
  list.more()
  await settled()
  list.earlier()
  await settled()
  deepEqual(offsets(), range(50, 199))
  equal(state().earlier, true)
  list.more()
  await settled()
  write(1)
  const before = requests.length
  list.more()
  equal(requests.length, before) // at the end of the topic, the list waits before it polls
  list.close()
})

test('requests keep the path prefix of the page', async () => {
  const { list } = await opened(NewestFirst)
  equal(requests.at(-1)?.pathname, '/events/api/topics/orders/events')
  equal(streams[0]?.address.href.startsWith('ws://node/events/stream/records?'), true)
  list.close()
})
