import { ChevronDown, ChevronRight } from 'lucide-react'
import { memo } from 'react'

import { DEFINITIONS } from '../lib/definitions'
import { bytes, count, MISSING, preciseTime } from '../lib/format'
import { Badge } from '../ui/Status'
import type { KafkaRecord } from './api'
import { recordId } from './cursor'
import { field, tokenize } from './json'
import { isUndecided } from './outcome'
import { RecordDetail, type RecordDetailProps } from './RecordDetail'
import { useDecoded } from './useDecoded'
import { InlineValue } from './Value'

const FIXED_COLUMNS = 6

export function RecordHeader({ fields }: { fields: string[] }) {
  return (
    <thead>
      <tr>
        <th className="timestamp">Timestamp</th>
        <th className="partition numeric">Partition</th>
        <th className="offset numeric">Offset</th>
        <th className="key">Key</th>
        {(fields.length > 0 ? fields : ['Value']).map((name) => (
          <th key={name} className="content truncate">
            {name}
          </th>
        ))}
        <th className="extra numeric">Headers</th>
        <th className="extra numeric">Size</th>
      </tr>
    </thead>
  )
}

function Outcome({ record }: { record: KafkaRecord }) {
  if (record.transaction === 'aborted') return <Badge tone="bad">aborted</Badge>
  return isUndecided(record) && <Badge tone="warn" tooltip={DEFINITIONS.undecided}>undecided</Badge>
}

function FieldCells({ record, fields }: { record: KafkaRecord; fields: string[] }) {
  const { text, json } = useDecoded(record.value)
  const tokens = json ? tokenize(text) : []
  return fields.map((path, index) => (
    <td key={path} className="content mono truncate" data-field={path}>
      {index === 0 && <Outcome record={record} />}
      {field(tokens, path)}
    </td>
  ))
}

interface RecordRowProps extends RecordDetailProps {
  fields: string[] // JSON fields that replace the value column
  expanded: boolean
  onToggle: (id: string) => void
}

export const RecordRow = memo(function RecordRow({ fields, expanded, onToggle, ...detail }: RecordRowProps) {
  const { record } = detail
  return (
    <tbody className={record.transaction === 'aborted' ? 'record aborted' : 'record'}>
      <tr onClick={() => onToggle(recordId(record))}>
        <td className="timestamp">
          <button type="button" aria-expanded={expanded}>
            {expanded ? <ChevronDown /> : <ChevronRight />}
            <time>{preciseTime(record.timestamp)}</time>
          </button>
        </td>
        <td className="partition numeric">{record.partition}</td>
        <td className="offset numeric">{count(record.offset)}</td>
        <td className="key mono">
          <div className="truncate">
            <InlineValue bytes={record.key} absent={MISSING} />
          </div>
        </td>
        {fields.length > 0 ? (
          <FieldCells record={record} fields={fields} />
        ) : (
          <td className="content value mono truncate">
            <Outcome record={record} />
            <InlineValue bytes={record.value} />
          </td>
        )}
        <td className="extra numeric">{count(record.headers.length || null)}</td>
        <td className="extra numeric">{bytes(record.size)}</td>
      </tr>
      {expanded && (
        <tr className="expansion">
          <td colSpan={FIXED_COLUMNS + Math.max(1, fields.length)}>
            <RecordDetail {...detail} />
          </td>
        </tr>
      )}
    </tbody>
  )
})
