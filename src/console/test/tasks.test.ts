import { deepEqual, equal } from 'node:assert/strict'
import { test } from 'node:test'

import { limitText, parseLimit, quotaCommands } from '../src/quotas/quota'
import type { Setting } from '../src/topics/api'
import { displayValue, inputText, keepsLess, parseValue } from '../src/topics/settings'

const time: Setting = {
  ...{ name: 'dedup.window.ms', category: '', explanation: '', has_effect: true, type: 'integer', unit: 'ms' },
  ...{ min: '-1', max: null, choices: [], special_values: { '-1': 'Disabled', '0': 'Disabled' }, default: '-1' },
}
const size: Setting = { ...time, name: 'retention.bytes', unit: 'bytes', special_values: {} }
const rate = { name: 'producer_byte_rate', unit: 'bytes/s', explanation: '', for_ip: false }

test('an unedited value is saved unchanged', () => {
  for (const value of ['-1', '0', '1', '999', '1000', '1024', '90000', '12345678', '604800000', '1099511627776', '9007199254740993', '9223372036854775807']) {
    for (const setting of [time, size]) deepEqual(parseValue(setting, inputText(setting, value)), { value })
    if (Number(value) > 0) equal(parseLimit(rate, limitText(rate, Number(value))), Number(value))
  }
})

test('a latency budget keeps its fraction', () => {
  const budget = { ...time, name: 'produce.latency.budget.ms', type: 'number' as const }
  for (const value of ['0.25', '5', '2000']) deepEqual(parseValue(budget, inputText(budget, value)), { value })
  equal(displayValue(budget, '0.25'), '0.25 ms')
  for (const text of ['ms', '2s', '0,5']) equal(typeof parseValue(budget, text).error, 'string', text)
})

test('a displayed value is exact or says that it is rounded', () => {
  const shown = ['-1', '129600000', '604800001', '', 'constructor'].map((value) => displayValue(time, value))
  deepEqual(shown, ['Disabled', '36 hours', 'about 7 days', 'Not set', 'constructor'])
  equal(displayValue(size, '10000000000'), '10 GB')
})

test('ambiguous, inexact and out-of-range input is rejected', () => {
  for (const text of ['1,5h', '0,500s', '-', '-2', '1.5', '5MB', '9223372036854775808', '999999999 days']) equal(typeof parseValue(time, text).error, 'string', text)
  deepEqual(parseValue(time, ' 86,400,000 '), { value: '86400000' })
  for (const text of ['0', '-1', 'Infinity', '5 Mbit', '5%']) equal(parseLimit(rate, text), NaN, text)
})

test('only changes that can delete records cause a warning', () => {
  equal(keepsLess('retention.ms', '-1', '1000'), true)
  equal(keepsLess('retention.ms', '1000', '-1'), false)
  equal(keepsLess('retention.bytes', '9', '10'), false)
  equal(keepsLess('cleanup.policy', 'compact', 'delete'), true)
  equal(keepsLess('cleanup.policy', 'compact,delete', 'compact'), false)
})

test('a client id of "*" gets no command that would change the default quota', () => {
  deepEqual(quotaCommands({ entity: { 'client-id': '*' }, values: { a: 1 } }, {}), [])
  deepEqual(quotaCommands({ entity: { 'client-id': null }, values: {} }, { a: 1 }), [['quota', 'remove', '--client-id', '*', 'a']])
})
