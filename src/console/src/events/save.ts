// The events that are shown, as files.
import type { Bytes, EventRecord } from '../api'

function save(name: string, type: string, text: string) {
  const address = URL.createObjectURL(new Blob([text], { type }))
  const anchor = document.createElement('a')
  anchor.href = address
  anchor.download = name
  anchor.click()
  URL.revokeObjectURL(address)
}

// One object a line. JSON may have these two as they are, but some programs take them for line ends.
export function saveJson(topic: string, records: EventRecord[]) {
  const lines = records.map((record) => JSON.stringify({ topic, ...record }) + '\n')
  const text = lines.join('').replaceAll('\u2028', '\\u2028').replaceAll('\u2029', '\\u2029')
  save(`${topic}.ndjson`, 'application/x-ndjson', text)
}

// A spreadsheet takes text that begins like this for a formula, and would run it.
function cell(text: string): string {
  const formula = /^[=+\-@\t\r]/.test(text) && !/^[+-]?\d+([.,]\d+)?$/.test(text)
  return `"${formula ? "'" : ''}${text.replaceAll('"', '""')}"`
}

function shown(bytes: Bytes): string {
  return bytes.text ?? `base64 ${bytes.base64}`
}

// Nothing at all, as databases read it, is no text: neither an empty one nor "null".
function bytesCell(bytes: Bytes | null): string {
  return bytes === null ? '' : cell(shown(bytes))
}

// A producer may have given none.
function time(ms: number): string {
  if (ms < 0) return ''
  const date = new Date(ms)
  return Number.isNaN(date.getTime()) ? String(ms) : date.toISOString()
}

// It has a column `transaction` when some of the events do not count.
export function saveCsv(topic: string, records: EventRecord[]) {
  const marks = records.some((record) => record.transaction !== undefined)
  const rows = records.map((record) => {
    const headers = record.headers.map(({ name, value }) => (value === null ? name : `${name}: ${shown(value)}`)).join('\n')
    const place = [String(record.partition), String(record.offset), time(record.timestamp)].map(cell)
    return [...place, bytesCell(record.key), bytesCell(record.value), cell(headers), ...(marks ? [record.transaction ?? ''] : [])]
  })
  const lines = [['partition', 'offset', 'time', 'key', 'value', 'headers', ...(marks ? ['transaction'] : [])], ...rows].map((row) => row.join(',') + '\r\n')
  save(`${topic}.csv`, 'text/csv', '\ufeff' + lines.join('')) // with the mark that Excel knows UTF-8 by
}
