// Parsers for typed durations, sizes and times. Times are parsed here because the node does not know the browser's time zone.
// The parsers return undefined for invalid input.
function aliases(length: number, ...words: string[]): [string, number][] {
  return words.map((word) => [word, length])
}

const DURATIONS = new Map<string, number>([
  ['ms', 1],
  ...aliases(1000, 's', 'sec', 'second'),
  ...aliases(60_000, 'm', 'min', 'minute'),
  ...aliases(3_600_000, 'h', 'hr', 'hour'),
  ...aliases(86_400_000, 'd', 'day'),
  ...aliases(604_800_000, 'w', 'week'),
])
const SIZES = ['', 'k', 'm', 'g', 't']

// Parses "7d", "1h 30min" or "90 seconds" into milliseconds.
export function parseDuration(text: string): number | undefined {
  const parts = [...text.trim().matchAll(/(\d+(?:\.\d+)?)\s*([a-z]+)\s*/gi)]
  if (parts.length === 0 || parts.map((part) => part[0]).join('') !== text.trim()) return undefined
  let sum = 0
  for (const [, number = '', unit = ''] of parts) {
    const word = unit.toLowerCase()
    const length = DURATIONS.get(word) ?? DURATIONS.get(word.replace(/s$/, ''))
    if (length === undefined) return undefined
    sum += Number(number) * length
  }
  return Math.round(sum)
}

// Parses "64MiB", "10 GB" or "5G" into bytes. As in esctl, 5G means 5 GiB.
export function parseSize(text: string): number | undefined {
  const [, number = '', letter = '', rest = ''] = /^(\d+(?:\.\d+)?)\s*([kmgt]?)(i?b?)$/i.exec(text.trim()) ?? []
  if (number === '') return undefined
  const base = rest.toLowerCase() === 'b' ? 1000 : 1024
  return Math.round(Number(number) * base ** SIZES.indexOf(letter.toLowerCase()))
}

// Converts a duration or size to the number that the setting takes. Other text is returned unchanged.
export function parseSetting(name: string, text: string): string {
  if (/^-?\d*$/.test(text.trim())) return text.trim()
  const number = /\.ms$/.test(name) ? parseDuration(text) : /\.bytes$/.test(name) ? parseSize(text) : undefined
  return number === undefined ? text : String(number)
}

type Clock = [hour: number, minute: number, second: number, ms: number]

function parseClock(text: string): Clock | undefined {
  const [, hour, minute, second = '0', fraction = '0'] = /^(\d{1,2}):(\d{2})(?::(\d{2})(?:\.(\d{1,3}))?)?$/.exec(text) ?? []
  if (hour === undefined || Number(hour) > 23 || Number(minute) > 59 || Number(second) > 59) return undefined
  return [Number(hour), Number(minute), Number(second), Number(fraction.padEnd(3, '0'))]
}

// Parses "14:30", "yesterday 14:30", "2026-03-01" or "2026-03-01 14:30:05.120" into Unix milliseconds. A trailing Z means UTC.
// A time of day that is still in the future refers to yesterday.
export function parseTime(text: string, now = Date.now()): number | undefined {
  const utc = /z$/i.test(text.trim())
  const words = text.trim().replace(/(\d)T(\d)/, '$1 $2').replace(/ *z$/i, '').split(/ +/)
  const [, day = ''] = /^(yesterday|today|\d{4}-\d{2}-\d{2})$/i.exec(words[0] ?? '') ?? []
  const clock = parseClock((day ? words[1] : words[0]) ?? '00:00')
  if (!clock || words.length > (day ? 2 : 1)) return undefined
  const at = (year: number, month: number, date: number) =>
    utc ? Date.UTC(year, month, date, ...clock) : new Date(year, month, date, ...clock).getTime()
  if (day.includes('-')) {
    const [year = 0, month = 1, date = 1] = day.split('-').map(Number)
    const found = new Date(Date.UTC(year, month - 1, date))
    return found.getUTCMonth() === month - 1 && found.getUTCDate() === date ? at(year, month - 1, date) : undefined
  }
  const today = new Date(now)
  const [year, month, date] = utc
    ? ([today.getUTCFullYear(), today.getUTCMonth(), today.getUTCDate()] as const)
    : ([today.getFullYear(), today.getMonth(), today.getDate()] as const)
  const time = at(year, month, date)
  const isBefore = day === '' ? time > now : day.toLowerCase() === 'yesterday'
  return isBefore ? at(year, month, date - 1) : time
}

// Converts a local time to a timestamp, so that a link means the same on another day and in another time zone.
export function absolutePosition(position: string): string {
  const time = parseTime(position)
  return time === undefined ? position : `ms:${time}`
}

// The inverse of absolutePosition. It keeps the last input if that means the same position, so that typing is not disturbed.
export function positionInput(position: string, last = ''): string {
  const [, ms] = /^ms:(\d{1,15})$/.exec(position) ?? []
  if (ms === undefined) return position
  if (absolutePosition(last) === position) return last
  const date = new Date(Number(ms))
  const fraction = date.getMilliseconds() === 0 ? '' : `.${String(date.getMilliseconds()).padStart(3, '0')}`
  return `${date.toLocaleDateString('en-CA')} ${date.toLocaleTimeString('en-GB')}${fraction}`
}

// Converts "start", "end", an offset, a time or an age to the API's format. An offset may have separators, as the console displays it.
export function parsePosition(text: string): string | undefined {
  const word = text.trim().replace(/ ago$/, '')
  if (/^(start|end|earliest|latest|\d+|ms:\d+)$/.test(word)) return word
  if (/^\d{1,3}(,\d{3})+$/.test(word)) return word.replaceAll(',', '')
  const length = parseDuration(word)
  if (length !== undefined) return `${length}ms`
  const time = parseTime(word)
  return time === undefined ? undefined : `ms:${time}`
}

// Like parsePosition, but for an esctl argument, where a simple age stays as typed. esctl rejects ages such as "1.5 hours".
export function positionArgument(text: string): string {
  const word = text.trim().replace(/ ago$/, '')
  return /^\d+(s|min|h|d)$/.test(word) ? word : (parsePosition(word) ?? word)
}

// Returns true if each word of a list's filter occurs in one of the fields, ignoring case.
export function matchesFilter(filter: string, fields: string[]): boolean {
  const text = fields.join(' ').toLowerCase()
  return filter.toLowerCase().split(/\s+/).every((word) => text.includes(word))
}
