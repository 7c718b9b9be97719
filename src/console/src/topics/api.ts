export interface TopicFigures {
  name: string
  internal: boolean
  records: number
  end: number
  bytes: number | null // of one replica; this field and the next two are null until they are measured
  events_per_second: number | null
  bytes_per_day: number | null
  growth_partial: boolean // if true, `bytes_per_day` may be only the amount received so far
}

export interface TopicRow extends TopicFigures {
  partitions: number
  replicas: number
  without_leader: number
  behind: number
}

export interface TopicList {
  at: number
  total: number
  partitions: number
  internal_topics: number
  found: number
  topics: TopicRow[]
}

export interface PartitionRow {
  partition: number
  leader: number
  replicas: number[]
  in_sync: number[]
  raft_group: number | null // null if the user may not describe the cluster
  first: number
  end: number
  bytes: number | null
}

export interface Topic extends TopicFigures {
  total: number
  known: boolean // false if a partition has no leader, which makes the counts incomplete
  compacted: boolean // if true, `records` is an upper bound
  newest_ms?: number | null
  retention: { words: string } | null // null if the user may not read the settings
  partitions: PartitionRow[]
}

export interface Setting {
  name: string
  category: string
  explanation: string
  has_effect: boolean // false if the setting exists only for compatibility with Kafka
  type: 'integer' | 'number' | 'boolean' | 'text' | 'choice'
  unit: 'ms' | 'bytes' | null
  min: string | null
  max: string | null
  choices: string[]
  special_values: Record<string, string>
  default: string | null // null if the user may not see it
}

export interface TopicSetting extends Setting {
  value: string
  source: string
  changed: boolean // the topic overrides the default
}

export interface RecordDeletion {
  events: number
  partitions: { partition: number; first: number; to: number }[]
}
