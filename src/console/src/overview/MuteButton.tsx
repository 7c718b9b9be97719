import { createContext, useContext } from 'react'

import { useCluster } from '../cluster/context'
import { setMuted } from '../groups/api'
import { count } from '../lib/format'
import { useAction } from '../lib/hooks'
import { HttpError } from '../lib/http'
import { Button } from '../ui/Button'
import { ErrorNotice } from '../ui/Status'

export const MuteContext = createContext(() => {}) // called after a consumer group has been muted or unmuted

// Toggles the warning about idle consumer groups. An error stops the remaining requests, unless it concerns only one of them.
export function MuteButton({ groups, muted }: { groups: string[]; muted: boolean }) {
  const { mayChange, stale } = useCluster()
  const onChange = useContext(MuteContext)
  const { busy, error, run } = useAction()
  if (!mayChange) return null
  const verb = muted ? 'Unmute' : 'Mute'
  const toggle = async () => {
    let changed = false
    let failure = ''
    for (const group of groups) {
      try {
        await setMuted(group, !muted)
        changed = true
      } catch (cause) {
        failure ||= (cause as Error).message
        if (!(cause instanceof HttpError && [403, 404].includes(cause.status))) break
      }
    }
    if (changed) onChange()
    if (failure) throw new Error(`${verb} failed: ${failure}`)
  }
  const single = groups.length === 1
  return (
    <>
      <Button aria-label={single ? `${verb} ${groups[0]}` : undefined} disabled={busy || stale} onClick={() => run(toggle)}>
        {single ? verb : `${verb} these ${count(groups.length)}`}
      </Button>
      <ErrorNotice error={error} />
    </>
  )
}
