// The contents of the produce form, and their conversion to a REST v3 request and an esctl command.
import type { Bytes, KafkaRecord } from './api'
import { named } from '../lib/shell'
import { base64Of, bytesOf } from './record'

export interface Draft {
  encoding: 'text' | 'base64' | 'hex' // applies to key, value and headers
  key: string
  value: string
  tombstone: boolean
  headers: string // one per line: name=value, or only a name
  id: string
  partition: string
}

export const EMPTY_DRAFT: Draft = { encoding: 'text', key: '', value: '{"hello": "world"}', tombstone: false, headers: '', id: '', partition: '' }

// Throws if the text is not valid in the draft's encoding.
function encoded({ encoding }: Draft, text: string): Uint8Array {
  if (encoding === 'text') return new TextEncoder().encode(text)
  const bare = text.replace(/\s/g, '')
  if (encoding === 'base64') {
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

export function produceBody(draft: Draft): object {
  const data = (text: string) => (draft.encoding === 'text' ? { type: 'STRING', data: text } : { type: 'BINARY', data: base64Of(encoded(draft, text)) })
  return {
    ...(draft.partition === '' ? {} : { partition_id: Number(draft.partition) }),
    key: draft.key === '' ? null : data(draft.key),
    value: draft.tombstone ? null : data(draft.value),
    headers: headersOf(draft).map(({ name, value }) => ({ name, value: value && base64Of(value) })),
  }
}

// Binary data is passed as base64.
export function produceCommand(topic: string, draft: Draft): string[] {
  const plain = draft.encoding === 'text'
  const written = (bytes: Uint8Array) => (plain ? new TextDecoder().decode(bytes) : base64Of(bytes))
  const words: string[] = []
  if (draft.key) words.push('--key', written(encoded(draft, draft.key)))
  words.push(...(draft.tombstone ? ['--tombstone'] : ['--value', written(encoded(draft, draft.value))]))
  for (const { name, value } of headersOf(draft)) words.push('--header', value ? `${name}=${written(value)}` : name)
  if (draft.partition) words.push('--partition', draft.partition)
  if (!plain) words.push('--base64')
  const splitAtColon = headersOf(draft).some(({ name, value }) => !value && name.includes(':')) // by produce, but not by send
  return ['topic', splitAtColon ? 'send' : 'produce', ...named(topic, ...words)]
}

// Copies a record without its event id, because a topic with deduplication would discard the copy.
export function draftOf({ key, value, headers }: KafkaRecord): Draft {
  const kept = headers.filter((header) => header.name !== 'event-id')
  // The form would change line breaks: a key or a header has one line, and a text area removes carriage returns.
  const fits = (bytes: Bytes | null, breaks: RegExp) => bytes === null || (bytes.text !== undefined && !breaks.test(bytes.text))
  const isText = fits(value, /\r/) && [key, ...kept.map((header) => header.value)].every((bytes) => fits(bytes, /[\r\n]/))
  const text = (bytes: Bytes | null) => (bytes === null ? '' : isText ? (bytes.text ?? '') : base64Of(bytesOf(bytes)))
  return {
    ...EMPTY_DRAFT,
    encoding: isText ? 'text' : 'base64',
    key: text(key),
    value: text(value),
    tombstone: value === null,
    headers: kept.map((header) => (header.value ? `${header.name}=${text(header.value)}` : header.name)).join('\n'),
  }
}
