// Conversions for keys, values and headers, which the node sends as text or base64.
import { request, segment, query } from '../lib/http'
import { textOf } from '../bytes/raw'
import type { Bytes, KafkaRecord, RecordPage } from './api'

const ESCAPE = '\u001b' // starts a terminal escape sequence

export function bytesOf(bytes: Bytes): Uint8Array {
  if (bytes.text !== undefined) return new TextEncoder().encode(bytes.text)
  return Uint8Array.from(atob(bytes.base64 ?? ''), (character) => character.charCodeAt(0))
}

export function base64Of(bytes: Uint8Array): string {
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''))
}

// The node sends text with escape sequences as base64 to protect terminals. A browser can display it safely.
function readableBytes(bytes: Bytes | null): Bytes | null {
  if (bytes?.base64 === undefined || bytes.decoded) return bytes
  const raw = bytesOf(bytes)
  const text = textOf(raw.filter((byte) => byte !== 0x1b), raw.length < bytes.size)
  if (text === undefined) return bytes
  return { text: new TextDecoder('utf-8', { ignoreBOM: true }).decode(raw, { stream: raw.length < bytes.size }), size: bytes.size }
}

export function readable(record: KafkaRecord): KafkaRecord {
  const headers = record.headers.map(({ name, value }) => ({ name, value: readableBytes(value) }))
  return { ...record, key: readableBytes(record.key), value: readableBytes(record.value), headers }
}

export function isTruncated(bytes: Bytes | null): boolean {
  return bytes !== null && (bytes.decoded?.truncated ?? bytesOf(bytes).length < bytes.size)
}

export function isComplete(record: KafkaRecord): boolean {
  return ![record.key, record.value, ...record.headers.map((header) => header.value)].some(isTruncated)
}

// Makes escape characters visible.
export function visible(text: string): string {
  return text.replaceAll(ESCAPE, '\\x1b')
}

// Fetches the record again if it was truncated.
export async function loadComplete(topic: string, record: KafkaRecord): Promise<KafkaRecord> {
  if (isComplete(record)) return record
  const { partition, offset } = record
  const page = await request<RecordPage>(`/api/topics/${segment(topic)}/events?${query({ partition, at: offset, limit: 1 })}`)
  const found = page.events[0]
  if (found?.offset !== offset) throw new Error(`Record ${partition}:${offset} cannot be loaded in full because it no longer exists.`)
  return readable(found)
}
