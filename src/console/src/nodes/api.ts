export interface Replica {
  group: number
  role: 'leader' | 'follower' | 'learner'
  leader: number | null
  term: number
  partitions: number
}

export interface DataCore {
  core: number
  cpu: number | null // this field and the next are null unless the core is pinned
  numa_node: number | null
  cpu_percent: number | null
  spins: boolean // the core uses its CPU even while it is idle
  connections: number | null
  raft_groups: Replica[]
}

export interface NodeSetting {
  name: string
  value: string | null
  default: string | null
  source: 'default' | 'file' | 'cluster' | 'node'
  changed: boolean
  secret: boolean
  dynamic: boolean
  explanation: string
}

export interface Client {
  host: string
  principal: string
  client_id: string
  software_name: string
  software_version: string
  connections: number
  idle_ms: number
}

// A list is null if the node is down or `denied` names it.
export interface NodeDetails {
  id: number
  version: string
  data_cores: DataCore[] | null
  settings: NodeSetting[] | null
  clients: Client[] | null
  clients_dropped: number
  denied: string[]
}
