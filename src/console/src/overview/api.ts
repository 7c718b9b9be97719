export interface Problem {
  level: 'warn' | 'bad'
  kind: string
  sentence: string
  next: string
  commands: string[][] // esctl arguments
  group?: string
  lag_events?: number
  node?: number
  transactional_id?: string
  topic?: string // the topic with the open transaction or the latency budget
  topics?: TopicLag[] // the topics on which the consumer group lags
}

export interface Attention {
  items: Problem[] // most urgent first, with up to 100 of each kind
  summaries: (Pick<Problem, 'kind' | 'level' | 'sentence'> & { count: number })[]
  muted: Problem[]
  muted_count: number
}

export interface TopicLag {
  topic: string
  lag_events: number
  unread: number[] // the first few unassigned partitions
  unread_partitions: number // the number of unassigned partitions
}

// Missing reverse proxy settings, each with a configuration line per proxy product.
export interface ProxyReport {
  left_out: { what: string; effect: string; lines: Record<string, string> }[]
}
