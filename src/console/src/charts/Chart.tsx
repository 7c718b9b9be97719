import { useEffectEvent, useLayoutEffect, useRef, useState, type KeyboardEvent, type MouseEvent } from 'react'
import type uPlot from 'uplot'

import { MISSING, time } from '../lib/format'
import './charts.css'
import { latest, marksAt, marksInRange, peakNear, type History, type Series } from './history'
import { COLORS, createPlot } from './plot'
import { UNITS, type UnitName } from './units'

interface ChartProps {
  title: string
  unit: UnitName
  history: History // provides the time axis and the marks
  series: Series[] // the curves are redrawn when `history` changes
  prominent?: boolean // shows the latest values in large type above the plot
  empty?: string | undefined // the text for a range without values
  action?: { label: string; run: (from: number, to: number) => void } // runs for the interval of a clicked point
}

const TOOLTIP_MARKS = 3
const SNAP_PX = 6

const formatted = (unit: UnitName, value: number | null | undefined) => (typeof value === 'number' ? UNITS[unit].format(value) : MISSING)
const timeAt = (history: History, index: number) => history.begin + index * history.step_ms

function Swatch({ index }: { index: number }) {
  return <i className="swatch" style={{ color: `var(--series-${index % COLORS})` }} />
}

function Tooltip({ unit, history, series, action, index }: ChartProps & { index: number }) {
  const marks = marksAt(history, index)
  return (
    <div className={index < history.points / 2 ? 'tooltip right' : 'tooltip'}>
      <time className="muted">{time(timeAt(history, index))}</time>
      {series.map(({ label, values }, number) => (
        <div key={label} className="row">
          <Swatch index={number} />
          <span className="grow">{label}</span>
          <strong className="numeric">{formatted(unit, values?.[index])}</strong>
        </div>
      ))}
      {marks.slice(0, TOOLTIP_MARKS).map(({ text }, number) => (
        <p key={number}>{text}</p>
      ))}
      {marks.length > TOOLTIP_MARKS && <p>and {marks.length - TOOLTIP_MARKS} more</p>}
      {action && <p className="action">Click or press Enter to {action.label}</p>}
    </div>
  )
}

// The plot has the slider role, so the arrow keys move its cursor and screen readers announce the values.
function Plot(props: ChartProps & { hidden: string[] }) {
  const { title, unit, history, series, action, hidden } = props
  const element = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot>(null)
  const [cursor, setCursor] = useState<number>()
  const currentHistory = useEffectEvent(() => history)
  // The plot must exist and have its data before the first key press or pointer event can arrive.
  useLayoutEffect(() => {
    const created = createPlot(element.current as HTMLElement, { unit, seriesCount: series.length, history: () => currentHistory(), onCursor: setCursor })
    plot.current = created
    return () => created.destroy()
  }, [unit, series.length])
  const draw = useEffectEvent(() => {
    const times = Array.from({ length: history.points }, (_, index) => timeAt(history, index))
    plot.current?.setData([times, ...series.map(({ label, values }) => (values && !hidden.includes(label) ? values : times.map(() => null)))])
  })
  useLayoutEffect(() => draw(), [unit, history, series.length, hidden])

  const last = history.points - 1
  const index = Math.min(cursor ?? last, last)
  const activate = (point: number) => action?.run(timeAt(history, point), timeAt(history, point + 1))
  // A spike can be one pixel wide, so a click selects the highest value nearby.
  const click = ({ clientX }: MouseEvent) => {
    if (!plot.current) return
    const { left, width } = plot.current.over.getBoundingClientRect()
    const visible = series.filter(({ label }) => !hidden.includes(label))
    activate(peakNear(visible, plot.current.posToIdx(clientX - left), Math.floor((SNAP_PX * last) / width)))
  }
  const pressKey = (event: KeyboardEvent) => {
    if (action && event.key === 'Enter') {
      event.preventDefault()
      activate(index)
    }
    const target = { ArrowLeft: index - 1, ArrowRight: index + 1, PageDown: index - 10, PageUp: index + 10, Home: 0, End: last }[event.key]
    if (target === undefined) return
    event.preventDefault()
    const clamped = Math.max(0, Math.min(last, target))
    plot.current?.setCursor({ left: plot.current.valToPos(timeAt(history, clamped), 'x'), top: 0 })
    setCursor(clamped) // a narrow plot has several points per pixel
  }
  const readings = series.map(({ label, values }) => `${label} ${formatted(unit, values?.[index])}`)
  return (
    <div
      className={action ? 'plot clickable' : 'plot'}
      role="slider"
      tabIndex={0}
      aria-label={title}
      aria-valuemin={0}
      aria-valuemax={last}
      aria-valuenow={index}
      aria-valuetext={[time(timeAt(history, index)), ...readings, ...marksAt(history, index).map(({ text }) => text)].join(', ')}
      aria-description={action && `Press Enter to ${action.label}`}
      onClick={click}
      onKeyDown={pressKey}
      onBlur={() => plot.current?.setCursor({ left: -10, top: -10 })}
    >
      <div ref={element} />
      {cursor !== undefined && <Tooltip {...props} index={index} />}
    </div>
  )
}

// A time series panel. The legend shows the latest values, and a click on it hides a series.
export function Chart(props: ChartProps) {
  const { title, unit, history, series, prominent, empty = 'No data in this time range' } = props
  const [hidden, setHidden] = useState<string[]>([])
  const toggle = (label: string) => setHidden(hidden.includes(label) ? hidden.filter((each) => each !== label) : [...hidden, label])
  const hasData = series.some(({ values }) => values?.some((value) => value !== null))
  const marks = hasData ? marksInRange(history) : []
  const legend = (
    <div className="legend row">
      {series.map(({ label, values, current = latest(values) }, index) => (
        <button key={label} type="button" aria-pressed={!hidden.includes(label)} onClick={() => toggle(label)}>
          <Swatch index={index} /> {label} <strong className="numeric">{formatted(unit, current)}</strong>
        </button>
      ))}
    </div>
  )
  return (
    <figure className={prominent ? 'chart panel prominent' : 'chart panel'}>
      <figcaption className="row">
        <strong className="grow">{title}</strong>
        {marks.some(({ kind }) => kind === 'election') && <small className="mark neutral">Election</small>}
        {marks.some(({ kind }) => kind === 'lost') && <small className="mark bad">Node failure</small>}
      </figcaption>
      {prominent && legend}
      {hasData ? <Plot {...props} hidden={hidden} /> : <p className="plot no-data">{empty}</p>}
      {hasData && !prominent && legend}
    </figure>
  )
}
