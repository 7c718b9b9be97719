import { deepEqual, equal } from 'node:assert/strict'
import { test } from 'node:test'

import { asked, others, posted, settled, streams, tell, topic, write } from './browser'

import type { EventRecord } from '../src/api'
import { Forward } from '../src/events/forward'
import { NOTHING, type List, type Shown, type Wish } from '../src/events/listing'
import { Newest } from '../src/events/newest'

const WISH: Wish = { topic: 'orders', from: '', partition: '', key: '', text: '', where: '' }

async function opened(kind: typeof Newest | typeof Forward, wish: Partial<Wish> = {}): Promise<{ list: List; offsets: () => number[]; shown: () => Shown }> {
  let shown = NOTHING
  const list = new kind({ ...WISH, ...wish }, (now) => (shown = now))
  await settled()
  return { list, shown: () => shown, offsets: () => shown.records.map((record) => record.offset) }
}

function range(from: number, to: number): number[] {
  const step = from < to ? 1 : -1
  return Array.from({ length: Math.abs(to - from) + 1 }, (_, index) => from + step * index)
}

function arrives(offset: number) {
  tell('/stream/records', 'message', topic[offset], `0:${offset + 1}`)
}

test('the newest events are there, older ones follow, and none is missing or there twice', async () => {
  topic.length = 0
  write(120)
  const { list, offsets, shown } = await opened(Newest)
  deepEqual(offsets(), range(119, 70))
  list.more()
  await settled()
  list.more()
  await settled()
  deepEqual(offsets(), range(119, 0))
  equal(shown().more, false)
  list.close()
  await settled()
  equal(streams.length, 0)
})

test('events of an open transaction are asked for again until it has ended', async () => {
  topic.length = 0
  write(4)
  const mark = (offset: number, transaction: EventRecord['transaction']) => Object.assign(topic[offset] ?? {}, { transaction })
  for (const offset of [1, 2, 3]) mark(offset, 'undecided')
  const { list, shown } = await opened(Newest)
  const becomes = async (...wanted: EventRecord['transaction'][]) => {
    const marks = () => shown().records.map((record) => record.transaction)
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

test('what comes is on top, and waits while somebody reads', async () => {
  topic.length = 0
  write(10)
  const { list, offsets, shown } = await opened(Newest)
  write(3)
  arrives(10)
  await settled()
  deepEqual(offsets(), range(10, 0))
  list.hold(true)
  arrives(11)
  arrives(12)
  await settled()
  deepEqual(offsets(), range(10, 0))
  equal(shown().waiting, 2)
  list.newest()
  deepEqual(offsets(), range(12, 0))
  equal(shown().waiting, 0)
  list.close()
})

test('after a burst the newest event is there, and those that a stream has passed over are below', async () => {
  topic.length = 0
  write(10)
  const { list, offsets } = await opened(Newest)
  write(500)
  tell('/stream/records', 'skipped', { events: 450 })
  arrives(509)
  await settled()
  await settled()
  deepEqual(offsets(), range(509, 460))
  list.more()
  await settled()
  deepEqual(offsets(), range(509, 410))
  list.close()
})

test('what a stream passes over while the list begins anew is not forgotten', async () => {
  topic.length = 0
  write(10)
  const { list, offsets, shown } = await opened(Newest)
  list.hold(true)
  write(1)
  tell('/stream/records', 'skipped', { events: 1 })
  await settled()
  equal(shown().waiting, 1)
  list.newest()
  write(300)
  tell('/stream/records', 'skipped', { events: 300 })
  await settled()
  equal(shown().waiting, 300)
  list.hold(false)
  await settled()
  await settled()
  equal(offsets()[0], 310)
  list.close()
})

test('positions of very many partitions go in the body, and text is no line of a stream', async () => {
  topic.length = 0
  write(60)
  others.position = Array.from({ length: 999 }, (_, index) => `,${index + 1}:1234567890`).join('')
  const { list, offsets } = await opened(Newest)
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

test('a list that nobody reads further down stays short, and what it drops comes back', async () => {
  topic.length = 0
  write(50)
  const { list, offsets, shown } = await opened(Newest)
  write(300)
  for (let offset = 50; offset < 350; ++offset) arrives(offset)
  await settled()
  deepEqual(offsets(), range(349, 150))
  equal(shown().more, true)
  list.more()
  await settled()
  deepEqual(offsets(), range(349, 100))
  list.close()
})

test('a search shows hits as they are found, and goes on behind the last', async () => {
  topic.length = 0
  write(100)
  const { list, offsets, shown } = await opened(Newest, { text: 'v' })
  deepEqual(offsets(), [])
  tell('/stream/search', 'message', topic[90], '0:90')
  tell('/stream/search', 'progress', { searched: 10, share: 0.1, reached: 90, hits: 1, left_ms: 1000 }, '0:85')
  await settled()
  deepEqual([offsets(), shown().searched, shown().busy], [[90], 10, true])
  tell('/stream/search', 'end', { reason: 'the limit is reached', behind: '0:80', searched: 20 })
  deepEqual([shown().busy, shown().more, shown().searched], [false, true, 20])
  list.more()
  await settled()
  equal(streams.find(({ address }) => address.pathname.endsWith('/search'))?.address.searchParams.get('behind'), '0:80')
  tell('/stream/search', 'message', topic[5], '0:5')
  tell('/stream/search', 'end', { reason: 'that was all', behind: null, searched: 80 })
  deepEqual([offsets(), shown().more, shown().searched], [[90, 5], false, 100])
  list.close()
})

test('a search that begins anew is the only one', async () => {
  topic.length = 0
  write(100)
  const { list, offsets, shown } = await opened(Newest, { text: 'v' })
  list.hold(true)
  tell('/stream/search', 'message', topic[90], '0:90')
  write(600)
  for (let offset = 100; offset < 700; ++offset) arrives(offset)
  await settled()
  equal(shown().waiting, 600)
  list.newest()
  await settled()
  equal(streams.filter(({ address }) => address.pathname.endsWith('/search')).length, 1)
  deepEqual(offsets(), [])
  list.close()
})

test('from a place on events stand in their order, with those before and behind', async () => {
  topic.length = 0
  write(200)
  const { list, offsets, shown } = await opened(Forward, { from: '100' })
  deepEqual(offsets(), range(100, 149))
  list.more()
  await settled()
  list.earlier()
  await settled()
  deepEqual(offsets(), range(50, 199))
  equal(shown().earlier, true)
  list.more()
  await settled()
  write(1)
  const before = asked.length
  list.more()
  equal(asked.length, before) // at the end it waits a while
  list.close()
})

test('a page below a path asks below it', async () => {
  const { list } = await opened(Newest)
  equal(asked.at(-1)?.pathname, '/events/api/topics/orders/events')
  equal(streams[0]?.address.href.startsWith('ws://node/events/stream/records?'), true)
  list.close()
})
