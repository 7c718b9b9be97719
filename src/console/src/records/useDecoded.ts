import { useMemo } from 'react'

import { shapeOf, type Shape } from '../bytes/shape'
import type { Bytes } from './api'
import { isJson } from './json'
import { isTruncated } from './record'

// Returns the displayed form of a key, value or header.
export function useDecoded(bytes: Bytes | null): Shape & { json: boolean } {
  return useMemo(() => {
    const shape = shapeOf(bytes ?? { text: '', size: 0 })
    const incomplete = isTruncated(bytes) || ['too_large', 'damaged'].includes(bytes?.decoded?.partial ?? '')
    return { ...shape, json: isJson(shape.text, incomplete) }
  }, [bytes])
}
