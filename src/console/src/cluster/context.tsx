// Streams the cluster state and provides it to all pages.
import { createContext, useContext, useEffect, useMemo, useState, type ReactNode } from 'react'

import { segment } from '../lib/http'
import { follow } from '../lib/stream'
import type { ClusterState } from './api'

const SILENT_SECONDS = 10 // the node sends its state every second

interface Connection {
  state: ClusterState | undefined
  error: string // why the state is stale; empty while it is current
}

export const ConnectionContext = createContext<Connection>({ state: undefined, error: '' })

const ClusterContext = createContext({
  rest: '', // the cluster's REST v3 path; empty until the first state arrives
  bootstrap: '',
  mayChange: false,
  stale: false,
  user: null as string | null,
})

// Renders the component again every second. Prefer useCluster if its fields are enough.
export const useConnection = () => useContext(ConnectionContext)

export const useCluster = () => useContext(ClusterContext)

function useStateStream(): Connection {
  const [connection, setConnection] = useState<Connection>({ state: undefined, error: '' })
  useEffect(() => {
    // A frozen node or a network partition leaves the stream open, so silence also counts as a lost connection.
    let silent = 0
    const timer = window.setInterval(() => {
      if (!document.hidden && ++silent === SILENT_SECONDS) setConnection((last) => ({ ...last, error: last.error || 'The node is not responding.' }))
    }, 1000)
    const stop = follow<{ data: ClusterState }>(() => '/stream/state', {
      credits: 1,
      polled: '/api/state',
      message: ({ data }) => {
        silent = 0
        setConnection({ state: data, error: '' })
      },
      lost: (reason) => setConnection((last) => ({ ...last, error: reason ? `The node rejected the connection: ${reason}.` : 'Connection lost.' })),
    })
    return () => {
      stop()
      window.clearInterval(timer)
    }
  }, [])
  return connection
}

export function ClusterProvider({ user, children }: { user: string | null; children: ReactNode }) {
  const connection = useStateStream()
  const { cluster_id: id, kafka: bootstrap = '', may_change: mayChange = false } = connection.state ?? {}
  const rest = id === undefined ? '' : `/v3/clusters/${segment(id)}`
  const stale = connection.error !== ''
  const cluster = useMemo(() => ({ rest, bootstrap, mayChange, stale, user }), [rest, bootstrap, mayChange, stale, user])
  return (
    <ConnectionContext value={connection}>
      <ClusterContext value={cluster}>{children}</ClusterContext>
    </ConnectionContext>
  )
}
