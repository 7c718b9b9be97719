import { createContext, useContext } from 'react'

import { useCluster } from '../cluster/context'
import { count } from '../lib/format'
import { useAction } from '../lib/hooks'
import { request, segment } from '../lib/http'
import { Button } from '../ui/Button'
import { ErrorNotice } from '../ui/Status'

export const MuteContext = createContext(() => {}) // called after a consumer group has been muted or unmuted

// Toggles the warning about idle consumer groups. A failure for one of them does not stop the others.
export function MuteButton({ groups, muted }: { groups: string[]; muted: boolean }) {
  const { mayChange, stale } = useCluster()
  const onChange = useContext(MuteContext)
  const { busy, error, run } = useAction()
  if (!mayChange) return null
  const verb = muted ? 'Unmute' : 'Mute'
  const toggle = async () => {
    const failures: string[] = []
    for (const group of groups) {
      await request(`/api/groups/${segment(group)}`, 'PATCH', { muted: !muted }).catch(({ message }: Error) => failures.push(`${group}: ${message}`))
    }
    if (failures.length < groups.length) onChange()
    if (failures.length > 0) throw new Error(`Cannot ${verb.toLowerCase()} ${failures[0]}`)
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
