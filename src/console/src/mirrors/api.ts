export type MirrorState = 'not_started' | 'following' | 'paused' | 'promoted'

// The lag and the missed offsets are null unless a node measures them.
interface Progress {
  name: string
  partitions: number
  lag_records: number | null
  lag_ms: number | null
  missed: number | null
}

export interface MirrorRow extends Progress {
  state: MirrorState
  source: string
  source_cluster_id: string
  following_topics: number
  promoted_topics: number
  complete_at_ms: number | null // when the last finished round began
  counts: {
    stopped_partitions: number
    retrying_partitions: number
    unreported_partitions: number
    source_errors: number
    unreachable_nodes: number
    not_copied: number
    security_problems: number
    written_topics: number
    setting_notes: number
  }
}

export interface MirrorList {
  at: number // the node's time
  mirrors: MirrorRow[]
}

export interface MirrorTopic extends Progress {
  state: 'promoted' | 'paused' | 'following' | 'unreported' | 'retrying' | 'stopped'
}

export interface PartitionProblem {
  stopped: boolean
  message: string
  partition_count: number
  topic_count: number
  topics: string[] // up to 10
}

// Each list has up to 100 entries, and `counts` has the full numbers.
export interface Mirror extends MirrorRow {
  at: number
  round_held_by: string
  problems: PartitionProblem[]
  source_errors: { node: number; message: string }[]
  unreachable_nodes: number[]
  not_copied: { kind: 'topic' | 'group'; name: string; reason: string }[]
  security_problems: string[]
  written_topics: string[]
  setting_notes: string[]
  topics: MirrorTopic[] // one page
  found: number
}
