// The units of a chart's value axis.
import { bytes, count, duration, percent } from '../lib/format'

interface Unit {
  format: (value: number) => string
  steps: number[] // the distances between ticks that give round labels
}

const INTERVALS_MAX = 4
const DECIMAL = Array.from({ length: 19 }, (_, power) => [1, 2, 5].map((digit) => digit * 10 ** power)).flat()
const BINARY = Array.from({ length: 6 }, (_, power) => [1, 2, 5, 10, 20, 50, 100, 200, 512].map((step) => step * 1024 ** power)).flat()
const SECONDS = [1, 2, 5, 10, 30, 60, 120, 300, 600, 1800, 3600, 7200, 21_600, 43_200, ...DECIMAL.map((days) => days * 86_400)]

export const UNITS = {
  count: { format: count, steps: DECIMAL },
  rate: { format: (value) => `${count(value)}/s`, steps: DECIMAL },
  bytes: { format: bytes, steps: BINARY },
  byteRate: { format: (value) => `${bytes(value)}/s`, steps: BINARY },
  ms: { format: duration, steps: [0.1, 0.2, 0.5, ...DECIMAL.slice(0, 9), ...SECONDS.map((seconds) => seconds * 1000)] },
  percent: { format: percent, steps: [1, 2, 5, 10, 25, ...DECIMAL.slice(5)] },
} satisfies Record<string, Unit>

export type UnitName = keyof typeof UNITS

// Returns round values from zero to at least `max`.
export function ticks(unit: UnitName, max: number): number[] {
  const top = max > 0 ? max : 1
  const step = UNITS[unit].steps.find((each) => each * INTERVALS_MAX >= top) ?? top
  return Array.from({ length: Math.ceil(top / step - 1e-9) + 1 }, (_, index) => index * step)
}
