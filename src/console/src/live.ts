// What changes by itself: the state of the cluster, and pages that are asked again.
import { useCallback, useEffect, useState } from 'react'

import { ask, LOGGED_OUT, Refused, type ClusterState, type Session } from './api'
import { follow, untilVisible } from './stream'

export interface Live {
  state: ClusterState | undefined
  lost: string // why the state is old
}

export function useCluster(): Live {
  const [live, setLive] = useState<Live>({ state: undefined, lost: '' })
  useEffect(
    () =>
      follow<{ data: ClusterState }>(() => '/stream/state', {
        credits: 1,
        polled: '/api/state',
        message: ({ data: state }) => setLive({ state, lost: '' }),
        lost: (why) => setLive((before) => ({ ...before, lost: why ? `The node rejected the connection: ${why}.` : 'Connection lost.' })),
      }),
    [],
  )
  return live
}

export interface Polled<T> {
  value: T | undefined
  trouble: string
  again: () => void
}

// Asks as soon as the page is looked at, and again `every` milliseconds while it is. The last answer stays until the next, or until what
// was asked for is gone.
export function usePolled<T>(path: string, every = 2000): Polled<T> {
  const [answer, setAnswer] = useState<{ path: string; value: T | undefined; trouble: string }>()
  const [round, setRound] = useState(0)
  useEffect(() => {
    const end = new AbortController()
    let timer: number | undefined
    const turn = async () => {
      await untilVisible(end.signal)
      if (end.signal.aborted) return
      try {
        const value = await ask<T>(path)
        if (!end.signal.aborted) setAnswer({ path, value, trouble: '' })
      } catch (error) {
        const gone = error instanceof Refused && error.status === 404
        if (!end.signal.aborted) setAnswer((before) => ({ path, value: before?.path === path && !gone ? before.value : undefined, trouble: (error as Error).message }))
      }
      if (!end.signal.aborted) timer = window.setTimeout(() => void turn(), every)
    }
    void turn()
    return () => {
      end.abort()
      window.clearTimeout(timer)
    }
  }, [path, every, round])
  const again = useCallback(() => setRound((before) => before + 1), [])
  return { value: answer?.value, trouble: answer?.path === path ? answer.trouble : '', again }
}

const SESSION_MS = 5000

// Who has logged in. A node that refuses for want of a login makes the page look again.
export function useSession(): Polled<Session> {
  const session = usePolled<Session>('/api/session', SESSION_MS)
  const { again } = session
  useEffect(() => {
    window.addEventListener(LOGGED_OUT, again)
    return () => window.removeEventListener(LOGGED_OUT, again)
  }, [again])
  return session
}
