// Reads bytes one after the other. Whoever wants more than there are gets a RangeError: then they are something else.
export class Cursor {
  at = 0

  constructor(private readonly bytes: Uint8Array) {}

  get done(): boolean {
    return this.at === this.bytes.length
  }

  take(size: number): Uint8Array {
    if (size > this.bytes.length - this.at) throw new RangeError('unexpected end of data')
    this.at += size
    return this.bytes.subarray(this.at - size, this.at)
  }

  private view(size: number): DataView {
    const taken = this.take(size)
    return new DataView(taken.buffer, taken.byteOffset, size)
  }

  byte(): number {
    return this.view(1).getUint8(0)
  }

  // The highest byte first, as all but Protobuf have it.
  unsigned(size: 1 | 2 | 4 | 8): number | bigint {
    const view = this.view(size)
    if (size === 8) return fitting(view.getBigUint64(0))
    return size === 4 ? view.getUint32(0) : size === 2 ? view.getUint16(0) : view.getUint8(0)
  }

  signed(size: 1 | 2 | 4 | 8): number | bigint {
    const view = this.view(size)
    if (size === 8) return fitting(view.getBigInt64(0))
    return size === 4 ? view.getInt32(0) : size === 2 ? view.getInt16(0) : view.getInt8(0)
  }

  // So many items follow; each has a byte at least, so that a wrong number costs nothing.
  length(size: 1 | 2 | 4 | 8): number {
    const length = Number(this.unsigned(size))
    if (length > this.bytes.length - this.at) throw new RangeError('unexpected end of data')
    return length
  }

  float(size: 4 | 8, littleEndian = false): number {
    const view = this.view(size)
    return size === 4 ? view.getFloat32(0, littleEndian) : view.getFloat64(0, littleEndian)
  }

  // Seven bits in each byte, the lowest first: Protobuf's varint.
  varint(): bigint {
    let value = 0n
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = this.byte()
      value |= BigInt(byte & 0x7f) << shift
      if (byte < 0x80) return BigInt.asUintN(64, value)
    }
    throw new RangeError('a number is longer than 64 bits')
  }
}

// Numbers that a double holds exactly are one; others keep every digit.
export function fitting(value: bigint): number | bigint {
  const number = Number(value)
  return Number.isSafeInteger(number) ? number : value
}
