import { ChevronRight } from 'lucide-react'

import { bytes, count, duration, preciseTime } from '../lib/format'
import type { RecordedRequest } from './api'

const share = (part: number, whole: number) => `${(100 * part) / Math.max(whole, 1)}%`

// The stages follow each other. The events ran at the same time, and are paler the more gaps they had.
function Waterfall({ spans, events, latency_us: latency }: RecordedRequest) {
  const startOf = (index: number) => spans.slice(0, index).reduce((sum, span) => sum + span.duration_us, 0)
  const sections = {
    'Waited for': spans.map(({ stage, text, duration_us: us }, index) => ({ stage, text, begin: startOf(index), length: us, us })),
    Meanwhile: events.map(({ text, begin_us: begin, end_us: end, active_us: us }) => ({ stage: 'event', text, begin, length: end - begin, us })),
  }
  return Object.entries(sections)
    .filter(([, rows]) => rows.length > 0)
    .map(([title, rows]) => (
      <div key={title}>
        <h3>{title}</h3>
        {rows.map(({ stage, text, begin, length, us }, index) => (
          <div key={index} className="timeline-row">
            <span>{text}</span>
            <span className="track">
              <i data-stage={stage} style={{ marginLeft: `min(${share(begin, latency)}, 100% - 2px)`, width: share(length, latency), opacity: 0.2 + (0.8 * (us + 1)) / (length + 1) }} />
            </span>
            <span className="numeric">{duration(us / 1000)}</span>
          </div>
        ))}
      </div>
    ))
}

// A cause such as a paused process is no stage of its own, so it colors the whole bar.
function summarySpans({ spans, stage, latency_us: latency }: RecordedRequest) {
  return spans.some((span) => span.stage === stage) ? spans : [{ stage, duration_us: latency }]
}

function facts({ text, bytes: size, core, raft_group: group, weight }: RecordedRequest): string {
  const place = `${bytes(size)}, data core ${core}${group === null ? '' : `, Raft group ${group}`}.`
  if (weight === 0) return `This request was not slow, but the slowest of its second. ${place}`
  return `Cause: ${text}. ${place}${weight > 1 ? ` It stands for ${count(weight)} slow requests.` : ''}`
}

export function Timelines({ requests }: { requests: RecordedRequest[] }) {
  const slowest = requests[0]?.latency_us ?? 0
  return (
    <ol className="timelines panel" aria-label="Slowest requests">
      {requests.map((request, index) => (
        <li key={index}>
          <details open={index === 0}>
            <summary className="timeline-row">
              <span className="row">
                <ChevronRight />
                <time>{preciseTime(request.start_us / 1000)}</time>
                <small>Node {request.node}</small>
                <span className="grow truncate" title={request.topics.join(', ')}>
                  {request.topics.join(', ')}
                </span>
              </span>
              <span className="track" title={request.text}>
                {summarySpans(request).map(({ stage, duration_us: us }, number) => (
                  <i key={number} data-stage={stage} style={{ width: share(us, slowest) }} />
                ))}
              </span>
              <strong className="numeric">{duration(request.latency_us / 1000)}</strong>
            </summary>
            <div className="waterfall stack">
              <Waterfall {...request} />
              <small>{facts(request)}</small>
            </div>
          </details>
        </li>
      ))}
    </ol>
  )
}
