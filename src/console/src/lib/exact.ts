// Formats durations and sizes without rounding, so that lib/parse.ts reads the text back as the same number.
import { plural } from './format'

const DURATIONS = Object.entries({ day: 86_400_000, hour: 3_600_000, minute: 60_000, second: 1000 })
const SIZES = Object.entries({ TiB: 2 ** 40, TB: 1e12, GiB: 2 ** 30, GB: 1e9, MiB: 2 ** 20, MB: 1e6, KiB: 2 ** 10, kB: 1e3 })

// Returns undefined unless the value is a whole multiple, below 1,000, of a unit.
export function exactQuantity(value: number, kind: 'ms' | 'bytes'): string | undefined {
  if (value < 1000) return value >= 0 ? `${value} ${kind === 'ms' ? 'ms' : 'B'}` : undefined
  const unit = (kind === 'ms' ? DURATIONS : SIZES).find(([, size]) => value % size === 0 && value / size < 1000)
  return unit && (kind === 'ms' ? plural(value / unit[1], unit[0]) : `${value / unit[1]} ${unit[0]}`)
}

// Removes thousands separators. A decimal comma stays, so that "1,5" is an error instead of 15.
export function withoutSeparators(text: string): string {
  return text.trim().replace(/^-?[1-9]\d{0,2}(,\d{3})+(?!\d)/, (digits) => digits.replaceAll(',', ''))
}
