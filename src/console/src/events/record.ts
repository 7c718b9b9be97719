// Events as a node sends them: text, or base64 where it is none.
import { ask, part, query, type Bytes, type EventPage, type EventRecord } from '../api'
import { textOf } from '../bytes/value'

const ESCAPE = '\u001b' // a colour begins with it

export function bytesOf(bytes: Bytes): Uint8Array {
  if (bytes.text !== undefined) return new TextEncoder().encode(bytes.text)
  return Uint8Array.from(atob(bytes.base64 ?? ''), (character) => character.charCodeAt(0))
}

export function base64Of(bytes: Uint8Array): string {
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''))
}

// Nodes send text that could mislead a terminal as base64. A page can show it.
function readableBytes(bytes: Bytes | null): Bytes | null {
  if (bytes?.base64 === undefined) return bytes
  const raw = bytesOf(bytes)
  const text = textOf(raw.filter((byte) => byte !== 0x1b), raw.length < bytes.size)
  if (text === undefined) return bytes
  return { text: new TextDecoder('utf-8', { ignoreBOM: true }).decode(raw, { stream: raw.length < bytes.size }), size: bytes.size }
}

export function readable(record: EventRecord): EventRecord {
  const headers = record.headers.map(({ name, value }) => ({ name, value: readableBytes(value) }))
  return { ...record, key: readableBytes(record.key), value: readableBytes(record.value), headers }
}

export function isCut(bytes: Bytes | null): boolean {
  return bytes !== null && bytesOf(bytes).length < bytes.size
}

export function isWhole(record: EventRecord): boolean {
  return ![record.key, record.value, ...record.headers.map((header) => header.value)].some(isCut)
}

// With a sign for what has none.
export function visible(text: string): string {
  return text.replaceAll(ESCAPE, '\\x1b')
}

// Long values are cut where they are only looked at.
export async function whole(topic: string, record: EventRecord): Promise<EventRecord> {
  if (isWhole(record)) return record
  const { partition, offset } = record
  const page = await ask<EventPage>(`/api/topics/${part(topic)}/events?${query({ partition, at: offset, limit: 1 })}`)
  const found = page.events[0]
  if (found?.offset !== offset) throw new Error(`Record ${partition}:${offset} cannot be loaded in full because it no longer exists.`)
  return readable(found)
}
