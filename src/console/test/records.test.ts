import { deepEqual, equal, throws } from 'node:assert/strict'
import { test } from 'node:test'

import type { KafkaRecord } from '../src/records/api'
import { produceBody, draftOf, EMPTY_DRAFT, produceCommand } from '../src/records/draft'
import { addCondition, condition, field, highlight, isJson, tokenize } from '../src/records/json'
import { cursorBefore, cursorAfter } from '../src/records/cursor'
import { mergeReports, reportText } from '../src/records/report'

const JSON_TEXT = '{"id": 12345678901234567890, "order id": 7, "customer": {"name": "M\\u00fcller"}, "items": [{"sku": "A-1"}, {"sku": "B"}], "none": []}'

function record(partition: number, offset: number): KafkaRecord {
  return { partition, offset, timestamp: 0, key: null, value: { text: 'v', size: 1 }, headers: [], size: 1 }
}

test('JSON is indented, and numbers keep their digits', () => {
  const lines = tokenize('{"a":12345678901234567890,"b":[1,{"c":null}],"d":{}}').map(({ text }) => text).join('')
  equal(lines, '{\n  "a": 12345678901234567890,\n  "b": [\n    1,\n    {\n      "c": null\n    }\n  ],\n  "d": {}\n}')
})

test('highlighting tells keys from values and preserves truncated text', () => {
  deepEqual(highlight('{"a:" : ["b", -1e3, null]}').flatMap(({ type }) => type ?? []), ['key', 'string', 'number', 'literal'])
  for (let length = 0; length <= JSON_TEXT.length; ++length) {
    const start = JSON_TEXT.slice(0, length)
    equal(highlight(start).map(({ text }) => text).join(''), start)
  }
})

test('fields are found by path in arrays and in truncated text', () => {
  const all = tokenize(JSON_TEXT)
  equal(field(all, 'id'), '12345678901234567890')
  equal(field(all, 'customer.name'), 'Müller')
  equal(field(all, 'items.sku'), 'A-1, B')
  equal(field(tokenize(JSON_TEXT.slice(0, 70)), 'id'), '12345678901234567890')
  equal(isJson(JSON_TEXT.slice(0, 70)), false)
  equal(isJson(JSON_TEXT.slice(0, 70), true), true)
})

test('a clicked value becomes a filter expression', () => {
  const conditions = tokenize(JSON_TEXT).flatMap((token) => (token.path ? [condition(token)] : []))
  deepEqual(conditions, ['id = 12345678901234567890', '"order id" = 7', 'customer.name = "Müller"', 'items.sku = "A-1"', 'items.sku = "B"'])
  const [odd] = tokenize('{"text": "say \\"no\\"\\n\\\\"}').filter(({ path }) => path)
  equal(odd && condition(odd), 'text = "say \\"no\\"\\n\\\\"')
  equal(addCondition('a = 1 or b = 2', 'c = 3'), '(a = 1 or b = 2) and c = 3')
  equal(addCondition('', 'c = 3'), 'c = 3')
})

test('a continued search reports only the fields that all its parts lack', () => {
  const report = mergeReports({ missing_fields: ['a', 'b'], undecoded: 1 }, { missing_fields: ['b'], undecoded: 2 })
  equal(reportText(report), 'No scanned record has the field b. 3 records could not be decoded.')
  equal(reportText({}), '')
})

test('a cursor moves to include dropped records', () => {
  equal(cursorAfter('0:5,1:9', [record(0, 7), record(0, 6), record(2, 1)]), '0:8,1:9,2:2')
  equal(cursorBefore('0:5,1:9', [record(1, 7), record(1, 8)]), '0:5,1:7')
})

test('a draft converts to a REST request and an esctl command', () => {
  const draft = { ...EMPTY_DRAFT, key: '7', value: 'paid', headers: 'trace=a=b\nempty', partition: '3' }
  deepEqual(produceBody(draft), {
    partition_id: 3,
    key: { type: 'STRING', data: '7' },
    value: { type: 'STRING', data: 'paid' },
    headers: [
      { name: 'trace', value: 'YT1i' },
      { name: 'empty', value: null },
    ],
  })
  deepEqual(produceCommand('orders', draft), ['topic', 'produce', 'orders', '--key', '7', '--value', 'paid', '--header', 'trace=a=b', '--header', 'empty', '--partition', '3'])
})

test('hexadecimal and base64 input is validated', () => {
  deepEqual(produceCommand('t', { ...EMPTY_DRAFT, encoding: 'hex', value: '0x0a 07 4f' }), ['topic', 'produce', 't', '--value', 'CgdP', '--base64'])
  throws(() => produceBody({ ...EMPTY_DRAFT, encoding: 'hex', value: '0a0' }), /two hexadecimal digits/)
  throws(() => produceBody({ ...EMPTY_DRAFT, encoding: 'base64', value: '%' }), /Invalid base64/)
})

test('a copy omits the event id and preserves a tombstone', () => {
  const headers = [
    { name: 'event-id', value: { text: 'x', size: 1 } },
    { name: 'raw', value: { base64: '//4=', size: 2 } },
  ]
  const draft = draftOf({ ...record(0, 1), key: { text: '7', size: 1 }, value: null, headers })
  deepEqual(draft, { ...EMPTY_DRAFT, encoding: 'base64', key: 'Nw==', value: '', tombstone: true, headers: 'raw=//4=' })
  deepEqual(produceBody(draft), { key: { type: 'BINARY', data: 'Nw==' }, value: null, headers: [{ name: 'raw', value: '//4=' }] })
})

test('a copy and its command keep unusual headers', () => {
  const draft = draftOf({ ...record(0, 1), headers: [{ name: 'stack', value: { text: 'a\nb', size: 3 } }] })
  deepEqual(produceBody(draft), { key: null, value: { type: 'BINARY', data: 'dg==' }, headers: [{ name: 'stack', value: 'YQpi' }] })
  deepEqual(produceCommand('t', { ...EMPTY_DRAFT, headers: 'trace:abc' }).slice(0, 2), ['topic', 'send'])
})
