export interface Disk {
  total_bytes: number
  free_bytes: number
}

type TrafficSeries = 'events_per_second' | 'bytes_in_per_second' | 'bytes_out_per_second' | 'p50_ms' | 'p99_ms' | 'behind_ms'
type ResourceSeries = 'cpu_percent' | 'memory_bytes' | 'connections' | 'disk_used_bytes' | 'disk_free_bytes'

// The latest value of each series in the history.
export type Load = Partial<Record<TrafficSeries | ResourceSeries, number | null>>

export interface NodeState {
  id: number
  address: string
  peer_address: string | null
  rack: string | null
  console_url?: string | null // null if the node is down or its console is not reachable from other machines
  answers: boolean
  leaving: boolean
  version: string
  uptime_ms: number
  cpus: number | null
  memory_limit_bytes: number | null
  load: Load
  disk: Disk | null // the disk of the data directory
  disks: (Disk & { directory: string })[]
  leads: number
  behind_entries: number | null // null: a leader does not know the position of this node
}

export interface RaftGroup {
  group: number
  leader: number | null
  term: number
  elected_ms: number | null
  voters: number[]
  nodes: number[] // the nodes that are to have a replica, with the preferred leader first
  partitions: number | null
  bytes: number | null
}

export interface Move {
  raft_group: number
  former_nodes: number[] // empty if the Raft group only splits
  nodes: number[]
  splitting_from: number | null
  reason: string
  bytes: number | null
  copied_percent: number | null
  remaining_ms: number | null
}

export interface Balance {
  replication_factor: number | null
  state: 'off' | 'paused' | 'balanced' | 'working' | 'blocked' | null // null without a controller
  activity: string | null
  obstacles: string[]
  moves: Move[]
}

export type Level = 'ok' | 'warn' | 'bad'

export interface ClusterState {
  at: number
  hidden?: boolean // the user lacks Describe on the cluster, so only `sentence` is meaningful
  level: Level
  sentence: string
  trouble: string[] // all problems; `sentence` names the first
  notes: string[] // notices that do not indicate a failure
  cluster_id: string
  node: number // the node that serves this page
  nodes: NodeState[]
  groups: RaftGroup[]
  balance: Balance
  topics: number | null
  partitions: number
  internal_topics: number | null
  internal_partitions: number | null
  load: Load
  log: { at: number; text: string }[]
  kafka: string
  may_change: boolean
}
