import { DEFINITIONS } from '../lib/definitions'
import { count, duration } from '../lib/format'
import { link, type ListView } from '../lib/route'
import { Badge } from '../ui/Status'
import { Table, type Column } from '../ui/Table'
import type { GroupList, GroupRow } from './api'

const STATES: Record<string, string> = {
  Stable: 'The members have their assignments',
  Empty: 'The consumer group has no members',
  PreparingRebalance: 'The coordinator is waiting for the members to rejoin',
  CompletingRebalance: 'The members are waiting for their assignments',
  Assigning: 'The coordinator is computing a new assignment',
  Reconciling: 'The members are moving to their new assignments',
  Dead: 'The consumer group has been deleted',
}

// Shows Kafka's name for the state. A consumer group with a problem is never green.
export function StateBadge({ state, level = 'ok', muted }: Pick<GroupRow, 'state' | 'level' | 'muted'>) {
  const healthy = state === 'Stable' ? 'ok' : state === 'Empty' || state === 'Dead' ? 'neutral' : 'info'
  return (
    <span title={STATES[state]}>
      <Badge tone={level === 'ok' ? healthy : level}>{state}</Badge> {muted && <Badge>Muted</Badge>}
    </span>
  )
}

export function Lag({ group: { level = 'ok', lag_events: lag } }: { group: Pick<GroupRow, 'level' | 'lag_events'> }) {
  return <span className={level === 'ok' ? undefined : `toned ${level}`}>{count(lag)}</span>
}

const columns: Column<GroupRow>[] = [
  { title: 'Consumer group', sort: 'name', cell: (row) => <a href={link('groups', row.group)}>{row.group}</a> },
  { title: 'State', kind: 'long', sort: 'state', cell: (row) => <StateBadge {...row} /> },
  { title: 'Coordinator', cell: (row) => `Node ${row.coordinator}` },
  { title: 'Members', kind: 'numeric', cell: (row) => count(row.members) },
  { title: 'Lag (records)', tooltip: DEFINITIONS.consumerLag, kind: 'numeric', sort: 'lag_events', cell: (row) => <Lag group={row} /> },
  { title: 'Lag (time)', tooltip: DEFINITIONS.consumerLagTime, kind: 'numeric', sort: 'lag_ms', cell: (row) => duration(row.lag_ms || null) },
]

export function GroupTable({ list, view, empty }: { list: GroupList; view: ListView; empty: string }) {
  return <Table label="Consumer groups" columns={columns} rows={list.groups} rowKey={(row) => row.group} empty={empty} server={{ view, total: list.found }} />
}
