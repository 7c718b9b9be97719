// Problems that need an operator, most severe first.
export interface Attention {
  items: {
    level: 'warn' | 'bad'
    kind: string
    sentence: string
    next: string
    commands: string[][] // esctl arguments
    group?: string
    node?: number
    transactional_id?: string
    topic?: string // the topic with the open transaction
    topics?: TopicLag[] // the topics on which the consumer group lags
  }[]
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
