// Shows the nodes of each Raft group, and the moves and splits that are in progress.
import type { Balance, Move, RaftGroup } from '../cluster/api'
import { bytes, count, duration, sentence } from '../lib/format'
import { Panel } from '../ui/Panel'
import { Badge, Notice, type Tone } from '../ui/Status'
import { Table, type Column } from '../ui/Table'
import { NodeLink, Usage } from './cells'

const STATES: Record<NonNullable<Balance['state']>, [Tone, string]> = {
  off: ['neutral', 'No replication factor'],
  paused: ['warn', 'Balancing is paused'],
  balanced: ['ok', 'Balanced'],
  working: ['info', 'Balancing'],
  blocked: ['warn', 'Blocked'],
}

const moveColumns: Column<Move>[] = [
  { title: 'Raft group', cell: (move) => move.raft_group },
  { title: 'From', cell: (move) => (move.former_nodes.length > 0 ? `Nodes ${move.former_nodes.join(', ')}` : `Raft group ${move.splitting_from}`) },
  { title: 'To', cell: (move) => `Nodes ${move.nodes.join(', ')}` },
  { title: 'Reason', cell: (move) => move.reason },
  { title: 'Size', kind: 'numeric', cell: (move) => bytes(move.bytes) },
  { title: 'Copied', kind: 'numeric', cell: (move) => <Usage value={move.copied_percent} /> },
  { title: 'Remaining', kind: 'numeric', cell: (move) => duration(move.remaining_ms) },
]

// A cluster that has every partition on every node has nothing to show here.
export function MovesPanel({ balance }: { balance: Balance }) {
  const { replication_factor: factor, state, activity, obstacles, moves } = balance
  if (factor === null && moves.length === 0 && obstacles.length === 0) return null
  const [tone, label] = state === null ? (['bad', 'No controller'] as const) : STATES[state]
  const summary = (
    <>
      <Badge tone={tone}>{label}</Badge>
      {factor !== null && <small>Replication factor {factor}</small>}
    </>
  )
  return (
    <Panel title="Moves" tools={summary}>
      {obstacles.map((obstacle) => (
        <Notice key={obstacle} tone="warn">
          {sentence(obstacle)}
        </Notice>
      ))}
      {activity !== null && moves.length === 0 && <Notice>{sentence(activity)}</Notice>}
      {moves.length > 0 && <Table label="Moves" columns={moveColumns} rows={moves} rowKey={(move) => move.raft_group} empty="" />}
    </Panel>
  )
}

const raftColumns: Column<RaftGroup>[] = [
  { title: 'Raft group', cell: ({ group }) => group },
  { title: 'Leader', cell: ({ leader }) => <NodeLink id={leader} /> },
  { title: 'Voters', cell: ({ voters }) => voters.join(', ') },
  { title: 'Partitions', kind: 'numeric', cell: (group) => count(group.partitions) },
  { title: 'Size', kind: 'numeric', cell: (group) => bytes(group.bytes) },
  { title: 'Term', kind: 'numeric', cell: ({ term }) => count(term) },
  { title: 'Leader for', kind: 'numeric', cell: (group) => duration(group.elected_ms) },
]

export function RaftGroupsPanel({ groups }: { groups: RaftGroup[] }) {
  return (
    <Panel title="Raft groups">
      <Table label="Raft groups" columns={raftColumns} rows={groups} rowKey={({ group }) => group} empty="No node is reachable." />
    </Panel>
  )
}
