// Converts quotas to and from text, and to esctl arguments.
import { exactQuantity, withoutSeparators } from '../lib/exact'
import { bytes, count, MISSING } from '../lib/format'
import { parseSize } from '../lib/parse'
import type { Entity, EntityType, Quota, QuotaKey } from './api'

export const TYPE_LABELS = { user: 'User', 'client-id': 'Client id', ip: 'IP address' }
export const DEFAULT_LABELS = { user: 'Default user', 'client-id': 'Default client id', ip: 'Default IP address' }

const KEY_LABELS: Record<string, string> = {
  producer_byte_rate: 'Produce rate',
  consumer_byte_rate: 'Fetch rate',
  request_percentage: 'Request time',
  controller_mutation_rate: 'Partition changes',
  connection_creation_rate: 'New connections',
}

export const keyLabel = ({ name }: QuotaKey) => KEY_LABELS[name] ?? name
export const isByteRate = ({ unit }: QuotaKey) => unit === 'bytes/s'

export function entityParts(entity: Entity): [EntityType, string | null][] {
  return (['user', 'client-id', 'ip'] as const).filter((type) => type in entity).map((type) => [type, entity[type] ?? null])
}

export const entityKey = (entity: Entity) => JSON.stringify(entityParts(entity))

export function displayLimit(key: QuotaKey, value: number | undefined): string {
  if (value === undefined) return MISSING
  if (isByteRate(key)) return `${exactQuantity(value, 'bytes') ?? bytes(value)}/s`
  return `${Number.isInteger(value) ? count(value) : value}${key.unit === '%' ? '%' : '/s'}`
}

export function limitText(key: QuotaKey, value: number | undefined): string {
  return value === undefined ? '' : (isByteRate(key) && exactQuantity(value, 'bytes')) || String(value)
}

// Returns NaN unless the text is a positive limit.
export function parseLimit(key: QuotaKey, text: string): number {
  const plain = withoutSeparators(text).replace(key.unit === '%' ? /%$/ : /\/s$/, '')
  const value = Number(plain) || (isByteRate(key) && parseSize(plain))
  return value && value > 0 && Number.isFinite(value) ? value : NaN
}

// Returns the commands that replace the limits `before`. There are none for the names "*" and "", which esctl cannot select.
export function quotaCommands({ entity, values }: Quota, before: Quota['values']): string[][] {
  const parts = entityParts(entity)
  if (parts.some(([, name]) => name === '*' || name === '')) return []
  const options = parts.flatMap(([type, name]) => [`--${type}`, name ?? '*'])
  const set = Object.entries(values).map(([name, value]) => `${name}=${value}`)
  const remove = Object.keys(before).filter((name) => !(name in values))
  return Object.entries({ set, remove }).flatMap(([verb, words]) => (words.length > 0 ? [['quota', verb, ...options, ...words]] : []))
}
