// What a node answers, and how it is asked. docs/reference/http-api.md describes these resources.

export interface Disk {
  total_bytes: number
  free_bytes: number
}

export interface NodeState {
  id: number
  address: string
  answers: boolean
  leaving: boolean
  version: string
  uptime_ms: number
  cores: number
  disk: Disk | null // with the data
  disks: (Disk & { directory: string })[] // all that it uses
  leads: number
  behind_entries: number | null // null: a leader does not know the position of this node
}

export interface RaftGroup {
  group: number
  leader: number | null
  term: number
  elected_ms: number | null
  voters: number[]
}

export type Level = 'ok' | 'warn' | 'bad'

export interface ClusterState {
  at: number
  hidden?: boolean // the user has no right to it: the sentence says so, and the rest says nothing
  level: Level
  sentence: string
  trouble: string[] // the sentence names the first
  notes: string[] // worth knowing, though nothing has failed
  cluster_id: string
  node: number // that answers
  nodes: NodeState[]
  groups: RaftGroup[]
  topics: number | null
  partitions: number
  events: number
  events_per_second: number
  p99_ms: number | null
  log: { at: number; text: string }[]
  kafka: string
  may_change: boolean
}

// What an action needs to know.
export type Cluster = Pick<ClusterState, 'cluster_id' | 'kafka' | 'may_change'>

export interface TopicRow {
  name: string
  partitions: number
  replicas: number
  without_leader: number
  behind: number
  events: number
  end: number
  bytes: number | null // on one node; null, as those below: not measured yet
  events_per_second: number | null
  bytes_per_day: number | null
}

export interface TopicPage {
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
  known: boolean // no: partitions without a leader do not tell what they have, and are not counted
  compacted: boolean // then there are fewer events than offsets
  bytes: number | null
  events_per_second: number | null
  bytes_per_day: number | null
  newest_ms?: number | null
  retention: { words: string } | null // null: not to be told
  partitions: PartitionRow[]
}

export interface Setting {
  name: string
  value: string | null
  source: string // who set it
  is_read_only: boolean
}

export interface GroupRow {
  group: string
  state: string
  coordinator: number
  members?: number | null
  level?: Level // there with the lag, where that is known
  lag_events?: number
  lag_ms?: number | null
}

export interface GroupPage {
  total: number
  found: number
  groups: GroupRow[]
}

export interface GroupPartition {
  topic: string
  partition: number
  committed: number | null // null before the first commit
  end: number | null
  lag_events: number | null
  lag_ms: number | null
  member: string | null
}

export interface Group {
  group: string
  state: string
  level: Level
  sentence: string // why; empty when all is well
  assignor: string
  lag_events: number
  lag_ms: number | null
  members: { id: string; instance: string | null; client_id: string; host: string; partitions: number }[]
  topics: string[]
  committed: number // sum of all offsets
  total: number
  partitions: GroupPartition[] // of the page
}

export interface Reset {
  executed: boolean
  partitions: { partition: number; from: number | null; to: number }[]
}

// Text where the bytes are text, else base64; the size is that of the whole.
export interface Bytes {
  text?: string
  base64?: string
  size: number
}

export interface EventRecord {
  partition: number
  offset: number
  timestamp: number
  key: Bytes | null
  value: Bytes | null
  headers: { name: string; value: Bytes | null }[]
  size: number // of key, value and headers
  transaction?: 'aborted' | 'undecided' | 'unknown' | undefined // without it the event counts
}

// In one partition. Null: the user may not see its id, or its coordinator has not told.
export interface OpenTransaction {
  transactional_id: string | null
  producer_id: number
  producer_epoch: number
  partition: number
  first_offset: number
  open_ms: number | null
  timeout_ms: number | null
}

export interface TransactionPage {
  open: OpenTransaction[] // the oldest first
  found: number
  complete: boolean // the leaders of all partitions have answered
}

// The newest events first. A position is written as "0:12,3:7": offsets of partitions.
export interface EventPage {
  events: EventRecord[]
  searched: number
  before: string | null // where older ones are; null: there are none
  after: string // where those are that come behind these
  newer: number // offsets from there on
}

// How far a search has come.
export interface Progress {
  searched: number
  share: number // of all that is to be searched
  reached: number | null // the time of the events that it looks at
  hits: number
  left_ms: number | null
}

export interface SearchEnd {
  reason: string
  behind: string | null // where it can go on; null: nothing is left
  searched: number
}

// What somebody has to do something about, the worst first.
export interface Attention {
  items: {
    level: 'warn' | 'bad'
    kind: string
    sentence: string
    next: string
    commands: string[][] // the words behind `esctl`
    group?: string
    node?: number
    transactional_id?: string
    topic?: string // in which its transaction is open
    topics?: LateTopic[] // on which the group is behind
  }[]
}

export interface LateTopic {
  topic: string
  lag_events: number
  unread: number[] // partitions that no member of the group has, though it has members; the first ones
  unread_partitions: number // all of them
}

export type Series = (number | null)[] // null: nobody knows

export interface History {
  begin: number
  step_ms: number
  series: Record<string, Series>
  nodes?: { id: number; series: Record<string, Series> }[]
  marks: { at: number; kind: string; text: string }[]
}

// What a proxy on the way to the node has left out, with a line for each kind of proxy.
export interface ProxyReport {
  left_out: { what: string; effect: string; lines: Record<string, string> }[]
}

export interface Emptying {
  events: number
  partitions: { partition: number; first: number; to: number }[]
}

export interface Session {
  user: string | null // null: nobody has logged in
  needs_login: boolean
  takes_passwords: boolean // others cannot read what is sent here
  single_sign_on?: string[] // the names of the issuers
}

export interface User {
  name: string
  administrator: boolean
  locked: boolean
  mechanisms: string[] // none: the user has no password
  groups: string[]
}

export interface UserPage {
  total: number
  found: number
  users: User[]
  rights: string | null // off, observe, on; null: not to be told
}

export interface Refusal {
  principal: string
  host: string
  operation: string
  resource_type: string
  resource_name: string
  refused: boolean // no: rules are only observed
  list_only?: boolean // the request would succeed, but its response would omit the resource
  times: number
  last_ms: number
}

// As REST v3 has them.
export interface Rule {
  resource_type: string
  resource_name: string
  pattern_type: string
  principal: string
  host: string
  operation: string
  permission: string
}

export class Refused extends Error {
  constructor(
    message: string,
    readonly status: number,
  ) {
    super(message)
    this.name = 'Refused'
  }
}

// Only the node's own pages can send it: without it nothing is changed by their cookie.
export const OWN = { 'X-EventStreamCore-Console': '1' }

export const LOGGED_OUT = 'logged-out' // an event of the window

// In the node's own words.
export async function refusal(answer: Response): Promise<Refused> {
  if (answer.status === 401) window.dispatchEvent(new Event(LOGGED_OUT))
  const text = await answer.text()
  let message = text
  try {
    message = (JSON.parse(text) as { message: string }).message
  } catch {
    // Not every answer is JSON: that of a proxy, say.
  }
  return new Refused(message || `${answer.status} ${answer.statusText}`, answer.status)
}

// Where a resource is: beside this page, which a proxy may have below any path.
export function at(path: string): string {
  return new URL(`.${path}`, window.location.href).href
}

const ADDRESS_MAX = 4000 // characters; nodes and proxies take little more

export function isLong(path: string): boolean {
  return at(path).length > ADDRESS_MAX
}

// The parameters of a long address go in the body: positions in many partitions, say.
export function get(path: string, options: RequestInit = {}): Promise<Response> {
  if (!isLong(path)) return fetch(at(path), { headers: OWN, ...options })
  const [resource = '', parameters] = path.split('?')
  return fetch(at(resource), { headers: OWN, ...options, method: 'POST', body: new URLSearchParams(parameters) })
}

// Throws Refused.
export async function ask<T>(path: string, method = 'GET', body?: unknown): Promise<T> {
  // Browsers take these names for directories, however they are written, and would ask for something else.
  if (/\/\.\.?([/?]|$)/.test(path)) throw new Refused('Browsers do not support the names "." and ".." in a URL. Use esctl instead.', 400)
  const request: RequestInit = { method, headers: OWN }
  if (body !== undefined) {
    request.body = JSON.stringify(body)
    request.headers = { ...OWN, 'Content-Type': 'application/json' }
  }
  const answer = await (method === 'GET' ? get(path) : fetch(at(path), request))
  if (!answer.ok) throw await refusal(answer)
  const text = await answer.text()
  return (text === '' ? undefined : JSON.parse(text)) as T
}

export function query(parameters: Record<string, string | number | undefined>): string {
  const given = Object.entries(parameters).filter(([, value]) => value !== undefined && value !== '')
  return new URLSearchParams(given.map(([name, value]) => [name, String(value)])).toString()
}

export const part = encodeURIComponent
