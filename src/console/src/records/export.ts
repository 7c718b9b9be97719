// Downloads records as files.
import type { Bytes, KafkaRecord } from './api'

function save(name: string, type: string, text: string) {
  const address = URL.createObjectURL(new Blob([text], { type }))
  const anchor = document.createElement('a')
  anchor.href = address
  anchor.download = name
  anchor.click()
  URL.revokeObjectURL(address)
}

// Writes one object per line. U+2028 and U+2029 are escaped, because some programs treat them as line ends.
export function saveJson(topic: string, records: KafkaRecord[]) {
  const lines = records.map((record) => JSON.stringify({ topic, ...record }) + '\n')
  const text = lines.join('').replaceAll('\u2028', '\\u2028').replaceAll('\u2029', '\\u2029')
  save(`${topic}.ndjson`, 'application/x-ndjson', text)
}

// Prefixes text that a spreadsheet would run as a formula.
function cell(text: string): string {
  const formula = /^[=+\-@\t\r]/.test(text) && !/^[+-]?\d+([.,]\d+)?$/.test(text)
  return `"${formula ? "'" : ''}${text.replaceAll('"', '""')}"`
}

function asText(bytes: Bytes): string {
  return bytes.text ?? `base64 ${bytes.base64}`
}

// Null is an unquoted empty cell, which databases distinguish from an empty string.
function bytesCell(bytes: Bytes | null): string {
  return bytes === null ? '' : cell(asText(bytes))
}

// A negative timestamp means that the record has none.
function time(ms: number): string {
  if (ms < 0) return ''
  const date = new Date(ms)
  return Number.isNaN(date.getTime()) ? String(ms) : date.toISOString()
}

// Adds the column `transaction` if a record is aborted or undecided.
export function saveCsv(topic: string, records: KafkaRecord[]) {
  const hasOutcomes = records.some((record) => record.transaction !== undefined)
  const rows = records.map((record) => {
    const headers = record.headers.map(({ name, value }) => (value === null ? name : `${name}: ${asText(value)}`)).join('\n')
    const position = [String(record.partition), String(record.offset), time(record.timestamp)].map(cell)
    return [...position, bytesCell(record.key), bytesCell(record.value), cell(headers), ...(hasOutcomes ? [record.transaction ?? ''] : [])]
  })
  const lines = [['partition', 'offset', 'time', 'key', 'value', 'headers', ...(hasOutcomes ? ['transaction'] : [])], ...rows].map((row) => row.join(',') + '\r\n')
  save(`${topic}.csv`, 'text/csv', '\ufeff' + lines.join('')) // Excel needs the byte order mark to detect UTF-8
}
