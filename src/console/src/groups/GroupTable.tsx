import { count, duration } from '../lib/format'
import { link, type ListView } from '../lib/route'
import { Badge } from '../ui/Status'
import { Table, type Column } from '../ui/Table'
import type { GroupList, GroupRow } from './api'

// Shows Kafka's name for the state. A consumer group with a problem is never green.
export function StateBadge({ state, level = 'ok' }: Pick<GroupRow, 'state' | 'level'>) {
  const healthy = state === 'Stable' ? 'ok' : state === 'Empty' || state === 'Dead' ? 'neutral' : 'info'
  return <Badge tone={level === 'ok' ? healthy : level}>{state}</Badge>
}

export function Lag({ group: { level = 'ok', lag_events: lag } }: { group: Pick<GroupRow, 'level' | 'lag_events'> }) {
  return <span className={level === 'ok' ? undefined : `toned ${level}`}>{count(lag)}</span>
}

const columns: Column<GroupRow>[] = [
  { title: 'Consumer group', sort: 'name', cell: (row) => <a href={link('groups', row.group)}>{row.group}</a> },
  { title: 'State', kind: 'long', sort: 'state', cell: (row) => <StateBadge {...row} /> },
  { title: 'Coordinator', cell: (row) => `Node ${row.coordinator}` },
  { title: 'Members', kind: 'numeric', cell: (row) => count(row.members) },
  { title: 'Lag (records)', kind: 'numeric', sort: 'lag_events', cell: (row) => <Lag group={row} /> },
  { title: 'Lag (time)', kind: 'numeric', sort: 'lag_ms', cell: (row) => duration(row.lag_ms || null) },
]

export function GroupTable({ list, view, empty }: { list: GroupList; view: ListView; empty: string }) {
  return <Table label="Consumer groups" columns={columns} rows={list.groups} rowKey={(row) => row.group} empty={empty} server={{ view, total: list.found }} />
}
