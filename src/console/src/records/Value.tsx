// Displays keys, values and headers.
import { Binary } from 'lucide-react'
import { useMemo, useRef, useState } from 'react'

import { dump } from '../bytes/raw'
import { UNKNOWN_KIND } from '../bytes/shape'
import { bytes as size } from '../lib/format'
import { Button } from '../ui/Button'
import { CopyButton } from '../ui/Command'
import { Badge, Notice } from '../ui/Status'
import type { Bytes } from './api'
import { condition, highlight, tokenize, type Token } from './json'
import { bytesOf, isTruncated, visible } from './record'
import { useDecoded } from './useDecoded'

const LINE_CHARACTERS = 240 // more than a table cell can show
const COLORED_TOKENS = 20_000 // an element for each further token would make the page slow

type OnFilter = (condition: string) => void

function Json({ tokens, onFilter }: { tokens: Token[]; onFilter?: OnFilter | undefined }) {
  const colored = tokens.slice(0, COLORED_TOKENS).map((token, index) => {
    const text = visible(token.text)
    if (!token.type) return text
    const className = `json-${token.type}`
    return onFilter && token.path ? (
      <button key={index} type="button" className={className} title={`Filter by ${condition(token)}`} onClick={() => onFilter(condition(token))}>
        {text}
      </button>
    ) : (
      <span key={index} className={className}>
        {text}
      </span>
    )
  })
  return [...colored, visible(tokens.slice(COLORED_TOKENS).map(({ text }) => text).join(''))]
}

// Shows the start of the data on one line. Null looks different from the text "null".
export function InlineValue({ bytes, absent = 'no value', limit = LINE_CHARACTERS }: { bytes: Bytes | null; absent?: string; limit?: number }) {
  const { kind, text, note, json } = useDecoded(bytes)
  if (bytes === null) return <em className="muted">{absent}</em>
  const start = text.slice(0, limit)
  return (
    <>
      {kind && kind !== UNKNOWN_KIND && <Badge>{note ? `${kind}, partial` : kind}</Badge>}
      {json ? <Json tokens={highlight(start)} /> : visible(start)}
    </>
  )
}

// Shows a record's value, decoded or as a hex dump. A click on a JSON value calls `onFilter`.
export function ValueViewer({ bytes, onFilter }: { bytes: Bytes; onFilter: OnFilter }) {
  const { kind, text, note, json } = useDecoded(bytes)
  const [hex, setHex] = useState(false)
  const content = useRef<HTMLPreElement>(null)
  const tokens = useMemo(() => json && tokenize(text), [json, text])
  return (
    <div className="value-viewer panel">
      <div className="toolbar row">
        <strong>Value</strong>
        <small className="grow">
          {kind || (json ? 'JSON' : 'text')}, {size(bytes.size)}
          {isTruncated(bytes) && ' (truncated)'}
        </small>
        {kind !== UNKNOWN_KIND && bytes.size > 0 && (
          <Button variant="ghost" icon={Binary} aria-pressed={hex} onClick={() => setHex(!hex)}>
            Hex dump
          </Button>
        )}
        <CopyButton label="Copy" source={content} />
      </div>
      {note && !hex && <Notice>{note}</Notice>}
      <pre ref={content} className="padded" tabIndex={0} role="group" aria-label="Value">
        {hex || kind === UNKNOWN_KIND ? dump(bytesOf(bytes)) : tokens ? <Json tokens={tokens} onFilter={onFilter} /> : visible(text)}
      </pre>
    </div>
  )
}
