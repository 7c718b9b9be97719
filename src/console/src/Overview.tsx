// The first screen: how the cluster is, what needs somebody, and how the day was.
import type { Attention, ClusterState, History, LateTopic, Level, NodeState } from './api'
import { Chart } from './Chart'
import { usePolled, type Live } from './live'
import { Card, Command, Figure, useTitle } from './parts'
import { Proxy } from './Proxy'
import { link, linkWith } from './route'
import { compact, count, duration, esctl, free, moment, sentence, several } from './text'

const ATTENTION_MS = 5000
const HISTORY_MS = 60_000

function NodeTile({ node }: { node: NodeState }) {
  return (
    <li className={`tile ${node.answers ? 'ok' : 'bad'}`}>
      <strong>Node {node.id}</strong>
      <span>{node.answers ? `up, leads ${several(node.leads, 'Raft group')}` : 'unreachable'}</span>
      <small>{node.address}</small>
      {node.disks.length > 1
        ? node.disks.map((disk) => (
            <small key={disk.directory}>
              {free(disk)} free at {disk.directory}
            </small>
          ))
        : node.disk && <small>{free(node.disk)} of disk space free</small>}
      {node.behind_entries !== null && node.behind_entries > 200 && <small>{count(node.behind_entries)} Raft entries behind</small>}
    </li>
  )
}

export function ClusterLog({ state }: { state: ClusterState }) {
  if (state.log.length === 0) return <p className="quiet">No elections or node failures have been observed.</p>
  return (
    <ol className="log">
      {state.log.slice(0, 12).map((event) => (
        <li key={`${event.at} ${event.text}`}>
          <time dateTime={new Date(event.at).toISOString()}>{moment(event.at)}</time> {event.text}
        </li>
      ))}
    </ol>
  )
}

type Item = Attention['items'][number]

function placeOf({ kind, group, node, topic }: Item): [string, string] | undefined {
  if (topic !== undefined) return [link('topics', topic, 'transactions'), 'View topic']
  if (group !== undefined) return [link('groups', group), 'View consumer group']
  if (kind === 'disk_fills') return [linkWith({ sort: '-bytes_per_day' }, 'topics'), 'View topics by growth']
  return node === undefined ? undefined : [link('nodes'), 'View nodes']
}

// Its sentence changes with each event, and what somebody has just clicked shall stay.
function keyOf({ kind, group, node, transactional_id: id, sentence: text }: Item): string {
  return JSON.stringify([kind, group ?? node ?? id ?? text])
}

function unreadOf({ unread, unread_partitions: all }: LateTopic): string {
  if (all === 0) return ''
  const others = all > unread.length ? ` and ${several(all - unread.length, 'other')}` : ''
  return `; no member is assigned to partition${all === 1 ? '' : 's'} ${unread.join(', ')}${others}`
}

function LateTopics({ topics }: { topics: LateTopic[] }) {
  return (
    <ul aria-label="Lag by topic">
      {topics.map((late) => (
        <li key={late.topic}>
          <a href={link('topics', late.topic, 'readers')}>{late.topic}</a>: {several(late.lag_events, 'record')} behind{unreadOf(late)}
        </li>
      ))}
    </ul>
  )
}

const SIGNS: Record<Level, string> = { ok: '', warn: 'Warning', bad: 'Critical' }

export function NeedsYou({ items, kafka }: { items: Item[]; kafka: string }) {
  if (items.length === 0) return null
  return (
    <Card title="Needs attention">
      <ol className="needs">
        {items.map((item) => {
          const [address, name] = placeOf(item) ?? []
          return (
            <li key={keyOf(item)} className={item.level}>
              <p>
                <strong className={`state ${item.level}`}>{SIGNS[item.level]}</strong> {item.sentence}
              </p>
              <p>
                {item.next} {address && <a href={address}>{name}</a>}
              </p>
              {item.topics && <LateTopics topics={item.topics} />}
              {item.commands.map((words) => (
                <Command key={words.join(' ')} line={esctl(kafka, ...words)} />
              ))}
            </li>
          )
        })}
      </ol>
    </Card>
  )
}

const freeShare = (free: number | null | undefined, all: number | null | undefined) => (typeof free === 'number' && all ? (100 * free) / all : null)

function Figures({ state, history }: { state: ClusterState; history: History | undefined }) {
  const led = state.groups.length > 0 && state.groups.every((group) => group.leader !== null) // only leaders tell what there is
  const line = (name: string) => [{ name: '', values: history?.series[name] ?? [] }]
  const disks = (history?.nodes ?? []).map(({ id, series }) => ({
    name: `node ${id}:`,
    values: (series['disk_free_bytes'] ?? []).map((value, index) => freeShare(value, series['disk_bytes']?.[index])),
  }))
  const least = state.nodes.flatMap((node) => freeShare(node.disk?.free_bytes, node.disk?.total_bytes) ?? [])
  const stored = state.events < 0 ? 'an unknown number of' : compact(state.events)
  return (
    <dl className="figures">
      <Figure name="Records per second" value={led ? compact(state.events_per_second) : 'unknown'} metric="esc_produced_records_total">
        {history && <Chart label="Records per second" history={history} lines={line('events_per_second')} format={compact} />}
      </Figure>
      <Figure name="Produce latency, p99 (this node)" value={state.p99_ms === null ? 'no producers' : duration(state.p99_ms)} metric="esc_produce_latency_seconds">
        {history && <Chart label="Produce latency, p99" history={history} lines={line('p99_ms')} format={duration} />}
      </Figure>
      <Figure name="Total consumer lag (records)" metric="esc_consumer_group_lag_events">
        {history && <Chart label="Consumer lag" history={history} lines={line('lag_events')} format={compact} />}
      </Figure>
      <Figure name="Disk free" value={least.length === 0 ? 'unknown' : `${Math.floor(Math.min(...least))} %`} metric="esc_disk_free_bytes">
        {history && <Chart label="Disk free" history={history} lines={disks} format={(share) => `${Math.floor(share)} %`} least={100} low />}
      </Figure>
      <Figure name="Topics" value={state.topics === null ? 'unknown' : count(state.topics)}>
        <span className="quiet">{led ? `with ${several(state.partitions, 'partition')} and ${stored} records` : 'The partition count is unknown.'}</span>
      </Figure>
    </dl>
  )
}

export function Overview({ live }: { live: Live }) {
  useTitle('Overview')
  const { value: attention } = usePolled<Attention>('/api/attention', ATTENTION_MS)
  const { value: history } = usePolled<History>('/api/history', HISTORY_MS)
  const { state } = live
  if (!state) return <p className="quiet">Loading...</p>
  if (state.hidden) {
    return (
      <>
        <h1>Overview</h1>
        <p>
          {state.sentence} You can still view your <a href={link('topics')}>topics</a> and <a href={link('groups')}>consumer groups</a>.
        </p>
        {attention && <NeedsYou items={attention.items} kafka={state.kafka} />}
      </>
    )
  }
  const more = [...(attention ? [] : state.trouble.slice(1)), ...state.notes]
  return (
    <>
      <div className={`sentence ${state.level}`} role="status">
        <h1>{state.sentence}</h1>
        {more.map((text) => (
          <p key={text}>{sentence(text)}</p>
        ))}
      </div>
      {attention && <NeedsYou items={attention.items} kafka={state.kafka} />}
      <ul className="tiles" aria-label="Nodes">
        {state.nodes.map((node) => (
          <NodeTile key={node.id} node={node} />
        ))}
      </ul>
      <Figures state={state} history={history} />
      <Card title="Recent cluster changes">
        <ClusterLog state={state} />
      </Card>
      <Proxy />
    </>
  )
}
