// The form that sends an event, or a copy of one.
import { useState } from 'react'

import { ask, part, type Cluster, type EventRecord } from '../api'
import { Field, Form, Opener } from '../parts'
import { esctl } from '../text'
import { bodyOf, draftOf, EMPTY, wordsOf, type Draft } from './draft'

export interface Stored {
  partition_id: number
  offset: number
}

const KINDS: [string, string][] = [
  ['text', 'text'],
  ['base64', 'base64'],
  ['hex', 'hexadecimal'],
]

function Sending(props: { topic: string; cluster: Cluster; begin: Draft; title: string; stored: (place: Stored, draft: Draft) => void }) {
  const { topic, cluster, begin, title, stored } = props
  const [draft, setDraft] = useState(begin)
  const set = (name: keyof Draft) => (value: string) => setDraft({ ...draft, [name]: value })
  let command = ''
  let trouble = ''
  try {
    command = esctl(cluster.kafka, ...wordsOf(topic, draft))
  } catch (error) {
    trouble = (error as Error).message
  }
  return (
    <Form
      title={title}
      command={command}
      wrong={trouble}
      act={async () => {
        stored(await ask<Stored>(`/v3/clusters/${part(cluster.cluster_id)}/topics/${part(topic)}/records`, 'POST', bodyOf(draft)), draft)
      }}
    >
      <Field label="Key" value={draft.key} set={set('key')} hint="Optional. Records with the same key stay in order." />
      {!draft.nothing && <Field label="Value" value={draft.value} set={set('value')} type="area" />}
      <label>
        <input type="checkbox" checked={draft.nothing} onChange={(event) => setDraft({ ...draft, nothing: event.target.checked })} /> Tombstone (null value):
        compaction deletes this key
      </label>
      <details>
        <summary>Headers, partition and encoding</summary>
        <div className="fields">
          <Field label="Headers" value={draft.headers} set={set('headers')} type="area" hint="One name=value pair per line" />
          <Field label="Event id" value={draft.id} set={set('id')} hint="Optional. A topic with deduplication stores each event id once." />
          <Field label="Partition" value={draft.partition} set={set('partition')} type="number" hint="Leave empty to partition by key." />
          <Field label="Encoding" value={draft.kind} set={set('kind')} choices={KINDS} />
        </div>
      </details>
    </Form>
  )
}

// What was sent last is there for the next one, as long as the page is open.
export function SendEvent({ topic, cluster, stored }: { topic: string; cluster: Cluster; stored: (place: Stored) => void }) {
  const [last, setLast] = useState(EMPTY)
  return (
    <Opener name="Produce a record">
      <Sending
        topic={topic}
        cluster={cluster}
        begin={last}
        title={`Produce a record to ${topic}`}
        stored={(place, draft) => {
          setLast(draft)
          stored(place)
        }}
      />
    </Opener>
  )
}

export function SendAgain({ topic, cluster, record, stored }: { topic: string; cluster: Cluster; record: EventRecord; stored: (place: Stored) => void }) {
  return (
    <Opener name="Produce a copy">
      <Sending topic={topic} cluster={cluster} begin={draftOf(record)} title={`Produce a copy of this record to ${topic}`} stored={stored} />
    </Opener>
  )
}
