// What a list of events shows, and what came of a search, in a sentence.
import { compact, duration, moment, several, word } from '../text'
import { lengthOf } from '../typed'
import { searches, type Shown, type Wish } from './listing'

function areaOf({ from, partition }: Wish): string {
  const where = partition ? ` in partition ${partition}` : ''
  if (from === '' || from === 'start') return `all records${where}`
  const length = lengthOf(from)
  if (length !== undefined) return `the records${where} of the last ${duration(length)}`
  return from.startsWith('ms:') ? `the records${where} since ${moment(Number(from.slice(3)))}` : `the records${where} from offset ${from}`
}

function searching({ progress, records, searched }: Shown): string {
  if (!progress) return 'Searching...'
  const reached = progress.reached === null ? '' : `, at ${moment(progress.reached)}`
  const left = progress.left_ms === null ? '' : `, ${duration(progress.left_ms)} left`
  return `Searched ${compact(searched)} records${reached}: ${records.length} found. ${Math.floor(100 * progress.share)} %${left}.`
}

export function told(wish: Wish, shown: Shown): string {
  const { records, busy, more, searched } = shown
  const newest = wish.from === ''
  if (!searches(wish)) {
    if (records.length > 0) return newest ? 'Newest first, live' : 'Oldest first. New records are appended.'
    return busy && newest ? 'Loading the newest records...' : 'Waiting for records.'
  }
  if (busy) return searching(shown)
  if (newest) return `Searched ${more ? `the last ${several(searched, 'record')}` : areaOf(wish)}. New matches appear here.`
  if (more) return `Searched ${areaOf(wish)}. Showing the first ${records.length} matches.`
  return `Searched ${areaOf(wish)}: ${records.length === 0 ? 'no matches' : `${several(records.length, 'record')} found`}.`
}

export function reading({ waiting }: Shown): string {
  return `Live updates are paused while you read.${waiting > 0 ? ' New records are available.' : ''}`
}

export function passed({ passed: events }: Shown): string {
  return events === 0 ? '' : `Skipped ${several(events, 'record')} because too many arrived at once.`
}

// kcat's words for the same place.
export function readingLine(kafka: string, { topic, from, partition }: Wish): string {
  const length = lengthOf(from)
  const begin = length === undefined ? from.replace('ms:', 's@') : `s@${Math.floor((Date.now() - length) / 60_000) * 60_000}`
  const place = from === '' ? '-20' : /^(start|earliest)$/.test(from) ? 'beginning' : from === 'latest' ? 'end' : begin
  return ['kcat', '-C', '-b', kafka, '-t', topic, ...(partition ? ['-p', partition] : []), '-o', place].map(word).join(' ')
}
