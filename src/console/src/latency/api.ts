export interface Scope {
  node?: number
  topic?: string
}

export interface Cause {
  api: string
  stage: string
  node: number
  requests: number
  total: number // all slow requests of the API
  sentence: string
  advice: string
}

// Each `text` is a phrase such as "the disk of node 2".
export interface RecordedRequest {
  start_us: number
  latency_us: number
  weight: number // the number of slow requests that this one stands for; 0 if it was not slow
  stage: string
  text: string
  node: number
  core: number
  raft_group: number | null
  bytes: number
  topics: string[]
  spans: { stage: string; duration_us: number; text: string }[]
  events: { event: string; begin_us: number; end_us: number; active_us: number; text: string }[]
}

export interface MissingNode {
  node: number
  reason: string
}

export interface SlowReport {
  from_ms: number
  causes: Cause[]
  requests: RecordedRequest[] // the slowest first
  nodes: { node: number; recorded_since_ms: number }[]
  missing: MissingNode[]
}

export interface BudgetWindow {
  requests: number
  over: number
  holds: boolean
}

export interface Budget {
  node: number | null
  topic: string | null
  budget_us: number
  hour: BudgetWindow
  day: BudgetWindow
}
