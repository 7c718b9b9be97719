import { WifiOff } from 'lucide-react'

import type { ClusterState } from '../cluster/api'
import { useConnection } from '../cluster/context'
import { time } from '../lib/format'
import { useRoute } from '../lib/route'
import { Notice } from '../ui/Status'

// Links to the current view in the consoles of the other nodes.
function OtherNodes({ state }: { state: ClusterState }) {
  useRoute() // updates the links when the view changes
  const others = state.nodes.filter((node) => node.id !== state.node && node.console_url)
  return others.map(({ id, console_url: url }) => (
    <a key={id} href={`${url}${window.location.hash}`}>
      Open on node {id}
    </a>
  ))
}

// Reports a lost connection or an unhealthy cluster above the page.
export function ClusterBanner({ showHealth }: { showHealth: boolean }) {
  const { state, error } = useConnection()
  if (error) {
    return (
      <div className="banner sticky" role="alert">
        <Notice tone="warn" icon={WifiOff}>
          <strong>{error}</strong> {state && `Data is from ${time(state.at)}. `}Reconnecting.
          {state && <OtherNodes state={state} />}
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
