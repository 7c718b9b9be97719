import { ChartNoAxesGantt } from 'lucide-react'
import { createPortal } from 'react-dom'

import { useRange } from '../charts/history'
import { plural } from '../lib/format'
import { usePolled } from '../lib/hooks'
import { query } from '../lib/http'
import { useRoute } from '../lib/route'
import { Button } from '../ui/Button'
import { Panel } from '../ui/Panel'
import { Loaded } from '../ui/States'
import type { Scope, SlowReport } from './api'
import { Causes, gapsText } from './Causes'
import './latency.css'
import { RequestsDialog } from './RequestsDialog'
import { selectedRange, showRequests } from './selection'

const COMPACT_CAUSES = 3

// The causes of slow requests in the charts' time range. It also opens the dialog for showRequests().
export function SlowRequests({ compact = false, ...scope }: Scope & { compact?: boolean }) {
  const { minutes, pollMs } = useRange()
  const { parameters } = useRoute()
  const resource = usePolled<SlowReport>(`/api/slow-requests?${query({ ...scope, minutes, limit: 0 })}`, pollMs)
  const report = resource.value
  const causes = report?.causes.slice(0, compact ? COMPACT_CAUSES : undefined) ?? []
  const selected = selectedRange(parameters)
  const tools = report && (
    <>
      <small className="grow truncate" title={gapsText(report)}>
        {gapsText(report)}
      </small>
      <Button icon={ChartNoAxesGantt} aria-haspopup="dialog" onClick={() => showRequests(report.from_ms, report.from_ms + minutes * 60_000, causes[0]?.api)}>
        Show timelines{report.causes.length > causes.length && ` and ${plural(report.causes.length - causes.length, 'more cause')}`}
      </Button>
    </>
  )
  return (
    <div className="slow-requests">
      <Panel title="Slow requests" tools={tools}>
        <Loaded resource={resource}>
          {({ nodes }) => (
            <div className="padded">
              {causes.length > 0 ? <Causes causes={causes} withAdvice={!compact} /> : <p className="muted">{nodes.length > 0 ? 'No slow requests in this time range' : 'No data'}</p>}
            </div>
          )}
        </Loaded>
      </Panel>
      {selected && createPortal(<RequestsDialog scope={scope} api={parameters.get('api') === 'fetch' ? 'fetch' : 'produce'} {...selected} />, document.body)}
    </div>
  )
}
