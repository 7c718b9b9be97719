import { deepEqual, equal, throws } from 'node:assert/strict'
import { test } from 'node:test'

import type { EventRecord } from '../src/api'
import { bodyOf, draftOf, EMPTY, wordsOf } from '../src/events/draft'
import { both, condition, field, isJson, pieces } from '../src/events/json'
import { beforeAll, behindAll } from '../src/events/position'

const JSON_TEXT = '{"id": 12345678901234567890, "order id": 7, "customer": {"name": "M\\u00fcller"}, "items": [{"sku": "A-1"}, {"sku": "B"}], "none": []}'

function event(partition: number, offset: number): EventRecord {
  return { partition, offset, timestamp: 0, key: null, value: { text: 'v', size: 1 }, headers: [], size: 1 }
}

test('JSON gets a line for each member, and numbers keep their digits', () => {
  const lines = pieces('{"a":12345678901234567890,"b":[1,{"c":null}],"d":{}}').map(({ text }) => text).join('')
  equal(lines, '{\n  "a": 12345678901234567890,\n  "b": [\n    1,\n    {\n      "c": null\n    }\n  ],\n  "d": {}\n}')
})

test('fields are found by their paths, through lists, also in a text that was cut', () => {
  const all = pieces(JSON_TEXT)
  equal(field(all, 'id'), '12345678901234567890')
  equal(field(all, 'customer.name'), 'Müller')
  equal(field(all, 'items.sku'), 'A-1, B')
  equal(field(pieces(JSON_TEXT.slice(0, 70)), 'id'), '12345678901234567890')
  equal(isJson(JSON_TEXT.slice(0, 70)), false)
  equal(isJson(JSON_TEXT.slice(0, 70), true), true)
})

test('a clicked value is a condition that a node can read', () => {
  const conditions = pieces(JSON_TEXT).flatMap((piece) => (piece.path ? [condition(piece)] : []))
  deepEqual(conditions, ['id = 12345678901234567890', '"order id" = 7', 'customer.name = "Müller"', 'items.sku = "A-1"', 'items.sku = "B"'])
  const [odd] = pieces('{"text": "say \\"no\\"\\n\\\\"}').filter(({ path }) => path)
  equal(odd && condition(odd), 'text = "say \\"no\\"\n\\\\"')
  equal(both('a = 1 or b = 2', 'c = 3'), '(a = 1 or b = 2) and c = 3')
  equal(both('', 'c = 3'), 'c = 3')
})

test('what is left out of a list is found again behind a position', () => {
  equal(behindAll('0:5,1:9', [event(0, 7), event(0, 6), event(2, 1)]), '0:8,1:9,2:2')
  equal(beforeAll('0:5,1:9', [event(1, 7), event(1, 8)]), '0:5,1:7')
})

test('a draft becomes what REST and esctl take', () => {
  const draft = { ...EMPTY, key: '7', value: 'paid', headers: 'trace=a=b\nempty', partition: '3' }
  deepEqual(bodyOf(draft), {
    partition_id: 3,
    key: { type: 'STRING', data: '7' },
    value: { type: 'STRING', data: 'paid' },
    headers: [
      { name: 'trace', value: 'YT1i' },
      { name: 'empty', value: null },
    ],
  })
  deepEqual(wordsOf('orders', draft), ['topic', 'produce', 'orders', '--key', '7', '--value', 'paid', '--header', 'trace=a=b', '--header', 'empty', '--partition', '3'])
})

test('bytes are typed in two ways, and what is none is refused', () => {
  deepEqual(wordsOf('t', { ...EMPTY, kind: 'hex', value: '0x0a 07 4f' }), ['topic', 'produce', 't', '--value', 'CgdP', '--base64'])
  throws(() => bodyOf({ ...EMPTY, kind: 'hex', value: '0a0' }), /two hexadecimal digits/)
  throws(() => bodyOf({ ...EMPTY, kind: 'base64', value: '%' }), /Invalid base64/)
})

test('a copy of an event has all but its id, and a tombstone stays one', () => {
  const headers = [
    { name: 'event-id', value: { text: 'x', size: 1 } },
    { name: 'raw', value: { base64: '//4=', size: 2 } },
  ]
  const draft = draftOf({ ...event(0, 1), key: { text: '7', size: 1 }, value: null, headers })
  deepEqual(draft, { ...EMPTY, kind: 'base64', key: 'Nw==', value: '', nothing: true, headers: 'raw=//4=' })
  deepEqual(bodyOf(draft), { key: { type: 'BINARY', data: 'Nw==' }, value: null, headers: [{ name: 'raw', value: '//4=' }] })
})
