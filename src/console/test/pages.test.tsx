import { equal } from 'node:assert/strict'
import { test } from 'node:test'

import type { ReactNode } from 'react'
import { renderToStaticMarkup } from 'react-dom/server.edge'

import { aclCommand, type AclRow } from '../src/access/acl'
import { Chart } from '../src/charts/Chart'
import type { History } from '../src/charts/history'
import type { Balance, ClusterState } from '../src/cluster/api'
import { ConnectionContext } from '../src/cluster/context'
import { MISSING } from '../src/lib/format'
import type { NodeDetails } from '../src/nodes/api'
import { ClusterLog } from '../src/nodes/ClusterLog'
import { Details } from '../src/nodes/DetailsTab'
import { MovesPanel } from '../src/nodes/Placement'
import { AttentionList, NextSteps } from '../src/overview/AttentionList'
import { OverviewPage } from '../src/overview/OverviewPage'
import type { KafkaRecord } from '../src/records/api'
import { RecordRow } from '../src/records/RecordRow'
import { Loaded } from '../src/ui/States'
import { Table, type Column } from '../src/ui/Table'

// This import is last, because uPlot needs a complete DOM if `window` exists when it loads.
import './browser'

const noop = () => undefined
const NO_FACTOR: Balance = { replication_factor: null, state: 'off', activity: null, obstacles: [], moves: [] }

function shows(page: ReactNode, ...expected: string[]) {
  const html = renderToStaticMarkup(page)
  for (const each of expected) equal(html.includes(each), true, `${each} is missing in ${html}`)
}

function row(overrides: Partial<KafkaRecord>, fields: string[] = []): ReactNode {
  const record: KafkaRecord = { partition: 3, offset: 6140, timestamp: -1, key: null, value: null, headers: [], size: 2048, ...overrides }
  return <RecordRow topic="orders" record={record} expanded fields={fields} onToggle={noop} onFilter={noop} onProduced={noop} />
}

test('markup in a record is escaped', () => {
  for (const text of ['<img src=x onerror=alert(1)>', '{"a": "<img src=x>"}']) {
    const bytes = { text, size: text.length }
    const html = renderToStaticMarkup(row({ key: bytes, value: bytes, headers: [{ name: text, value: bytes }] }))
    equal(html.includes('<img'), false)
    equal(html.split('&lt;img src=x').length > 4, true)
  }
})

test('a record row shows its offset, size, headers, fields and outcome', () => {
  const json = '{"status": "PAID", "total": 12}'
  const record = { value: { text: json, size: json.length }, headers: [{ name: 'trace', value: null }] }
  shows(row(record), '>3<', '>6,140<', '>2 KiB<', '>1<', 'trace', 'href="#/topics/orders/3/6140"', 'Filter by total = 12')
  shows(row(record, ['status']), 'data-field="status">PAID<')
  shows(row({ value: { base64: 'gqJpZAekcGFpZMM=', size: 11, decoded: { format: 'msgpack', text: '{"id": 7, "paid": true}' } } }), 'MessagePack', 'json-key">&quot;id&quot;<', 'json-number">7<', 'json-literal">true<')
  shows(row({}), 'no value', 'a tombstone')
  shows(row({ transaction: 'aborted' }), '>aborted<', 'consumers skip it')
  shows(row({ transaction: 'unknown' }, ['status']), '>undecided<', 'href="#/topics/orders/transactions"')
})

test('an ACL that esctl cannot name gets no command that would remove another one', () => {
  const resource = { resource_type: 'TRANSACTIONAL_ID', resource_name: 't', pattern_type: 'LITERAL' }
  const acl = { ...resource, principal: 'User:ann', host: '10.0.0.0/8', permission: 'ALLOW', operations: ['TWO_PHASE_COMMIT'] }
  const command = (overrides: Partial<AclRow>) => aclCommand('remove', { ...acl, ...overrides })
  equal(command({})?.join(' '), 'acl remove ann two-phase-commit --transactional-id t --host 10.0.0.0/8')
  equal(command({ resource_type: 'USER' }), undefined)
  equal(command({ pattern_type: 'LITERAL', resource_name: 'team-*' }), undefined)
  equal(command({ principal: 'Role:ann' }), undefined)
  equal(command({ principal: 'User:-ann' })?.[2], 'User:-ann')
  equal(command({ principal: 'Group:ann' })?.[2], 'Group:ann')
  equal(command({ principal: 'User:Group:ann' })?.[2], 'User:Group:ann')
})

test('a chart announces values, gaps and marks', () => {
  const history: History = { begin: 0, step_ms: 300_000, points: 3, series: {}, marks: [{ at: 890_000, kind: 'election', text: 'Node 2 leads' }] }
  const series = [
    { label: 'A', values: [1, null, 4] },
    { label: 'B', values: [1, null, null] },
  ]
  shows(<Chart title="Rate" unit="rate" history={history} series={series} />, `A 4/s, B ${MISSING}, Node 2 leads"`, '>Election<')
  shows(<Chart title="Rate" unit="rate" history={history} series={[]} />, 'No data')
})

test('a warning links to its consumer group and topics', () => {
  const topics = [{ topic: 'orders', lag_events: 1200, unread: [3, 5], unread_partitions: 7 }]
  const item = { level: 'warn' as const, kind: 'partitions_unread', sentence: 'Some partitions are unassigned.', next: 'Read.', commands: [], group: 'billing', topics }
  const disk = { level: 'bad' as const, kind: 'disk_fills', sentence: 'It is full.', next: 'Look.', commands: [], node: 2 }
  const page = <AttentionList items={[item, disk]} summaries={[]} muted={[]} muted_count={0} notes={[]} />
  shows(<NextSteps {...item} />, 'href="#/topics/orders/readers"', '1,200 records behind; no member is assigned to partitions 3, 5 and 5 others')
  shows(page, 'href="#/groups/billing"', 'href="#/topics?sort=-bytes_per_day"')
})

test('only sortable columns have a header button', () => {
  const columns: Column<number>[] = [
    { title: 'Number', kind: 'numeric', cell: String, sort: (value) => value },
    { title: 'Word', cell: () => 'x' },
  ]
  shows(<Table label="Numbers" columns={columns} rows={[2, 1]} rowKey={String} empty="" />, '<button type="button">Number', '>Word</th>')
})

test('a value whose refresh failed is marked as stale', () => {
  shows(<Loaded resource={{ value: 7, at: 0, error: 'timed out', denied: false, reload: noop }}>{String}</Loaded>, 'Data is from', 'timed out', 'stale">7<')
})

test('the overview renders before the history arrives', () => {
  const disk = { total_bytes: 4, free_bytes: 1 }
  const node = { id: 1, address: 'a:1', answers: true, leaving: false, version: '1', uptime_ms: 1, disk, disks: [{ ...disk, directory: 'data' }], leads: 1, behind_entries: 0 }
  const machine = { peer_address: 'a:2', rack: null, cpus: 2, memory_limit_bytes: null, load: { memory_bytes: 2048 } }
  const state: ClusterState = {
    ...{ at: 0, level: 'warn', sentence: 'A disk is nearly full.', trouble: ['node 1 is slow'], notes: [], cluster_id: 'c', node: 1, nodes: [{ ...node, ...machine }] },
    ...{ groups: [], topics: 3, partitions: 3, internal_topics: 1, internal_partitions: 1, load: {}, log: [], kafka: 'a:1', may_change: true },
    balance: NO_FACTOR,
  }
  const page = (
    <ConnectionContext value={{ state, error: '' }}>
      <OverviewPage />
    </ConnectionContext>
  )
  shows(page, 'A disk is nearly full.', 'Node 1 is slow.', 'Topics</dt><dd>2<', '75%', '2 KiB', '>Up<')
})

test('the moves panel shows progress, splits and obstacles', () => {
  equal(renderToStaticMarkup(<MovesPanel balance={NO_FACTOR} />), '')
  const move = { raft_group: 4, former_nodes: [1, 2, 3], nodes: [1, 2, 7], splitting_from: null, reason: 'repair', bytes: 2048, copied_percent: 40, remaining_ms: 9000 }
  const split = { ...move, raft_group: 9, former_nodes: [], splitting_from: 5, reason: 'split', copied_percent: null, remaining_ms: null }
  const balance: Balance = { ...NO_FACTOR, replication_factor: 3, state: 'blocked', obstacles: ['node 3 is down'], moves: [move, split] }
  shows(<MovesPanel balance={balance} />, 'Blocked', 'Node 3 is down.', 'Nodes 1, 2, 7', 'repair', '40%', '9 s', 'Raft group 5')
  shows(<MovesPanel balance={{ ...balance, state: null, moves: [] }} />, 'No controller')
})

test('a node page explains why a list is missing', () => {
  const node: NodeDetails = { id: 3, version: '0.4.0', data_cores: [], settings: null, clients: null, clients_dropped: 0, denied: [] }
  shows(<Details node={{ ...node, data_cores: null }} tab="cores" />, 'does not respond')
  shows(<Details node={{ ...node, denied: ['clients'] }} tab="clients" />, 'Alter permission')
})

test('the cluster log adds the changes that only the history has seen', () => {
  const log = [{ at: 900_000, text: 'Node 3 is up again' }, { at: 1000, text: 'Node 1 is up again' }]
  const marks = [{ at: 500_000, text: 'Node 2 became unreachable' }, { at: 903_000, text: 'Node 3 is up again' }]
  const html = renderToStaticMarkup(<ClusterLog state={{ log } as ClusterState} history={{ marks } as History} />)
  equal(html.match(/Node \d/g)?.join(), 'Node 3,Node 2,Node 1')
})

test('a table does not offer to sort one page of several', () => {
  const view = { filter: '', offset: 0, sort: '', setFilter() {}, setOffset() {}, setSort() {} }
  const sortable: Column<number>[] = [{ title: 'Size', sort: (row) => row, cell: (row) => row }]
  const header = (total: number) => renderToStaticMarkup(<Table label="t" columns={sortable} rows={[1, 2]} rowKey={(row) => row} empty="" server={{ view, total }} />).split('<tbody')[0]
  equal(header(2)?.includes('<button'), true)
  equal(header(500)?.includes('<button'), false)
})
