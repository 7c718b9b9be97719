// The parts that the list of mirrors and the page of one mirror share.
import { useCluster } from '../cluster/context'
import { duration, MISSING } from '../lib/format'
import { Badge, type Tone } from '../ui/Status'
import type { MirrorRow, MirrorTopic } from './api'

export const POLL_MS = 3000
export const BEHIND_MS = 300_000 // the threshold of the alerts for the lag and for the last round

const STATES: Record<MirrorRow['state'] | MirrorTopic['state'], [string, Tone]> = {
  not_started: ['Not started', 'neutral'],
  following: ['Following', 'info'],
  paused: ['Paused', 'neutral'],
  promoted: ['Promoted', 'neutral'],
  unreported: ['Not reported', 'warn'],
  retrying: ['Retrying', 'warn'],
  stopped: ['Stopped', 'bad'],
}

export function StateBadge({ state }: { state: keyof typeof STATES }) {
  const [label, tone] = STATES[state]
  return <Badge tone={tone}>{label}</Badge>
}

export function roundAge({ complete_at_ms: began }: MirrorRow, now: number): number | null {
  return began === null ? null : Math.max(now - began, 0)
}

export function lastRound(mirror: MirrorRow, now: number): string {
  const age = roundAge(mirror, now)
  if (age !== null) return `${duration(age)} ago`
  return mirror.state === 'following' ? 'None yet' : MISSING
}

// Returns the most urgent problem of a mirror.
export function worstProblem(mirror: MirrorRow, now: number): [string, Tone] | undefined {
  const { counts, state } = mirror
  const follows = state === 'following'
  const candidates: [unknown, string, Tone][] = [
    [counts.written_topics, 'Writes at the source', 'bad'],
    [counts.stopped_partitions, 'Stopped partitions', 'bad'],
    [state !== 'promoted' && counts.source_errors, 'Source unreachable', 'bad'],
    [counts.retrying_partitions, 'Retrying', 'warn'],
    [counts.not_copied + counts.security_problems, 'Not all copied', 'warn'],
    [mirror.missed, 'Missed offsets', 'warn'],
    [counts.unreported_partitions + counts.unreachable_nodes, 'Incomplete data', 'warn'],
    [(mirror.lag_ms ?? 0) > BEHIND_MS, 'High lag', 'warn'],
    [follows && (roundAge(mirror, now) ?? 0) > BEHIND_MS, 'No recent round', 'warn'],
  ]
  const found = candidates.find(([applies]) => applies)
  return found && [found[1], found[2]]
}

export function ProblemBadge({ mirror, now }: { mirror: MirrorRow; now: number }) {
  const { stale } = useCluster()
  const [label, tone]: [string, Tone] = worstProblem(mirror, now) ?? (stale ? ['Unknown', 'neutral'] : ['None', 'ok'])
  return <Badge tone={tone}>{label}</Badge>
}
