// What bytes are, found out from the bytes alone. It is a guess: a page has the plain bytes beside it.
import { cbor } from './cbor'
import { Cursor } from './cursor'
import { messagePack } from './msgpack'
import { protobuf } from './protobuf'
import { Pairs, textOf, written, type Value } from './value'

export interface Known {
  kind: string // in words: "MessagePack"
  text: string
}

const SCHEMA_HEAD = 5 // a zero, and the number of a schema in a registry

// At the top stands an object or a list: a single number could be anything.
function isStructure(value: Value): boolean {
  if (Array.isArray(value)) return value.length > 0
  return value instanceof Pairs && value.all.length > 0 && value.all.every(([key]) => typeof key === 'string' || typeof key === 'number')
}

function read(kind: string, bytes: Uint8Array, decode: (bytes: Uint8Array) => Value): Known | undefined {
  try {
    const value = decode(bytes)
    return isStructure(value) ? { kind, text: written(value) } : undefined
  } catch {
    return undefined
  }
}

// As Kafka's own serializers write int, long and double.
function numberOf(bytes: Uint8Array): Known | undefined {
  const size = bytes.length
  if (size !== 4 && size !== 8) return undefined
  const whole = new Cursor(bytes).signed(size)
  const float = size === 8 && typeof whole === 'bigint' ? new Cursor(bytes).float(8) : 0
  const moderate = Math.abs(float) > 1e-9 && Math.abs(float) < 1e15
  return { kind: `${size * 8}-bit number`, text: String(moderate ? float : whole) }
}

// Serializers of a schema registry say which schema it is; without it Avro has no names and no types. JSON and a single text can be read.
function withSchema(bytes: Uint8Array): Known | undefined {
  if (bytes[0] !== 0 || bytes.length < SCHEMA_HEAD) return undefined
  const id = Number(new Cursor(bytes.subarray(1)).unsigned(4))
  if (id === 0 || id > 10_000_000) return undefined
  const rest = bytes.subarray(SCHEMA_HEAD)
  const text = textOf(rest)
  if (text !== undefined && /^\s*[[{"]/.test(text)) return { kind: `JSON with schema ${id}`, text }
  const length = rest[0] ?? 1
  const single = length % 2 === 0 && length / 2 === rest.length - 1 ? textOf(rest.subarray(1)) : undefined
  if (single !== undefined) return { kind: `Avro with schema ${id}`, text: single }
  if (bytes.length === 8) return undefined // a number of 8 bytes, more likely
  return { kind: `Avro with schema ${id}`, text: legible(rest) }
}

// Text within other bytes, so that one sees what it is about.
export function legible(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => (byte > 0x20 && byte < 0x7f ? String.fromCharCode(byte) : ' '))
    .join('')
    .replace(/(?<= |^)\S{1,2}(?= |$)/g, '')
    .replace(/ +/g, ' ')
    .trim()
}

export function isGzip(bytes: Uint8Array): boolean {
  return bytes[0] === 0x1f && bytes[1] === 0x8b && bytes[2] === 8
}

// Nothing when only the bytes themselves can be shown.
export function known(bytes: Uint8Array): Known | undefined {
  if (bytes.length === 0) return undefined
  const first = bytes[0] ?? 0
  return (
    withSchema(bytes) ??
    (first >= 0x80 && first < 0xa0 || first >= 0xdc && first < 0xe0 ? read('MessagePack', bytes, messagePack) : undefined) ??
    (first >= 0x80 && first < 0xe0 ? read('CBOR', bytes, cbor) : undefined) ??
    (first !== 0 && bytes.length > 2 ? read('Protobuf', bytes, protobuf) : undefined) ??
    numberOf(bytes)
  )
}

const UNPACKED_MAX = 1 << 20

// What gzip has packed, or its beginning: of a cut value, or of a very long one.
export async function unpacked(bytes: Uint8Array): Promise<Uint8Array> {
  const stream = new Blob([Uint8Array.from(bytes)]).stream().pipeThrough(new DecompressionStream('gzip'))
  const reader = stream.getReader()
  const parts: Uint8Array[] = []
  let size = 0
  try {
    while (size < UNPACKED_MAX) {
      const { done, value } = await reader.read()
      if (done) break
      parts.push(value)
      size += value.length
    }
  } catch {
    // The end is missing, or damaged: what came before it is right.
  }
  void reader.cancel().catch(() => undefined)
  const all = new Uint8Array(size)
  parts.reduce((at, part) => (all.set(part, at), at + part.length), 0)
  return all
}

// Sixteen bytes a line: where, the bytes, and those that are letters.
export function dump(bytes: Uint8Array): string {
  const lines: string[] = []
  for (let at = 0; at < bytes.length; at += 16) {
    const row = Array.from(bytes.subarray(at, at + 16))
    const digits = row.map((byte, index) => byte.toString(16).padStart(2, '0') + (index === 7 ? ' ' : '')).join(' ')
    const letters = row.map((byte) => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '.')).join('')
    lines.push(`${at.toString(16).padStart(4, '0')}  ${digits.padEnd(49)} ${letters}`)
  }
  return lines.join('\n')
}
