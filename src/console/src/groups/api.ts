import type { Level } from '../cluster/api'
import { request, segment } from '../lib/http'

export interface GroupRow {
  group: string
  state: string
  coordinator: number
  members?: number | null
  level?: Level // present if the lag is known
  muted?: boolean
  lag_events?: number
  lag_ms?: number | null
}

export interface GroupList {
  total: number
  found: number
  groups: GroupRow[]
}

export interface GroupPartition {
  topic: string
  partition: number
  committed: number | null // null before the first commit
  end: number | null
  lag_events: number | null
  lag_ms: number | null
  member: string | null
}

export interface Group {
  group: string
  state: string
  level: Level
  sentence: string // the reason for `level`; empty if the consumer group is healthy
  muted: boolean
  blocked_by: { topic: string; partition: number; offset: number; transactional_id: string | null; open_ms: number | null } | null
  assignor: string
  lag_events: number
  lag_ms: number | null
  members: { id: string; instance: string | null; client_id: string; host: string; partitions: number }[]
  topics: string[]
  committed: number // sum of all offsets
  total: number
  partitions: GroupPartition[] // one page
}

export interface Reset {
  executed: boolean
  partitions: { partition: number; from: number | null; to: number }[]
}

export const setMuted = (group: string, muted: boolean) => request(`/api/groups/${segment(group)}`, 'PATCH', { muted })
