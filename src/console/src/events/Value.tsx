// A key, a value or a header, whatever bytes it has.
import { useEffect, useMemo, useState, type ReactNode } from 'react'

import type { Bytes } from '../api'
import { dump, isGzip, known, unpacked, type Known } from '../bytes/known'
import { hex, textOf } from '../bytes/value'
import { bytes as size } from '../text'
import { condition, isJson, pieces, type Piece } from './json'
import { bytesOf, isCut, visible } from './record'

const LINE = 400 // characters; more than a line has room for would only be laid out
const HEX_MAX = 64 // bytes

const PLAIN = 'bytes'
const NO_BYTES: Bytes = { text: '', size: 0 }

function shapeOf(raw: Uint8Array): Known {
  const text = textOf(raw)
  return text === undefined ? (known(raw) ?? { kind: PLAIN, text: `0x${hex(raw.subarray(0, HEX_MAX))}${raw.length > HEX_MAX ? '...' : ''}` }) : { kind: '', text }
}

// Text has no kind of its own. What gzip has packed is there a moment later.
export function useShape(bytes: Bytes): Known {
  const { text, base64 } = bytes
  const raw = useMemo(() => (text === undefined ? bytesOf({ base64: base64 ?? '', size: 0 }) : undefined), [text, base64])
  const [inner, setInner] = useState<Uint8Array>()
  useEffect(() => {
    if (!raw || !isGzip(raw)) return
    let ended = false
    void unpacked(raw).then((found) => ended || setInner(found))
    return () => {
      ended = true
    }
  }, [raw])
  return useMemo(() => {
    if (!raw) return { kind: '', text: text ?? '' }
    if (!isGzip(raw)) return shapeOf(raw)
    const shape = inner ? shapeOf(inner) : { kind: '', text: '' }
    return { kind: ['gzip', shape.kind].filter(Boolean).join(', '), text: shape.text }
  }, [raw, inner, text])
}

function Line({ bytes, most }: { bytes: Bytes; most: number }) {
  const { kind, text } = useShape(bytes)
  return (
    <>
      {kind && kind !== PLAIN && <small className="kind">{kind}</small>}
      {visible(text.slice(0, most))}
    </>
  )
}

// Its beginning. Nothing at all looks different from the text "null".
export function Short({ bytes, most = LINE }: { bytes: Bytes | null; most?: number }) {
  return bytes === null ? <em className="quiet">no value</em> : <Line bytes={bytes} most={most} />
}

// The fields that a value has, when it is JSON or something like it.
export function useMembers(bytes: Bytes | null): Piece[] {
  const { text } = useShape(bytes ?? NO_BYTES)
  const cut = isCut(bytes)
  return useMemo(() => (isJson(text, cut) ? pieces(text) : []), [text, cut])
}

// Values that one clicks to find the events that have them, too.
function Members({ all, filter }: { all: Piece[]; filter: ((condition: string) => void) | undefined }): ReactNode {
  return all.map((piece, index) =>
    filter && piece.path ? (
      <button key={index} type="button" className="member" title={`Filter by ${condition(piece)}`} onClick={() => filter(condition(piece))}>
        {visible(piece.text)}
      </button>
    ) : (
      visible(piece.text)
    ),
  )
}

// All of it: as it is meant, or byte by byte. `filter` is there where a node can look into the value.
export function Full({ name, bytes, filter }: { name: string; bytes: Bytes; filter?: (condition: string) => void }) {
  const { kind, text } = useShape(bytes)
  const [plain, setPlain] = useState(false)
  const cut = isCut(bytes)
  const json = useMemo(() => (isJson(text, cut) ? pieces(text) : undefined), [text, cut])
  const dumped = plain || kind === PLAIN
  return (
    <>
      <pre tabIndex={0} aria-label={name}>
        {dumped ? dump(bytesOf(bytes)) : json ? <Members all={json} filter={kind === '' ? filter : undefined} /> : visible(text)}
      </pre>
      <p className="quiet">
        {name}: {kind || (json ? 'JSON' : 'text')}, {size(bytes.size)}
        {cut && ' (truncated)'}
        {kind !== PLAIN && bytes.size > 0 && (
          <button type="button" className="plain" aria-pressed={plain} onClick={() => setPlain(!plain)}>
            Hex dump
          </button>
        )}
      </p>
    </>
  )
}
