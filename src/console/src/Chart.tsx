// A day as a curve, with what happened to the cluster meanwhile.
import { useState, type KeyboardEvent, type PointerEvent } from 'react'

import type { History, Series } from './api'
import { moment } from './text'

export interface Line {
  name: string // empty, when there is one line only
  values: Series
}

const HEIGHT = 100

// What is not known leaves a gap.
function paths(values: Series, most: number): string {
  let open = false
  return values
    .map((value, index) => {
      const command = value === null ? '' : `${open ? 'L' : 'M'}${index},${(HEIGHT - (HEIGHT - 4) * (value / most) - 2).toFixed(1)}`
      open = value !== null
      return command
    })
    .join('')
}

function told(lines: Line[], index: number, format: (value: number) => string): string {
  return lines
    .map(({ name, values }) => [name, typeof values[index] === 'number' ? format(values[index]) : 'unknown'].filter(Boolean).join(' '))
    .join(', ')
}

interface Options {
  label: string
  history: History
  lines: Line[]
  format: (value: number) => string
  least?: number // the curve's height, so that a quiet day does not look like a wild one
  low?: boolean // the lowest value matters, as of what is left
}

// The arrow keys go along the curve, as the pointer does.
export function Chart({ label, history, lines, format, least = 1, low = false }: Options) {
  const [chosen, setChosen] = useState<number>()
  const points = Math.max(2, ...lines.map((line) => line.values.length))
  const all = lines.flatMap((line) => line.values).filter((value) => value !== null)
  const most = Math.max(least, ...all)
  const at = Math.min(chosen ?? points - 1, points - 1)
  const events = history.marks.filter((mark) => Math.round((mark.at - history.begin) / history.step_ms) === at).map((mark) => mark.text)
  const here = [told(lines, at, format), ...events].join('. ')
  const extreme = all.length === 0 ? '' : `${low ? 'minimum' : 'maximum'} ${format(low ? Math.min(...all) : Math.max(...all))}`
  const time = (index: number) => moment(history.begin + index * history.step_ms).replace(/:\d\d$/, '')
  const choose = (index: number) => setChosen(Math.min(points - 1, Math.max(0, Math.round(index))))
  const point = ({ currentTarget, clientX }: PointerEvent) => {
    const { left, width } = currentTarget.getBoundingClientRect()
    choose(((clientX - left) / width) * (points - 1))
  }
  const press = (event: KeyboardEvent) => {
    const step = { ArrowLeft: -1, ArrowRight: 1, Home: -points, End: points }[event.key]
    if (step === undefined) return
    event.preventDefault()
    choose(at + step)
  }
  if (all.length === 0) return <small className="quiet">No data yet.</small>
  return (
    <div className="chart">
      <div
        role="slider"
        tabIndex={0}
        aria-label={`${label}, last 24 hours`}
        aria-valuemin={0}
        aria-valuemax={points - 1}
        aria-valuenow={at}
        aria-valuetext={`${time(at)}: ${here}`}
        onPointerMove={point}
        onPointerDown={point}
        onPointerLeave={() => setChosen(undefined)}
        onKeyDown={press}
        onBlur={() => setChosen(undefined)}
      >
        <svg viewBox={`0 0 ${points - 1} ${HEIGHT}`} preserveAspectRatio="none" aria-hidden="true">
          {history.marks.map((mark, index) => {
            const x = (mark.at - history.begin) / history.step_ms
            return <line key={index} className={`mark ${mark.kind}`} x1={x} x2={x} y1="0" y2={HEIGHT} />
          })}
          {lines.map((line, index) => (
            <path key={line.name} className={`line-${index % 3}`} d={paths(line.values, most)} fill="none" />
          ))}
          {chosen !== undefined && <line className="chosen" x1={at} x2={at} y1="0" y2={HEIGHT} />}
        </svg>
      </div>
      <small>{chosen === undefined ? `since ${time(0)}, ${extreme}` : `${time(at)}: ${here}`}</small>
    </div>
  )
}
