import { CircleCheck } from 'lucide-react'
import { useRef } from 'react'

import type { ClusterState } from '../cluster/api'
import { useCluster } from '../cluster/context'
import { sentence } from '../lib/format'
import { usePolled } from '../lib/hooks'
import { Panel } from '../ui/Panel'
import { Empty, Loaded } from '../ui/States'
import type { Attention, Problem } from './api'
import { AttentionList } from './AttentionList'
import { MuteContext } from './MuteButton'

const POLL_MS = 5000
const NO_PROBLEMS: Attention = { items: [], summaries: [], muted: [], muted_count: 0 }
const UNREACHABLE = /^node (\d+) is unreachable$/

function mergeUnreachable(trouble: string[]): string[] {
  const ids = trouble.flatMap((text) => UNREACHABLE.exec(text)?.[1] ?? [])
  if (ids.length < 2) return trouble
  const merged = `nodes ${ids.slice(0, -1).join(', ')} and ${ids.at(-1)} are unreachable`
  return [...new Set(trouble.map((text) => (UNREACHABLE.test(text) ? merged : text)))]
}

// Cluster problems come from the live state, so that they agree with the headline and appear even if the poll fails.
function clusterProblems({ trouble, level }: ClusterState): Problem[] {
  return mergeUnreachable(trouble).map((text) => ({
    level: level === 'bad' ? 'bad' : 'warn',
    kind: 'cluster',
    sentence: sentence(text),
    next: 'Check the state of the nodes and Raft groups, and read the server log of each affected node.',
    commands: [['cluster', 'status']],
  }))
}

export function AttentionPanel({ state }: { state: ClusterState }) {
  const { stale } = useCluster()
  const polled = usePolled<Attention>('/api/attention', POLL_MS)
  const attention = polled.value ?? NO_PROBLEMS
  const items = [...clusterProblems(state), ...attention.items.filter(({ kind }) => kind !== 'cluster')]
  const content = useRef<HTMLDivElement>(null)
  const afterMute = () => {
    content.current?.focus({ preventScroll: true }) // the focused button is about to disappear
    polled.reload()
  }
  return (
    <Panel title="Needs attention">
      <div className="attention" ref={content} tabIndex={-1}>
        <Loaded resource={polled}>
          {() => items.length === 0 && (stale ? <Empty title="Current problems are unknown." /> : <Empty icon={CircleCheck} title="No problems found" />)}
        </Loaded>
        <MuteContext value={afterMute}>
          <AttentionList {...attention} items={items} notes={state.notes} />
        </MuteContext>
      </div>
    </Panel>
  )
}
