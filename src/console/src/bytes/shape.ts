// The displayed form of a key, a value or a header. The node decodes binary formats, and searches the same text.

export interface Decoded {
  format: string
  text: string
  compression?: string
  schema_id?: number
  partial?: string
  truncated?: boolean
}

export interface Payload {
  text?: string
  base64?: string
  size: number
  decoded?: Decoded
}

export interface Shape {
  kind: string // the format's label; empty for plain text
  text: string
  note: string // explains why the text represents only part of the data; empty if it represents all
}

export const UNKNOWN_KIND = 'bytes'
const HEX_BYTES_MAX = 64

const LABELS: Record<string, string> = {
  text: '',
  utf16: 'UTF-16',
  json: 'JSON',
  avro: 'Avro',
  protobuf: 'Protobuf',
  msgpack: 'MessagePack',
  cbor: 'CBOR',
  number32: '32-bit number',
  number64: '64-bit number',
  binary: UNKNOWN_KIND,
}

const NOTES: Record<string, string> = {
  strings_only: 'Only strings are shown and searched. Field names, numbers and other values need the Avro schema. The console cannot load schemas yet.',
  field_numbers: 'Fields are shown by number, and their types are inferred. Names and default values need the Protobuf schema.',
  too_large: 'Only the start is shown and searched, because the data exceeds the decompression limit.',
  damaged: 'Only the start is shown and searched, because the compressed data is damaged.',
}

function hexOf({ base64 = '', size }: Payload): string {
  const bytes = atob(base64).slice(0, HEX_BYTES_MAX)
  const digits = Array.from(bytes, (byte) => byte.charCodeAt(0).toString(16).padStart(2, '0')).join('')
  return `0x${digits}${bytes.length < size ? '...' : ''}`
}

export function shapeOf(payload: Payload): Shape {
  if (!payload.decoded) return { kind: payload.text === undefined ? UNKNOWN_KIND : '', text: payload.text ?? hexOf(payload), note: '' }
  const { format, text, compression, schema_id, partial } = payload.decoded
  const label = (LABELS[format] ?? format) + (schema_id === undefined ? '' : ` with schema ${schema_id}`)
  const note = partial === undefined ? '' : (NOTES[partial] ?? 'Only part of the data is shown and searched.')
  return { kind: [compression, label].filter(Boolean).join(', '), text, note }
}
