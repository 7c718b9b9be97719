// Loads /api/history for the time range in the URL.
import { useMemo } from 'react'

import { usePolled, type Polled } from '../lib/hooks'
import { query } from '../lib/http'
import { useRoute } from '../lib/route'

export type Values = (number | null)[] // null is a gap

export interface History {
  begin: number
  step_ms: number
  points: number
  series: Record<string, Values>
  nodes?: { id: number; series: Record<string, Values> }[]
  groups?: { group: string; series: Record<string, Values> }[]
  marks: { at: number; kind: string; text: string }[]
}

const MINUTE_MS = 60_000
const SHORTEST = { value: '10m', label: '10 min', minutes: 10, pollMs: 5000 }

export const RANGES = [
  SHORTEST,
  { value: '1h', label: '1 h', minutes: 60, pollMs: 15_000 },
  { value: '6h', label: '6 h', minutes: 360, pollMs: MINUTE_MS },
  { value: '24h', label: '24 h', minutes: 1440, pollMs: MINUTE_MS },
]

export function useRange() {
  const selected = useRoute().parameters.get('range')
  return RANGES.find(({ value }) => value === selected) ?? SHORTEST
}

// Drops the time before the first value, so that a new cluster's curves fill their charts.
export function zoomed(history: History): History {
  const { begin, step_ms: step, points, nodes = [] } = history
  const all = [history, ...nodes].flatMap(({ series }) => Object.values(series))
  let start = 0
  while ((points - 1 - start) * step > MINUTE_MS && all.every((values) => values[start] === null)) ++start
  const slice = (series: History['series']) => Object.fromEntries(Object.entries(series).map(([name, values]) => [name, values.slice(start)]))
  return {
    ...history,
    begin: begin + start * step,
    points: points - start,
    series: slice(history.series),
    nodes: nodes.map(({ id, series }) => ({ id, series: slice(series) })),
  }
}

export function useHistory(subject: { topic?: string; group?: string } = {}): Polled<History> {
  const { minutes, pollMs } = useRange()
  const shortest = minutes === SHORTEST.minutes
  const polled = usePolled<History>(`/api/history?${query({ ...subject, minutes })}`, pollMs)
  const value = useMemo(() => (polled.value && shortest ? zoomed(polled.value) : polled.value), [polled.value, shortest])
  return { ...polled, value }
}

export interface Series {
  label: string
  values: Values | undefined
  current?: number | null // replaces the last point in the legend
}

// The last point is null until its first measurement.
export function latest(values: Values | undefined): number | null {
  return values?.at(-1) ?? values?.at(-2) ?? null
}

// Returns the index of the highest value that is at most `reach` points from `index`. The nearest of equal values wins.
export function peakNear(series: Series[], index: number, reach: number): number {
  const height = (at: number) => Math.max(...series.map(({ values }) => values?.[at] ?? -Infinity))
  const candidates = Array.from({ length: reach }, (_, distance) => [index - distance - 1, index + distance + 1]).flat()
  return candidates.reduce((best, at) => (height(at) > height(best) ? at : best), index)
}

export function perNode(history: History, name: string): Series[] {
  return (history.nodes ?? []).map(({ id, series }) => ({ label: `Node ${id}`, values: series[name] }))
}

// The newest marks can be later than the last data point.
export function marksInRange({ marks, begin, step_ms: step, points }: History): History['marks'] {
  return marks.filter(({ at }) => at >= begin && at < begin + points * step)
}

// Returns the marks within the interval of a data point.
export function marksAt({ marks, begin, step_ms: step }: History, index: number): History['marks'] {
  return marks.filter(({ at }) => Math.floor((at - begin) / step) === index)
}
