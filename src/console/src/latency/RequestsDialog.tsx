import { useEffect, useId, useRef } from 'react'

import { time } from '../lib/format'
import { usePolled } from '../lib/hooks'
import { query } from '../lib/http'
import { setParameters } from '../lib/route'
import { Button, Segmented } from '../ui/Button'
import { Command } from '../ui/Command'
import { Disclosure } from '../ui/Panel'
import { Empty, Loaded } from '../ui/States'
import { Notice } from '../ui/Status'
import type { Scope, SlowReport } from './api'
import { Causes, gapsText } from './Causes'
import { hideRequests, type TimeRange } from './selection'
import { Timelines } from './Timelines'

const APIS = [
  { value: 'produce', label: 'Produce' },
  { value: 'fetch', label: 'Fetch' },
]
const RECORDING_DELAY_MS = 4000 // after this time, a node reports every request that has ended
const POLL_MS = 60_000

function Requests({ scope, from, to, api }: TimeRange & { scope: Scope; api: string }) {
  const resource = usePolled<SlowReport>(`/api/slow-requests?${query({ ...scope, from_ms: from, to_ms: to, api })}`, POLL_MS)
  const { at, reload } = resource
  useEffect(() => {
    if (at === 0 || at > to + RECORDING_DELAY_MS) return
    const timer = window.setTimeout(reload, RECORDING_DELAY_MS)
    return () => window.clearTimeout(timer)
  }, [at, to, reload])
  return (
    <Loaded resource={resource}>
      {(report) => (
        <>
          {report.missing.length > 0 && <Notice tone="warn">{gapsText(report)}</Notice>}
          {report.causes.length > 0 && <Causes causes={report.causes} withAdvice />}
          {report.requests.length > 0 ? <Timelines requests={report.requests} /> : <Empty title={`No ${api} requests were recorded in this time range.`} />}
          <small>Latency is the time inside the node, without client batching and the network to the client. {report.missing.length === 0 && gapsText(report)}</small>
        </>
      )}
    </Loaded>
  )
}

export function RequestsDialog(props: TimeRange & { scope: Scope; api: string }) {
  const { scope, from, to, api } = props
  const dialog = useRef<HTMLDialogElement>(null)
  const heading = useId()
  useEffect(() => {
    if (!dialog.current?.open) dialog.current?.showModal()
  }, [])
  const range = ['--since', new Date(from).toISOString(), '--until', new Date(to).toISOString()]
  return (
    <dialog ref={dialog} className="requests" aria-labelledby={heading} onClose={hideRequests}>
      <form>
        <h2 id={heading} tabIndex={-1}>
          Slowest requests from {time(from)} to {time(to)}
        </h2>
        <div className="stack">
          <Requests key={api} {...props} />
          <Disclosure summary="Export a trace for Perfetto">
            <Command args={['cluster', 'slow', ...range, ...(scope.topic ? [`--topic=${scope.topic}`] : []), '--trace', 'slow.json']} />
          </Disclosure>
        </div>
        <div className="row">
          <Segmented label="Request type" options={APIS} value={api} onChange={(value) => setParameters({ api: value })} />
          <Button onClick={() => dialog.current?.close()}>Close</Button>
        </div>
      </form>
    </dialog>
  )
}
