import type { Payload } from '../bytes/shape'

// A key, value or header value, as text or as base64. `size` is the length before truncation.
export type Bytes = Payload

export interface KafkaRecord {
  partition: number
  offset: number
  timestamp: number
  key: Bytes | null
  value: Bytes | null
  headers: { name: string; value: Bytes | null }[]
  size: number // the total of key, value and headers
  transaction?: 'aborted' | 'undecided' | 'unknown' | undefined // absent for committed and non-transactional records
}

// Records, newest first. A cursor such as "0:12,3:7" lists one offset per partition.
export interface RecordPage {
  events: KafkaRecord[]
  searched: number
  before: string | null // the cursor for older records, or null if there are none
  after: string // the cursor for newer records
  newer: number // the number of offsets after this page
}

export interface SearchProgress {
  searched: number
  share: number // the completed fraction
  reached: number | null // the timestamp that the scan has reached
  hits: number
  left_ms: number | null
}

export interface SearchReport {
  missing_fields?: string[]
  partly_decoded?: number
  undecoded?: number
  hints?: string[]
  filter_error?: string
}

export interface SearchEnd extends SearchReport {
  reason: string
  behind: string | null // the cursor that continues the search, or null if it is complete
  searched: number
}
