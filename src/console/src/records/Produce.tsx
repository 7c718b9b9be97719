import { CopyPlus, Send } from 'lucide-react'
import { useState } from 'react'

import { useCluster } from '../cluster/context'
import { count } from '../lib/format'
import { request, segment } from '../lib/http'
import { link } from '../lib/route'
import { DialogButton, FormDialog } from '../ui/Dialog'
import { Checkbox, Field } from '../ui/Field'
import { Disclosure } from '../ui/Panel'
import { Notice } from '../ui/Status'
import type { KafkaRecord } from './api'
import { draftOf, EMPTY_DRAFT, produceBody, produceCommand, type Draft } from './draft'

export interface Produced {
  partition_id: number
  offset: number
}

export interface ProduceProps {
  topic: string
  onProduced: (produced: Produced) => void
}

function validate(topic: string, draft: Draft) {
  try {
    return { command: produceCommand(topic, draft) }
  } catch (error) {
    return { command: undefined, invalid: (error as Error).message }
  }
}

function ProduceForm(props: ProduceProps & { title: string; initial: () => Draft; remember?: (draft: Draft) => void }) {
  const { topic, onProduced, title, initial, remember } = props
  const { rest } = useCluster()
  const [draft, setDraft] = useState(initial)
  const bind = (name: Exclude<keyof Draft, 'tombstone'>) => ({ value: draft[name], onChange: (value: string) => setDraft({ ...draft, [name]: value }) })
  const produce = async () => {
    onProduced(await request<Produced>(`${rest}/topics/${segment(topic)}/records`, 'POST', produceBody(draft)))
    remember?.(draft)
  }
  return (
    <FormDialog title={title} onSubmit={produce} {...validate(topic, draft)}>
      <Field label="Key" {...bind('key')} hint="Optional. Records with the same key stay in order." />
      {!draft.tombstone && <Field label="Value" {...bind('value')} type="textarea" />}
      <Checkbox label="Tombstone (null value): compaction deletes this key" checked={draft.tombstone} onChange={(tombstone) => setDraft({ ...draft, tombstone })} />
      <Disclosure summary="Headers, partition and encoding">
        <Field label="Headers" {...bind('headers')} type="textarea" hint="One name=value pair per line" />
        <Field label="Event id" {...bind('id')} hint="Optional. A topic with deduplication stores each event id once." />
        <div className="grid">
          <Field label="Partition" {...bind('partition')} type="number" placeholder="By key" />
          <Field label="Encoding" {...bind('encoding')} options={['text', 'base64', ['hex', 'hexadecimal']]} />
        </div>
      </Disclosure>
    </FormDialog>
  )
}

// The form starts with the last produced record while the page is open.
export function ProduceButton(props: ProduceProps) {
  const [last, setLast] = useState(EMPTY_DRAFT)
  return (
    <DialogButton label="Produce a record" icon={Send} variant="primary">
      <ProduceForm {...props} title={`Produce a record to ${props.topic}`} initial={() => last} remember={setLast} />
    </DialogButton>
  )
}

export function ProduceCopyButton({ record, ...props }: ProduceProps & { record: KafkaRecord }) {
  return (
    <DialogButton label="Produce a copy" icon={CopyPlus}>
      <ProduceForm {...props} title={`Produce a copy of this record to ${props.topic}`} initial={() => draftOf(record)} />
    </DialogButton>
  )
}

export function ProducedNotice({ topic, produced: { partition_id: partition, offset } }: { topic: string; produced: Produced }) {
  return (
    <Notice tone="ok" role="status">
      Stored in partition {partition} at <a href={link('topics', topic, partition, offset)}>offset {count(offset)}</a>, on a majority of the nodes.
    </Notice>
  )
}
