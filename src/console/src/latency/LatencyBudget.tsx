import { useCluster } from '../cluster/context'
import { count, percent, plural } from '../lib/format'
import { usePolled } from '../lib/hooks'
import { Panel, Stat } from '../ui/Panel'
import { Loaded } from '../ui/States'
import { Badge, Meter, Notice } from '../ui/Status'
import type { Budget, BudgetWindow, MissingNode, Scope } from './api'
import { missingText } from './Causes'

const POLL_MS = 5000

// A p99 budget is used up when 1% of the requests are over it.
function Use({ requests, over, holds }: BudgetWindow) {
  const { stale } = useCluster()
  if (requests === 0) return <small>No produce requests</small>
  const used = Math.ceil((10_000 * over) / requests)
  const tone = stale ? 'neutral' : holds ? 'ok' : 'warn'
  return (
    <>
      <div className="row">
        {percent(used)} used <Meter percent={Math.min(used, 100)} tone={tone} /> <Badge tone={tone}>{holds ? 'Holds' : 'Exceeded'}</Badge>
      </div>
      <small>
        {count(over)} of {plural(requests, 'request')} took longer
      </small>
    </>
  )
}

export function BudgetStats({ budget_us: limit, hour, day }: Budget) {
  return (
    <dl className="stats">
      <Stat label="Produce p99, inside the node">
        <div>{limit / 1000} ms</div>
        <small>1% of the requests may take longer</small>
      </Stat>
      <Stat label="Last hour">
        <Use {...hour} />
      </Stat>
      <Stat label="Last 24 hours">
        <Use {...day} />
      </Stat>
    </dl>
  )
}

export function LatencyBudget({ node, topic }: Scope) {
  const resource = usePolled<{ budgets: Budget[]; missing: MissingNode[] }>('/api/latency-budgets', POLL_MS)
  return (
    <Panel title="Latency budget">
      <Loaded resource={resource}>
        {({ budgets, missing }) => {
          const own = budgets.filter((each) => each.node === node || each.topic === topic)
          const gaps = missingText(missing.filter((each) => (topic ? own.length > 0 : each.node === node)))
          return (
            <>
              {gaps && <Notice>{gaps}</Notice>}
              {own.map((budget) => (
                <BudgetStats key={budget.budget_us} {...budget} />
              ))}
              {own.length === 0 && !gaps && (
                <p className="padded muted">
                  To monitor a p99 budget, set <code>produce.latency.budget.ms</code> for this {topic ? 'topic' : 'node'}.
                </p>
              )}
            </>
          )
        }}
      </Loaded>
    </Panel>
  )
}
