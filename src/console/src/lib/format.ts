// All numbers and times in the console are formatted here. A missing value is formatted as a dash.
export const MISSING = '\u2013'

export type Format = (value: number | null | undefined) => string

function optional(format: (value: number) => string): Format {
  return (value) => (typeof value === 'number' ? format(value) : MISSING)
}

const integer = new Intl.NumberFormat('en', { maximumFractionDigits: 0 })
const twoDigits = new Intl.NumberFormat('en', { maximumSignificantDigits: 2 })

// Uses thousands separators and never abbreviates. Only values below 10 keep a fraction.
export const count = optional((value) => (Math.abs(value) < 10 ? twoDigits : integer).format(value))

export const percent = optional((value) => `${count(value)}%`)

export const bytes = optional((value) => {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB']
  let unit = 0
  for (; value >= 1024 && unit < units.length - 1; ++unit) value /= 1024
  return `${value >= 100 || unit === 0 ? integer.format(value) : Number(value.toFixed(1))} ${units[unit]}`
})

export const duration = optional((ms) => {
  const seconds = ms / 1000
  if (seconds < 1) return `${count(ms)} ms`
  if (seconds < 60) return `${count(seconds)} s`
  if (seconds < 3600) return `${count(seconds / 60)} min`
  if (seconds < 48 * 3600) return `${count(seconds / 3600)} h`
  return `${count(seconds / 86400)} days`
})

export function plural(value: number, noun: string): string {
  return `${count(value)} ${noun}${value === 1 ? '' : 's'}`
}

export function sentence(text: string): string {
  return `${text.slice(0, 1).toUpperCase()}${text.slice(1)}.`
}

// Formats a local time, with the date unless it is today. Producers can set any number as a timestamp.
export function time(ms: number): string {
  const date = new Date(ms)
  if (ms < 0) return MISSING
  if (Number.isNaN(date.getTime())) return String(ms)
  const day = date.toDateString() === new Date().toDateString() ? '' : `${date.toLocaleDateString('en-CA')} `
  return `${day}${date.toLocaleTimeString('en-GB')}`
}

export function preciseTime(ms: number): string {
  const date = new Date(ms)
  return ms < 0 || Number.isNaN(date.getTime()) ? time(ms) : `${time(ms)}.${String(date.getMilliseconds()).padStart(3, '0')}`
}
