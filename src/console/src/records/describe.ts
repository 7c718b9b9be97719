// Describes a record list as a status line and as an esctl command.
import { count, duration, percent, plural, time } from '../lib/format'
import { parseDuration, positionArgument } from '../lib/parse'
import { named } from '../lib/shell'
import { isSearch, PAGE, type ListState, type Selection } from './list'

function scope({ from, partition }: Selection): string {
  const where = partition ? ` in partition ${partition}` : ''
  if (from === '' || from === 'start' || from === 'earliest') return `all records${where}`
  const age = parseDuration(from)
  if (age !== undefined) return `the records${where} of the last ${duration(age)}`
  if (from.startsWith('ms:')) return `the records${where} since ${time(Number(from.slice(3)))}`
  return `the records${where} from ${/^\d+$/.test(from) ? `offset ${count(Number(from))}` : 'the end'}`
}

function progressText({ progress, records, searched }: ListState): string {
  if (!progress) return 'Searching...'
  const reached = progress.reached === null ? '' : `, at ${time(progress.reached)}`
  const left = progress.left_ms === null ? '' : `, ${duration(progress.left_ms)} left`
  return `Searched ${plural(searched, 'record')}${reached}: ${count(records.length)} found. ${percent(Math.floor(100 * progress.share))}${left}.`
}

export function statusText(selection: Selection, state: ListState): string {
  const { records, busy, more, searched } = state
  const live = selection.from === ''
  if (!isSearch(selection)) {
    if (records.length > 0) return live ? 'Newest first, live' : 'Oldest first. New records are appended.'
    return busy && live ? 'Loading the newest records...' : 'Waiting for records.'
  }
  if (busy) return progressText(state)
  if (live) return `Searched ${more ? `the last ${plural(searched, 'record')}` : scope(selection)}. New matches appear here.`
  if (more) return `Searched ${scope(selection)}. Showing the first ${count(records.length)} matches.`
  return `Searched ${scope(selection)}: ${records.length === 0 ? 'no matches' : `${plural(records.length, 'record')} found`}.`
}

// The command follows a live list, prints a linked record, or prints all records from the start position.
// A count would select other records than the page, because esctl does not merge partitions by timestamp.
export function consumeCommand({ topic, partition }: Pick<Selection, 'topic' | 'partition'>, from: string, single: boolean, uncommitted = false): string[] {
  const range = from === '' ? ['--from', `last:${PAGE}`, '--follow'] : ['--from', positionArgument(from), ...(single ? ['--count', '1'] : [])]
  const isolation = uncommitted ? ['--isolation-level', 'read_uncommitted'] : []
  return ['topic', 'consume', ...named(topic, ...(partition ? ['--partition', partition] : []), ...range, ...isolation)]
}
