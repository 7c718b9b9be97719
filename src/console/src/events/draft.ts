// An event as somebody writes it in a form, and as REST v3 and `esctl` take it.
import type { Bytes, EventRecord } from '../api'
import { named } from '../text'
import { base64Of, bytesOf } from './record'

export interface Draft {
  kind: 'text' | 'base64' | 'hex' // of key, value and headers
  key: string
  value: string
  nothing: boolean // no value at all: a compacted topic forgets the key
  headers: string // a line each: name=value, or the name alone
  id: string
  partition: string
}

export const EMPTY: Draft = { kind: 'text', key: '', value: '{"hello": "world"}', nothing: false, headers: '', id: '', partition: '' }

// Throws what is wrong, in words.
function encoded({ kind }: Draft, text: string): Uint8Array {
  if (kind === 'text') return new TextEncoder().encode(text)
  const bare = text.replace(/\s/g, '')
  if (kind === 'base64') {
    try {
      return bytesOf({ base64: bare, size: 0 })
    } catch {
      throw new Error(`Invalid base64: ${text}`)
    }
  }
  if (!/^(0x)?([\da-f]{2})*$/i.test(bare)) throw new Error(`Expected two hexadecimal digits per byte: ${text}`)
  return Uint8Array.from(bare.replace(/^0x/i, '').match(/../g) ?? [], (digits) => parseInt(digits, 16))
}

function headersOf(draft: Draft): { name: string; value: Uint8Array | null }[] {
  const lines = draft.headers.split('\n').filter((line) => line.trim() !== '')
  const all = lines.map((line) => {
    const [name = '', ...value] = line.split('=')
    return { name: name.trim(), value: value.length > 0 ? encoded(draft, value.join('=')) : null }
  })
  return draft.id ? [...all, { name: 'event-id', value: new TextEncoder().encode(draft.id) }] : all
}

// What REST v3 takes.
export function bodyOf(draft: Draft): object {
  const data = (text: string) => (draft.kind === 'text' ? { type: 'STRING', data: text } : { type: 'BINARY', data: base64Of(encoded(draft, text)) })
  return {
    ...(draft.partition === '' ? {} : { partition_id: Number(draft.partition) }),
    key: draft.key === '' ? null : data(draft.key),
    value: draft.nothing ? null : data(draft.value),
    headers: headersOf(draft).map(({ name, value }) => ({ name, value: value && base64Of(value) })),
  }
}

// What `esctl` takes. It gets base64 for whatever is no text.
export function wordsOf(topic: string, draft: Draft): string[] {
  const plain = draft.kind === 'text'
  const written = (bytes: Uint8Array) => (plain ? new TextDecoder().decode(bytes) : base64Of(bytes))
  const words: string[] = []
  if (draft.key) words.push('--key', written(encoded(draft, draft.key)))
  words.push(...(draft.nothing ? ['--tombstone'] : ['--value', written(encoded(draft, draft.value))]))
  for (const { name, value } of headersOf(draft)) words.push('--header', value ? `${name}=${written(value)}` : name)
  if (draft.partition) words.push('--partition', draft.partition)
  if (!plain) words.push('--base64')
  return ['topic', 'produce', ...named(topic, ...words)]
}

// A copy of an event. Its id is left out: with it a topic that remembers ids would not store the copy.
export function draftOf({ key, value, headers }: EventRecord): Draft {
  const kept = headers.filter((header) => header.name !== 'event-id')
  const isText = [key, value, ...kept.map((header) => header.value)].every((bytes) => bytes === null || bytes.text !== undefined)
  const text = (bytes: Bytes | null) => (bytes === null ? '' : isText ? (bytes.text ?? '') : base64Of(bytesOf(bytes)))
  return {
    ...EMPTY,
    kind: isText ? 'text' : 'base64',
    key: text(key),
    value: text(value),
    nothing: value === null,
    headers: kept.map((header) => (header.value ? `${header.name}=${text(header.value)}` : header.name)).join('\n'),
  }
}
