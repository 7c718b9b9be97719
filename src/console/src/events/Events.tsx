// The events of a topic: the newest and those that come, or from a place on; searched, saved, and sent from here.
import { useCallback, useMemo, useState } from 'react'

import type { Cluster, EventRecord } from '../api'
import { Card, Command, Field, SearchField, Trouble, useTitle } from '../parts'
import { amend, link, linkWith, useRoute } from '../route'
import { compact, count } from '../text'
import { lasting, placeOf, typedAgain } from '../typed'
import { Columns, remembered } from './Columns'
import { EventLine, type LineOptions } from './EventLine'
import { both } from './json'
import type { Wish } from './listing'
import { placeIn } from './position'
import { whole } from './record'
import { saveCsv, saveJson } from './save'
import { SendEvent, type Stored } from './Send'
import { Still } from './Still'
import { passed, reading, readingLine, told } from './told'
import { useListing, useReader } from './useListing'

function Save({ topic, records }: { topic: string; records: EventRecord[] }) {
  const [busy, setBusy] = useState(false)
  const [trouble, setTrouble] = useState('')
  const save = async (write: typeof saveJson) => {
    setBusy(true)
    setTrouble('')
    try {
      const all: EventRecord[] = []
      for (const record of records) all.push(await whole(topic, record))
      write(topic, all)
    } catch (error) {
      setTrouble(`The records could not be saved. ${(error as Error).message}`)
    }
    setBusy(false)
  }
  return (
    <>
      <button disabled={busy || records.length === 0} onClick={() => void save(saveJson)}>
        Save as JSON
      </button>
      <button disabled={busy || records.length === 0} onClick={() => void save(saveCsv)}>
        Save as CSV
      </button>
      {trouble && <Trouble text={trouble} />}
    </>
  )
}

interface Look {
  wish: Wish
  typed: string // the place, as somebody types it
  setTyped: (place: string) => void
  event: string // the one that a link leads to
  columns: string[]
  change: (parameters: Record<string, string>) => void
}

// What the link says: "topics/orders?text=paid", or "topics/orders/3/6140" for an event.
function useLook(topic: string): Look {
  const { parts, parameters } = useRoute()
  const [, , partition, offset] = parts
  const event = offset !== undefined && /^\d+$/.test(partition ?? '') ? `${partition}:${offset}` : ''
  const text = (name: string) => parameters.get(name) ?? ''
  const from = event ? (offset ?? '') : text('from')
  const [last, setLast] = useState('')
  const typed = typedAgain(from, last)
  const place = useMemo(() => (from === '' ? '' : (placeOf(from) ?? from)), [from])
  const chosen = parameters.get('columns')
  const columns = useMemo(() => chosen?.split(',').filter(Boolean) ?? remembered(topic), [chosen, topic])
  const wish: Wish = { topic, from: place, partition: event ? (partition ?? '') : text('partition'), key: text('key'), text: text('text'), where: text('where') }
  const change = useCallback(
    (changed: Record<string, string>) => {
      if (!event) return amend(changed)
      const [in_partition = '', begin = ''] = event.split(':')
      window.location.hash = linkWith({ partition: in_partition, from: begin, ...changed }, 'topics', topic)
    },
    [event, topic],
  )
  const setTyped = useCallback(
    (now: string) => {
      setLast(now)
      change({ from: lasting(now) })
    },
    [change],
  )
  return { wish, typed, setTyped, event, columns, change }
}

const PLACES = ['start', '10min', '1h', '1d', '14:30', 'yesterday 14:30']

function Filters({ look, again }: { look: Look; again: () => void }) {
  const { wish, typed, setTyped, change } = look
  const setters = useMemo(() => {
    const set = (name: string) => (value: string) => change({ [name]: value })
    return { partition: set('partition'), key: set('key'), text: set('text'), where: set('where') }
  }, [change])
  const filtered = wish.from + wish.partition + wish.key + wish.text + wish.where !== ''
  return (
    <div className="fields">
      <SearchField label="From" value={typed} set={setTyped} proposed={PLACES} holder="newest, live" />
      <Field label="Partition" value={wish.partition} set={setters.partition} type="number" />
      <SearchField label="Key equals" value={wish.key} set={setters.key} />
      <SearchField label="Contains text" value={wish.text} set={setters.text} />
      <SearchField label="Filter" value={wish.where} set={setters.where} holder="status = PAID and total > 100" />
      {filtered && (
        <button
          onClick={() => {
            change({ from: '', partition: '', key: '', text: '', where: '' })
            again()
          }}
        >
          Clear filters
        </button>
      )}
    </div>
  )
}

function SentTo({ topic, place }: { topic: string; place: Stored }) {
  return (
    <p role="status">
      Stored in partition {place.partition_id} at{' '}
      <a href={link('topics', topic, place.partition_id, place.offset)}>offset {count(place.offset)}</a>, on a majority of the nodes.
    </p>
  )
}

function Listed({ look, made, paused, options }: { look: Look; made: number; paused: boolean; options: Omit<LineOptions, 'opened' | 'filter' | 'columns'> }) {
  const { wish, event, columns, change } = look
  const [list, shown] = useListing(wish, made)
  const reader = useReader(list, shown, paused)
  const filter = useCallback((condition: string) => change({ where: both(wish.where, condition) }), [change, wish.where])
  const showNewest = () => {
    reader.top()
    list?.newest()
  }
  return (
    <>
      <div className="buttons">
        <Columns topic={wish.topic} records={shown.records} columns={columns} set={(now) => change({ columns: now.join(',') })} />
        <Save topic={wish.topic} records={shown.records} />
      </div>
      {shown.trouble ? (
        <Trouble text={shown.trouble} />
      ) : (
        <p className="quiet" role="status">
          {reader.reads && wish.from === '' ? reading(shown) : told(wish, shown)}
        </p>
      )}
      {shown.progress && <progress value={shown.progress.share} aria-label="Search progress" />}
      {event && shown.records.length > 0 && !shown.records.some((record) => placeIn(record) === event) && <p>Record {event} no longer exists. The list starts at the next record.</p>}
      {shown.passed > 0 && <p className="quiet">{passed(shown)}</p>}
      {shown.earlier && (
        <button disabled={shown.busy} onClick={() => list?.earlier()}>
          Older records
        </button>
      )}
      <div>
        <div className="newer">
          {reader.held && shown.waiting > 0 && (
            <button className="primary" onClick={showNewest}>
              {compact(shown.waiting)} newer
            </button>
          )}
        </div>
        <Still label="Records" still={wish.from !== ''} list={reader.setBox} moved={reader.moved}>
          {shown.records.map((record) => (
            <EventLine
              key={placeIn(record)}
              record={record}
              begin={placeIn(record) === event}
              columns={columns}
              opened={reader.opened}
              filter={filter}
              {...options}
            />
          ))}
        </Still>
      </div>
      {shown.more && shown.records.length > 0 && (
        <button disabled={shown.busy} onClick={() => list?.more()}>
          {wish.from === '' ? 'Older records' : 'Newer records'}
        </button>
      )}
    </>
  )
}

export function Events({ topic, made, cluster }: { topic: string; made: number; cluster: Cluster }) {
  useTitle(`${topic}, records`)
  const look = useLook(topic)
  const [paused, setPaused] = useState(false)
  const [sent, setSent] = useState<Stored>()
  const options = useMemo(() => ({ topic, cluster, stored: setSent }), [topic, cluster])
  const { wish } = look
  const understood = wish.from === '' || placeOf(wish.from) !== undefined
  return (
    <Card
      title="Records"
      aside={
        <div className="buttons">
          {cluster.may_change && <SendEvent {...options} />}
          <button onClick={() => setPaused(!paused)} aria-pressed={paused}>
            {paused ? 'Resume' : 'Pause'}
          </button>
        </div>
      }
    >
      <Filters look={look} again={() => setPaused(false)} />
      {sent && <SentTo topic={topic} place={sent} />}
      {understood ? (
        <Listed key={JSON.stringify([wish, made])} look={look} made={made} paused={paused} options={options} />
      ) : (
        <Trouble text={`"${look.typed}" is not a valid position. Enter start, an offset, a time (14:30, 2026-03-01 14:30) or an age (2h).`} />
      )}
      <Command line={readingLine(cluster.kafka, wish)} />
    </Card>
  )
}
