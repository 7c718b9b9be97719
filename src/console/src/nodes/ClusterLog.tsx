import type { History } from '../charts/history'
import type { ClusterState } from '../cluster/api'
import { time } from '../lib/format'
import { Panel } from '../ui/Panel'
import { Empty } from '../ui/States'

const ENTRIES = 10
const OVERLAP_MS = 10_000 // the log and the history notice the same change at different times

// The node writes its log only while a client requests the state, so the history's marks supply the earlier changes.
export function ClusterLog({ state: { log }, history }: { state: ClusterState; history: History | undefined }) {
  const logStart = Math.min(...log.map(({ at }) => at))
  const earlier = history?.marks.filter(({ at }) => at < logStart - OVERLAP_MS).reverse() ?? []
  const entries = [...log, ...earlier].slice(0, ENTRIES)
  return (
    <Panel title="Recent cluster changes">
      {entries.length === 0 ? (
        <Empty title="No recent elections or node failures." />
      ) : (
        <ol className="cluster-log">
          {entries.map(({ at, text }) => (
            <li key={`${at} ${text}`}>
              <span className="grow">{text}</span>
              <small className="numeric">{time(at)}</small>
            </li>
          ))}
        </ol>
      )}
    </Panel>
  )
}
