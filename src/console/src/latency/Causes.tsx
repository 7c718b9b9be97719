import { plural, time } from '../lib/format'
import { Disclosure } from '../ui/Panel'
import { Meter } from '../ui/Status'
import type { Cause, MissingNode, SlowReport } from './api'

const UNFOLDED = 4

function CauseList({ causes, withAdvice }: { causes: Cause[]; withAdvice: boolean }) {
  return (
    <ol className="causes" aria-label="Causes">
      {causes.map(({ api, stage, node, requests, total, sentence, advice }, index) => (
        <li key={`${api} ${stage} ${node}`} data-stage={stage}>
          <Meter percent={(100 * requests) / total} />
          <p>
            {sentence} {withAdvice && causes.findIndex((each) => each.advice === advice) === index && <small>{advice}</small>}
          </p>
        </li>
      ))}
    </ol>
  )
}

export function Causes({ causes, withAdvice }: { causes: Cause[]; withAdvice: boolean }) {
  const rest = causes.slice(UNFOLDED)
  return (
    <div className="causes">
      <CauseList causes={causes.slice(0, UNFOLDED)} withAdvice={withAdvice} />
      {rest.length > 0 && (
        <Disclosure summary={plural(rest.length, 'more cause')}>
          <CauseList causes={rest} withAdvice={withAdvice} />
        </Disclosure>
      )}
    </div>
  )
}

export const missingText = (missing: MissingNode[]) => missing.map(({ node, reason }) => `The requests of node ${node} are missing: ${reason}.`).join(' ')

// Says what a report does not cover. Returns an empty string if the report is complete.
export function gapsText({ from_ms: from, nodes, missing }: SlowReport): string {
  const since = Math.max(...nodes.map((node) => node.recorded_since_ms))
  return `${missingText(missing)} ${since > from ? `The recording is incomplete before ${time(since)}.` : ''}`.trim()
}
