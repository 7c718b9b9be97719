// The node's report about data that a search could not evaluate.
import { plural } from '../lib/format'
import type { SearchReport } from './api'

// Combines the reports of a continued search. A field is missing only if both parts lack it.
export function mergeReports(first: SearchReport | null, second: SearchReport): SearchReport {
  if (!first) return second
  const sum = (key: 'partly_decoded' | 'undecoded') => (first[key] ?? 0) + (second[key] ?? 0)
  const common = (key: 'missing_fields' | 'hints') => (first[key] ?? []).filter((each) => second[key]?.includes(each))
  const error = first.filter_error && second.filter_error ? { filter_error: first.filter_error } : {}
  return { ...error, missing_fields: common('missing_fields'), hints: common('hints'), partly_decoded: sum('partly_decoded'), undecoded: sum('undecoded') }
}

// Omits the sentences that the error already contains.
export function reportText({ missing_fields: missing = [], partly_decoded: partly, undecoded, hints = [], filter_error: error = '' }: SearchReport): string {
  const sentences = missing.map((field) => `No scanned record has the field ${field}.`)
  if (partly) sentences.push(`${plural(partly, 'record')} could be searched only in part.`)
  if (undecoded) sentences.push(`${plural(undecoded, 'record')} could not be decoded.`)
  return [...sentences, ...hints].filter((sentence) => !error.includes(sentence)).join(' ')
}
