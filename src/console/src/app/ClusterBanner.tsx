import { WifiOff } from 'lucide-react'
import { useState } from 'react'

import type { ClusterState, NodeState } from '../cluster/api'
import { useConnection } from '../cluster/context'
import { time } from '../lib/format'
import { useRoute } from '../lib/route'
import { Notice } from '../ui/Status'

// An isolated node reports no other consoles, so the last known ones are kept.
function useOtherConsoles(state: ClusterState | undefined): NodeState[] {
  const [known, setKnown] = useState({ state: undefined as ClusterState | undefined, others: [] as NodeState[] })
  const others = state?.nodes.filter((node) => node.id !== state.node && node.console_url) ?? []
  if (others.length > 0 && state !== known.state) setKnown({ state, others })
  return known.others
}

// Links to the current view in the consoles of the other nodes.
function OtherNodes({ others }: { others: NodeState[] }) {
  useRoute() // updates the links when the view changes
  return others.map(({ id, console_url: url }) => (
    <a key={id} href={`${url}${window.location.hash}`}>
      Open on node {id}
    </a>
  ))
}

// Reports a lost connection or an unhealthy cluster above the page.
export function ClusterBanner({ showHealth }: { showHealth: boolean }) {
  const { state, error } = useConnection()
  const others = useOtherConsoles(state)
  if (error) {
    return (
      <div className="banner sticky" role="alert">
        <Notice tone="warn" icon={WifiOff}>
          <strong>{error}</strong> {state && `Data is from ${time(state.at)}. `}Reconnecting.
          <OtherNodes others={others} />
        </Notice>
      </div>
    )
  }
  if (!showHealth || !state || state.hidden || state.level === 'ok') return null
  return (
    <div className="banner">
      <Notice tone={state.level}>
        {state.sentence} <a href="#/">View details</a>
      </Notice>
    </div>
  )
}
