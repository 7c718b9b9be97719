// Fields are null if the user may not see them or the coordinator did not respond.
export interface TransactionRow {
  transactional_id: string | null
  producer_id: number
  producer_epoch: number
  open_ms: number | null
  timeout_ms: number | null
}

export interface Transaction extends TransactionRow {
  transactional_id: string
  state: string
  started_ms: number | null
  topic_count: number
  topics: { topic: string; partitions: number[] }[] // up to 20
}

export interface TransactionList {
  transactions: Transaction[] // the oldest first
  total: number
  found: number
  complete: boolean // all coordinators responded
}

export interface PartitionTransaction extends TransactionRow {
  partition: number
  first_offset: number
}

export interface TopicTransactionList {
  open: PartitionTransaction[] // the oldest first
  found: number
  complete: boolean // the leaders of all partitions responded
}
