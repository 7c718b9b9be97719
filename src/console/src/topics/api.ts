export interface TopicRow {
  name: string
  partitions: number
  replicas: number
  without_leader: number
  behind: number
  events: number
  end: number
  bytes: number | null // per node; this field and the next two are null until they are measured
  events_per_second: number | null
  bytes_per_day: number | null
}

export interface TopicList {
  at: number
  total: number
  partitions: number
  found: number
  topics: TopicRow[]
}

export interface PartitionRow {
  partition: number
  leader: number
  replicas: number[]
  in_sync: number[]
  first: number
  end: number
  bytes: number | null
}

export interface Topic {
  name: string
  total: number
  events: number
  end: number
  known: boolean // false if a partition has no leader, which makes the counts incomplete
  compacted: boolean // if true, `events` is an upper bound
  bytes: number | null
  events_per_second: number | null
  bytes_per_day: number | null
  newest_ms?: number | null
  retention: { words: string } | null // null if the user may not read the settings
  partitions: PartitionRow[]
}

export interface Setting {
  name: string
  value: string | null
  source: string
  is_read_only: boolean
}

export interface RecordDeletion {
  events: number
  partitions: { partition: number; first: number; to: number }[]
}

// An open transaction in one partition. Fields are null if the user may not see them or the coordinator did not respond.
export interface OpenTransaction {
  transactional_id: string | null
  producer_id: number
  producer_epoch: number
  partition: number
  first_offset: number
  open_ms: number | null
  timeout_ms: number | null
}

export interface TransactionList {
  open: OpenTransaction[] // the oldest first
  found: number
  complete: boolean // the leaders of all partitions responded
}
