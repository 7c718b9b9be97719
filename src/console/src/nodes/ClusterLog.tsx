import type { History } from '../charts/history'
import type { ClusterState } from '../cluster/api'
import { time } from '../lib/format'
import { Panel } from '../ui/Panel'
import { Empty } from '../ui/States'

const ENTRIES = 10
const OVERLAP_MS = 10_000 // the log and the history notice the same change at different times

const subject = (text: string) => text.replace(/ \(previous leader.*/, '')

// The node writes its log only while a client requests the state, so the history's marks supply the other changes.
export function ClusterLog({ state: { log }, history }: { state: ClusterState; history: History | undefined }) {
  const missed = history?.marks.filter((mark) => !log.some(({ at, text }) => subject(text) === subject(mark.text) && Math.abs(at - mark.at) <= OVERLAP_MS)) ?? []
  const entries = [...log, ...missed].sort((a, b) => b.at - a.at).slice(0, ENTRIES)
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
