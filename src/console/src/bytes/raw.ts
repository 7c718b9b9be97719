// Displays bytes without decoding them.
const NOT_TEXT = /(?![\t\n\r])\p{Cc}/u

// Returns undefined unless the bytes are printable UTF-8.
export function textOf(bytes: Uint8Array, cut = false): string | undefined {
  try {
    const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes, { stream: cut })
    return NOT_TEXT.test(text) ? undefined : text
  } catch {
    return undefined
  }
}

// Returns a hex dump with sixteen bytes per line.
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
