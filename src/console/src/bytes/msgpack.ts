// MessagePack: https://github.com/msgpack/msgpack/blob/master/spec.md
import { Cursor } from './cursor'
import { DEPTH_MAX, Pairs, textOf, type Value } from './value'

function text(bytes: Uint8Array): string {
  const found = textOf(bytes)
  if (found === undefined) throw new RangeError('invalid text')
  return found
}

function list(cursor: Cursor, length: number, depth: number): Value[] {
  return Array.from({ length }, () => next(cursor, depth + 1))
}

function map(cursor: Cursor, length: number, depth: number): Pairs {
  return new Pairs(Array.from({ length }, () => [next(cursor, depth + 1), next(cursor, depth + 1)]))
}

// Type -1 is a time: seconds, or nanoseconds and seconds.
function extension(cursor: Cursor, size: number): Value {
  const type = Number(cursor.signed(1))
  const bytes = cursor.take(size)
  const inner = new Cursor(bytes)
  if (type !== -1) return new Pairs([[`type ${type}`, bytes]])
  if (size === 4) return new Date(Number(inner.unsigned(4)) * 1000).toISOString()
  if (size === 8) return new Date(Number(BigInt(inner.unsigned(8)) & 0x3ffffffffn) * 1000).toISOString()
  inner.take(4)
  return new Date(Number(inner.signed(8)) * 1000).toISOString()
}

function next(cursor: Cursor, depth: number): Value {
  if (depth > DEPTH_MAX) throw new RangeError('too deep')
  const type = cursor.byte()
  if (type < 0x80) return type
  if (type >= 0xe0) return type - 0x100
  if (type < 0x90) return map(cursor, type & 0x0f, depth)
  if (type < 0xa0) return list(cursor, type & 0x0f, depth)
  if (type < 0xc0) return text(cursor.take(type & 0x1f))
  const sizes = [1, 2, 4, 8] as const
  const sized = (first: number) => sizes[type - first] ?? 1
  if (type === 0xc0) return null
  if (type === 0xc2 || type === 0xc3) return type === 0xc3
  if (type >= 0xc4 && type <= 0xc6) return cursor.take(cursor.length(sized(0xc4)))
  if (type >= 0xc7 && type <= 0xc9) return extension(cursor, cursor.length(sized(0xc7)))
  if (type === 0xca || type === 0xcb) return cursor.float(type === 0xca ? 4 : 8)
  if (type >= 0xcc && type <= 0xcf) return cursor.unsigned(sized(0xcc))
  if (type >= 0xd0 && type <= 0xd3) return cursor.signed(sized(0xd0))
  if (type >= 0xd4 && type <= 0xd8) return extension(cursor, 1 << (type - 0xd4))
  if (type >= 0xd9 && type <= 0xdb) return text(cursor.take(cursor.length(sized(0xd9))))
  if (type === 0xdc || type === 0xdd) return list(cursor, cursor.length(type === 0xdc ? 2 : 4), depth)
  if (type === 0xde || type === 0xdf) return map(cursor, cursor.length(type === 0xde ? 2 : 4), depth)
  throw new RangeError('no such type')
}

// Throws RangeError when the bytes are something else.
export function messagePack(bytes: Uint8Array): Value {
  const cursor = new Cursor(bytes)
  const value = next(cursor, 0)
  if (!cursor.done) throw new RangeError('trailing bytes')
  return value
}
