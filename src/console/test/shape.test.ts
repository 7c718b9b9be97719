import { deepEqual, equal } from 'node:assert/strict'
import { test } from 'node:test'

import { addCondition, filterFor, pathOf } from '../src/bytes/filter'
import { shapeOf, type Decoded } from '../src/bytes/shape'
import clicks from './clicks.json'

const shown = (decoded: Decoded) => shapeOf({ base64: 'AA==', size: 1, decoded })

test('the decoded text of the node is shown with a label', () => {
  deepEqual(shown({ format: 'json', text: '{}', schema_id: 7, compression: 'gzip' }), { kind: 'gzip, JSON with schema 7', text: '{}', note: '' })
  equal(shown({ format: 'text', text: 'a', compression: 'gzip' }).kind, 'gzip')
  equal(shown({ format: 'newer', text: 'a' }).kind, 'newer')
})

test('partly decoded data has a note', () => {
  equal(shown({ format: 'avro', text: 'USD', partial: 'strings_only' }).note.includes('Avro schema'), true)
  equal(shown({ format: 'avro', text: 'USD', partial: 'newer' }).note.startsWith('Only part'), true)
})

test('other data is shown as text or in hexadecimal', () => {
  deepEqual(shapeOf({ text: '', size: 0 }), { kind: '', text: '', note: '' })
  deepEqual(shapeOf({ base64: '/wE=', size: 2 }), { kind: 'bytes', text: '0xff01', note: '' })
  equal(shapeOf({ base64: '/wE=', size: 3 }).text, '0xff01...')
})

test('a click builds the filter that the end-to-end tests run', () => {
  for (const click of clicks) equal(filterFor(pathOf(click.names), click.shown ?? click.json, click.shown !== undefined), click.filter)
  equal(filterFor('a', `"${'😀'.repeat(5000)}"`), `a startswith "${'😀'.repeat(200)}"`)
})

test('a click narrows the current filter', () => {
  equal(addCondition('a = 1', 'c = 3'), 'a = 1 and c = 3')
  equal(addCondition('a = 1 || b = 2', 'c = 3'), '(a = 1 || b = 2) and c = 3')
  equal(addCondition('WHERE a = 1 OR b = 2;', 'c = 3'), 'WHERE (a = 1 OR b = 2) and c = 3')
  equal(addCondition('$[?(@.a == 1)]', 'c = 3'), '(@.a == 1) and c = 3')
})
