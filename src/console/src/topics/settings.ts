// Converts topic settings between stored values and the text that users read and type. Values stay strings, because they have 64 bits.
import { exactQuantity, withoutSeparators } from '../lib/exact'
import { bytes, duration } from '../lib/format'
import { matchesFilter, parseSetting } from '../lib/parse'
import type { Setting } from './api'

const INT64_MAX = '9223372036854775807'
const INTEGER = /^-?\d+$/
const EXPECTED = { ms: 'a duration such as 7d, 12h or 90min', bytes: 'a size such as 64MiB or 10GB' }

function exactText({ special_values: special, unit }: Setting, value: string): string | undefined {
  if (Object.hasOwn(special, value)) return special[value]
  if (unit === 'ms' && /^\d*\.\d+$/.test(value)) return `${value} ms`
  return unit && INTEGER.test(value) ? exactQuantity(Number(value), unit) : undefined
}

export function displayValue(setting: Setting, value: string): string {
  const exact = exactText(setting, value)
  if (exact) return exact
  if (!setting.unit || !/^\d+$/.test(value)) return value || 'Not set'
  if (!Number.isSafeInteger(Number(value))) return 'Practically unlimited'
  return `about ${(setting.unit === 'ms' ? duration : bytes)(Number(value))}`
}

// Returns text that parseValue converts back to the same value.
export function inputText(setting: Setting, value: string): string {
  const text = exactText(setting, value)
  return text && parseValue(setting, text).value === value ? text : value
}

// Empty text selects the default, and has neither a value nor an error.
export function parseValue(setting: Setting, input: string): { value?: string; error?: string } {
  const { name, type, unit, min } = setting
  const text = input.trim()
  if (text === '') return {}
  const special = Object.entries(setting.special_values)
  const match = special.find(([, words]) => words.toLowerCase() === text.toLowerCase())
  if (match) return { value: match[0] }
  if (type === 'number') {
    const number = unit === 'ms' ? text.replace(/(\d) *ms$/, '$1') : text
    return Number.isFinite(Number(number)) ? { value: number } : { error: `Enter a number${unit === 'ms' ? ' of milliseconds' : ''} such as 0.5.` }
  }
  if (type !== 'integer') return { value: text }
  const plain = withoutSeparators(text)
  const digits = parseSetting(name, plain)
  if (digits !== plain && !Number.isSafeInteger(Number(digits))) return { error: 'Enter a value of this size without a unit.' }
  if (!INTEGER.test(digits)) return { error: `Enter ${unit ? EXPECTED[unit] : 'a whole number'}${special[0] ? `, or "${special[0][1]}"` : ''}.` }
  const value = BigInt(digits)
  const max = setting.max ?? INT64_MAX
  const bound = (limit: string) => (unit && exactQuantity(Number(limit), unit)) ?? limit
  if (min !== null && value < BigInt(min)) return { error: `The minimum is ${bound(min)}.` }
  if (value > BigInt(max)) return { error: `The maximum is ${bound(max)}.` }
  return { value: String(value) }
}

// Returns true if the new value lets the nodes delete records that the current value keeps.
export function keepsLess(name: string, current: string, next: string): boolean {
  if (name === 'cleanup.policy') return ['delete', 'compact'].some((policy) => next.includes(policy) && !current.includes(policy))
  if (name !== 'retention.ms' && name !== 'retention.bytes') return false
  return Number(next) >= 0 && (Number(current) < 0 || Number(next) < Number(current))
}

// Groups the settings whose name, category or explanation contain every word of the filter.
export function byCategory<T extends Setting>(settings: T[], filter: string): [string, T[]][] {
  const found = settings.filter((each) => matchesFilter(filter, [each.name, each.category, each.explanation]))
  return [...new Set(found.map((each) => each.category))].map((category) => [category, found.filter((each) => each.category === category)])
}
