// CBOR: RFC 8949.
import { Cursor, fitting } from './cursor'
import { DEPTH_MAX, Pairs, textOf, type Value } from './value'

const ENDLESS = 31
const BREAK = Symbol('break')

function half(bits: number): number {
  const sign = bits & 0x8000 ? -1 : 1
  const exponent = (bits >> 10) & 0x1f
  const fraction = bits & 0x3ff
  if (exponent === 0) return sign * fraction * 2 ** -24
  if (exponent === 31) return fraction ? NaN : sign * Infinity
  return sign * (1024 + fraction) * 2 ** (exponent - 25)
}

function argument(cursor: Cursor, info: number): number | bigint {
  if (info < 24) return info
  const size = ([1, 2, 4, 8] as const)[info - 24]
  if (size === undefined) throw new RangeError('invalid length')
  return cursor.unsigned(size)
}

function simple(cursor: Cursor, info: number): Value | typeof BREAK {
  if (info === 20 || info === 21) return info === 21
  if (info === 22 || info === 23) return null
  if (info === 25) return half(Number(cursor.unsigned(2)))
  if (info === 26) return cursor.float(4)
  if (info === 27) return cursor.float(8)
  if (info === ENDLESS) return BREAK
  throw new RangeError('invalid value')
}

// Until its end, where the length was not known to the writer.
function many(cursor: Cursor, info: number, each: () => Value | typeof BREAK): Value[] {
  const all: Value[] = []
  const length = info === ENDLESS ? Infinity : Number(argument(cursor, info))
  while (all.length < length) {
    const value = each()
    if (value === BREAK && length === Infinity) break
    if (value === BREAK) throw new RangeError('unexpected break code')
    all.push(value)
  }
  return all
}

function joined(parts: Uint8Array[]): Uint8Array {
  const all = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0))
  parts.reduce((at, part) => (all.set(part, at), at + part.length), 0)
  return all
}

function stringOf(cursor: Cursor, info: number, depth: number): Uint8Array {
  if (info !== ENDLESS) return cursor.take(Number(argument(cursor, info)))
  const parts = many(cursor, info, () => next(cursor, depth + 1))
  return joined(parts.map((part) => (typeof part === 'string' ? new TextEncoder().encode(part) : part instanceof Uint8Array ? part : new Uint8Array())))
}

function bigNumber(tag: number, bytes: Uint8Array): Value {
  const value = bytes.reduce((sum, byte) => (sum << 8n) | BigInt(byte), 0n)
  return fitting(tag === 2 ? value : -1n - value)
}

// Most tags only say what a value is meant for.
function tagged(tag: number, value: Value): Value {
  if ((tag === 2 || tag === 3) && value instanceof Uint8Array) return bigNumber(tag, value)
  if (tag === 1 && typeof value === 'number' && Math.abs(value) < 8.64e12) return new Date(value * 1000).toISOString()
  return value
}

function next(cursor: Cursor, depth: number): Value | typeof BREAK {
  if (depth > DEPTH_MAX) throw new RangeError('too deep')
  const first = cursor.byte()
  const info = first & 0x1f
  const one = (): Value => {
    const value = next(cursor, depth + 1)
    if (value === BREAK) throw new RangeError('unexpected break code')
    return value
  }
  switch (first >> 5) {
    case 0:
      return argument(cursor, info)
    case 1:
      return fitting(-1n - BigInt(argument(cursor, info)))
    case 2:
      return stringOf(cursor, info, depth)
    case 3: {
      const text = textOf(stringOf(cursor, info, depth))
      if (text === undefined) throw new RangeError('invalid text')
      return text
    }
    case 4:
      return many(cursor, info, () => next(cursor, depth + 1))
    case 5: {
      const pairs: [Value, Value][] = []
      many(cursor, info, () => {
        const key = next(cursor, depth + 1)
        if (key !== BREAK) pairs.push([key, one()])
        return key === BREAK ? BREAK : null
      })
      return new Pairs(pairs)
    }
    case 6:
      return tagged(Number(argument(cursor, info)), one())
    default:
      return simple(cursor, info)
  }
}

// Throws RangeError when the bytes are something else.
export function cbor(bytes: Uint8Array): Value {
  const cursor = new Cursor(bytes)
  const value = next(cursor, 0)
  if (value === BREAK || !cursor.done) throw new RangeError('trailing bytes')
  return value
}
