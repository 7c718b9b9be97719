import { useEffect, useMemo, useState } from 'react'

import { isGzip, known, unpacked, type Known } from '../bytes/known'
import { hex, textOf } from '../bytes/value'
import type { Bytes } from './api'
import { isJson } from './json'
import { bytesOf, isTruncated } from './record'

export const BINARY = 'bytes' // the kind of data in an unknown format
const HEX_BYTES = 64

function decode(raw: Uint8Array): Known {
  const text = textOf(raw)
  if (text !== undefined) return { kind: '', text }
  return known(raw) ?? { kind: BINARY, text: `0x${hex(raw.subarray(0, HEX_BYTES))}${raw.length > HEX_BYTES ? '...' : ''}` }
}

// Decodes a key, value or header for display. Plain text has an empty kind. Gzip data is decompressed asynchronously.
export function useDecoded(bytes: Bytes | null): Known & { json: boolean } {
  const raw = useMemo(() => (bytes && bytes.text === undefined ? bytesOf(bytes) : undefined), [bytes])
  const [inflated, setInflated] = useState<Uint8Array>()
  useEffect(() => {
    if (!raw || !isGzip(raw)) return
    let cancelled = false
    void unpacked(raw).then((result) => cancelled || setInflated(result))
    return () => {
      cancelled = true
    }
  }, [raw])
  return useMemo(() => {
    const gzip = raw && isGzip(raw)
    const content = gzip ? inflated : raw
    const decoded = content ? decode(content) : { kind: '', text: bytes?.text ?? '' }
    return { ...decoded, kind: [gzip && 'gzip', decoded.kind].filter(Boolean).join(', '), json: isJson(decoded.text, isTruncated(bytes)) }
  }, [bytes, raw, inflated])
}
