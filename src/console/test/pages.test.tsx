import { equal } from 'node:assert/strict'
import { test } from 'node:test'

import type { ReactNode } from 'react'
import { renderToStaticMarkup } from 'react-dom/server.edge'

import './browser'

import { removeCommand } from '../src/Access'
import type { ClusterState, EventRecord, History } from '../src/api'
import { Chart } from '../src/Chart'
import { EventLine } from '../src/events/EventLine'
import { NeedsYou, Overview } from '../src/Overview'
import { Table, type Column } from '../src/parts'

const nothing = () => undefined
const cluster = { cluster_id: 'c', kafka: 'localhost:9092', may_change: true }

function shows(page: ReactNode, ...wanted: string[]) {
  const html = renderToStaticMarkup(page)
  for (const each of wanted) equal(html.includes(each), true, `${each} is missing in ${html}`)
}

function line(record: Partial<EventRecord>, columns: string[] = []): ReactNode {
  const event: EventRecord = { partition: 3, offset: 6140, timestamp: -1, key: null, value: null, headers: [], size: 2048, ...record }
  return <EventLine topic="orders" cluster={cluster} record={event} begin columns={columns} opened={nothing} filter={nothing} stored={nothing} />
}

test('text of users is text, wherever it stands', () => {
  const text = '<img src=x onerror=alert(1)>'
  const bytes = { text, size: text.length }
  const html = renderToStaticMarkup(line({ key: bytes, value: bytes, headers: [{ name: text, value: bytes }] }))
  equal(html.includes('<img'), false)
  equal(html.split('&lt;img src=x').length > 4, true)
})

test('an event in a line has its place, size and headers, and its fields as columns', () => {
  const json = '{"status": "PAID", "total": 12}'
  const record = { value: { text: json, size: json.length }, headers: [{ name: 'trace', value: null }] }
  shows(line(record), '3:6140', '2.0 KiB', '1 header', 'trace', 'href="#/topics/orders/3/6140"', 'Filter by total = 12')
  shows(line(record, ['status']), '<small>status </small>PAID')
  shows(line({ value: { base64: 'gqJpZAekcGFpZMM=', size: 11 } }), 'MessagePack', '{&quot;id&quot;: 7, &quot;paid&quot;: true}')
  shows(line({}), 'no value', 'a tombstone')
  shows(line({ transaction: 'aborted' }), '>aborted<', 'consumers skip it')
  shows(line({ transaction: 'unknown' }), '>undecided<', 'href="#/topics/orders/transactions"')
})

test('an ACL that esctl cannot name gets no command that would remove another one', () => {
  const acl = { resource_type: 'TRANSACTIONAL_ID', resource_name: 't', pattern_type: 'LITERAL', principal: 'User:ann', host: '10.0.0.0/8', permission: 'ALLOW', operations: ['TWO_PHASE_COMMIT'] }
  equal(removeCommand(acl, cluster.kafka).includes('acl remove ann two-phase-commit --transactional-id t --host 10.0.0.0/8'), true)
  equal(removeCommand({ ...acl, resource_type: 'USER' }, cluster.kafka), '')
  equal(removeCommand({ ...acl, principal: 'Role:ann' }, cluster.kafka), '')
  equal(removeCommand({ ...acl, principal: 'Group:ann' }, cluster.kafka).includes('acl remove Group:ann '), true)
  equal(removeCommand({ ...acl, principal: 'User:Group:ann' }, cluster.kafka).includes('acl remove User:Group:ann '), true)
})

test('a curve has gaps where nothing is known, and tells what happened', () => {
  const history: History = { begin: 0, step_ms: 300_000, series: {}, marks: [{ at: 600_000, kind: 'election', text: 'Node 2 leads Raft group 0' }] }
  const chart = <Chart label="Rate" history={history} lines={[{ name: '', values: [1, null, 4] }]} format={String} />
  shows(chart, 'd="M0,74.0M2,2.0"', 'maximum 4', ': 4. Node 2 leads Raft group 0"')
  shows(<Chart label="Rate" history={history} lines={[]} format={String} />, 'No data yet')
})

test('what needs somebody leads to the group, and to the topics on which it is behind', () => {
  const topics = [{ topic: 'orders', lag_events: 1200, unread: [3, 5], unread_partitions: 7 }]
  const item = { level: 'warn' as const, kind: 'partitions_unread', sentence: 'Some partitions are unassigned.', next: 'Read.', commands: [], group: 'billing', topics }
  const disk = { level: 'bad' as const, kind: 'disk_fills', sentence: 'It is full.', next: 'Look.', commands: [], node: 2 }
  const page = <NeedsYou items={[item, disk]} kafka="a:1" />
  shows(page, 'href="#/groups/billing"', 'href="#/topics/orders/readers"', '1,200 records behind; no member is assigned to partitions 3, 5 and 5 others')
  shows(page, 'href="#/topics?sort=-bytes_per_day"')
})

test('a table says by what it can be sorted', () => {
  const columns: Column<number>[] = [
    { name: 'Number', cell: String, right: true, by: (row) => row },
    { name: 'Word', cell: () => 'x' },
  ]
  shows(<Table label="Numbers" columns={columns} rows={[2, 1]} id={String} none="" />, '<button type="button" class="plain">Number', '>Word</th>')
})

test('the first screen is there before any day of history is', () => {
  const node = { id: 1, address: 'a:1', answers: true, leaving: false, version: '1', uptime_ms: 1, cores: 1, disk: { total_bytes: 4, free_bytes: 1 }, disks: [], leads: 1, behind_entries: 0 }
  const state: ClusterState = {
    ...{ at: 0, level: 'warn', sentence: 'A disk is nearly full.', trouble: [], notes: [], cluster_id: 'c', node: 1, nodes: [node] },
    ...{ groups: [], topics: 3, partitions: 3, events: 5, events_per_second: 0, p99_ms: null, log: [], kafka: 'a:1', may_change: true },
  }
  shows(<Overview live={{ state, lost: '' }} />, 'A disk is nearly full.', '25 %', 'up, leads 1 Raft group')
})
