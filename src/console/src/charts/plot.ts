// Configures uPlot, which draws the axes, curves and marks. Chart.tsx renders the legend and the tooltip.
import uPlot from 'uplot'
import 'uplot/dist/uPlot.min.css'

import { onThemeChange } from '../ui/theme'
import { marksInRange, type History } from './history'
import { ticks, UNITS, type UnitName } from './units'

export const COLORS = 7 // the number of --series-N tokens

interface PlotOptions {
  unit: UnitName
  seriesCount: number
  history: () => History
  onCursor: (index: number | undefined) => void
}

const token = (name: string) => getComputedStyle(document.documentElement).getPropertyValue(name)

function axes(unit: UnitName, fontPx: number): uPlot.Axis[] {
  const common = { stroke: () => token('--muted'), font: `${fontPx}px ${token('--sans')}`, ticks: { show: false } }
  return [
    {
      ...common,
      size: 2 * fontPx,
      space: 6 * fontPx,
      grid: { show: false },
      values: (_plot, times, _axis, _space, step) => times.map((ms) => new Date(ms).toLocaleTimeString('en-GB').slice(0, step < 60_000 ? 8 : 5)),
    },
    {
      ...common,
      size: (_plot, labels: string[] | null) => fontPx * (1.5 + 0.6 * Math.max(4, ...(labels ?? []).map((label) => label.length))),
      grid: { stroke: () => token('--border'), width: 1 },
      splits: (_plot, _axis, _min, max) => ticks(unit, max),
      values: (_plot, values) => values.map((value) => (value === 0 ? '0' : UNITS[unit].format(value))),
    },
  ]
}

// A value between two gaps has no line, so it is drawn as a point.
function isolatedPoints(plot: uPlot, series: number): number[] {
  const has = (index: number) => typeof plot.data[series]?.[index] === 'number'
  return [...plot.data[0].keys()].filter((index) => has(index) && !has(index - 1) && !has(index + 1))
}

function curve(index: number, filled: boolean): uPlot.Series {
  const stroke = () => token(`--series-${index % COLORS}`)
  return { stroke, width: 1.5, points: { show: false, filter: isolatedPoints, fill: stroke }, ...(filled && { fill: () => `${stroke()}1c` }) }
}

function drawMarks(plot: uPlot, history: History) {
  const { begin, step_ms: step } = history
  const { ctx, bbox } = plot
  ctx.save()
  ctx.lineWidth = uPlot.pxRatio
  const failuresLast = marksInRange(history).sort((a, b) => Number(a.kind === 'lost') - Number(b.kind === 'lost'))
  const onePerStep = new Map(failuresLast.map(({ at, kind }) => [at - ((at - begin) % step), kind]))
  for (const [at, kind] of onePerStep) {
    const x = Math.round(plot.valToPos(at, 'x', true)) + 0.5
    ctx.setLineDash(kind === 'lost' ? [] : [3 * uPlot.pxRatio])
    ctx.globalAlpha = kind === 'lost' ? 1 : 0.4
    ctx.strokeStyle = token(kind === 'lost' ? '--bad' : '--muted')
    ctx.stroke(new Path2D(`M${x},${bbox.top}v${bbox.height}`))
  }
  ctx.restore()
}

// Creates a plot that fills `element` and follows its size and the theme until it is destroyed.
export function createPlot(element: HTMLElement, { unit, seriesCount, history, onCursor }: PlotOptions): uPlot {
  const size = () => ({ width: element.clientWidth, height: element.clientHeight })
  const fontPx = Math.round(0.9 * parseFloat(getComputedStyle(element).fontSize))
  const redraw = () => plot.redraw(false, true)
  const observer = new ResizeObserver(() => plot.setSize(size()))
  const stopObserving = () => {
    observer.disconnect()
    document.fonts.removeEventListener('loadingdone', redraw)
  }
  const options: uPlot.Options = {
    ...size(),
    ms: 1,
    padding: [fontPx, 2.5 * fontPx, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false } },
    scales: { y: { range: (_plot, _min, max) => [0, Math.max(...ticks(unit, max))] } },
    axes: axes(unit, fontPx),
    series: [{}, ...Array.from({ length: seriesCount }, (_, index) => curve(index, seriesCount === 1))],
    hooks: {
      draw: [(drawn) => drawMarks(drawn, history())],
      setCursor: [({ cursor }) => onCursor(cursor.idx ?? undefined)],
      destroy: [stopObserving, onThemeChange(redraw)],
    },
  }
  const plot = new uPlot(options, [[], ...Array.from({ length: seriesCount }, () => [])], element)
  observer.observe(element)
  document.fonts.addEventListener('loadingdone', redraw)
  return plot
}
