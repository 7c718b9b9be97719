import { Copy, Eraser, Plus, Trash2 } from 'lucide-react'
import { useState } from 'react'

import { useCluster } from '../cluster/context'
import { plural } from '../lib/format'
import { usePreview } from '../lib/hooks'
import { request, segment } from '../lib/http'
import { parsePosition } from '../lib/parse'
import { navigate } from '../lib/route'
import { named } from '../lib/shell'
import { DialogButton, FormDialog } from '../ui/Dialog'
import { Field } from '../ui/Field'
import { Menu } from '../ui/Menu'
import { Notice } from '../ui/Status'
import type { RecordDeletion } from './api'

interface Props {
  name: string
  partitions: number
  onChange: () => void
}

function AddPartitions({ name, partitions, onChange }: Props) {
  const { rest } = useCluster()
  const [total, setTotal] = useState(String(partitions + 1))
  return (
    <FormDialog
      title={`Add partitions to ${name}`}
      ready={Number(total) > partitions}
      command={['topic', 'alter', ...named(name, '--partitions', total)]}
      onSubmit={() => request(`${rest}/topics/${segment(name)}`, 'PATCH', { partitions_count: Number(total) }).then(onChange)}
    >
      <p>More partitions allow more parallel consumers. Existing keys may map to different partitions, and the count cannot be reduced later.</p>
      <Field label="Partitions" value={total} onChange={setTotal} type="number" hint={`The new total. The topic has ${plural(partitions, 'partition')}.`} />
    </FormDialog>
  )
}

function CloneTopic({ name, partitions }: Props) {
  const [clone, setClone] = useState('')
  const [total, setTotal] = useState(String(partitions))
  const options = total === String(partitions) ? [] : ['--partitions', total]
  return (
    <FormDialog
      title={`Clone topic ${name}`}
      ready={clone !== '' && Number(total) > 0}
      command={['topic', 'create', ...named(clone || 'NAME', '--like', name, ...options)]}
      onSubmit={() => request(`/api/topics/${segment(name)}/copy`, 'POST', { name: clone, partitions: Number(total) }).then(() => navigate('topics', clone))}
    >
      <p>The new topic has the same settings. Records are not copied.</p>
      <Field label="Name" value={clone} onChange={setClone} />
      <Field label="Partitions" value={total} onChange={setTotal} type="number" />
    </FormDialog>
  )
}

function DeleteRecords({ name, onChange }: Props) {
  const [position, setPosition] = useState('end')
  const [confirmation, setConfirmation] = useState('')
  const before = parsePosition(position)
  const path = `/api/topics/${segment(name)}/empty`
  const { value: preview, error } = usePreview<RecordDeletion>(path, before === undefined ? undefined : { before })
  const invalid = before === undefined ? 'Enter end, an offset, a time (14:30, 2026-03-01 14:30) or an age (2h).' : error
  return (
    <FormDialog
      title={`Delete records from ${name}`}
      ready={confirmation === name && preview !== undefined}
      invalid={invalid}
      command={['topic', 'delete-records', ...named(name, ...(position === 'end' ? [] : ['--before', before ?? 'POSITION']), '--execute')]}
      onSubmit={() => request(path, 'POST', { before, execute: true }).then(onChange)}
    >
      <Field
        label="Delete records before"
        value={position}
        onChange={setPosition}
        suggestions={['end', '1d', '7d', 'yesterday 00:00']}
        hint="Enter end to delete all records. The topic is kept."
      />
      {!invalid && (
        <Notice tone="warn" role="status">
          {preview ? `${plural(preview.events, 'record')} will be deleted. This cannot be undone.` : 'Counting records...'}
        </Notice>
      )}
      <Field label="Type the topic name to confirm" value={confirmation} onChange={setConfirmation} />
    </FormDialog>
  )
}

function DeleteTopic({ name }: Props) {
  const { rest } = useCluster()
  const [confirmation, setConfirmation] = useState('')
  return (
    <FormDialog
      title={`Delete topic ${name}`}
      ready={confirmation === name}
      command={['topic', 'delete', ...named(name)]}
      onSubmit={() => request(`${rest}/topics/${segment(name)}`, 'DELETE').then(() => navigate('topics'))}
    >
      <Notice tone="warn">The topic and all its records will be deleted. This cannot be undone.</Notice>
      <Field label="Type the topic name to confirm" value={confirmation} onChange={setConfirmation} />
    </FormDialog>
  )
}

export function TopicActions(props: Props) {
  return (
    <Menu>
      <DialogButton label="Add partitions" icon={Plus}>
        <AddPartitions {...props} />
      </DialogButton>
      <DialogButton label="Clone topic" icon={Copy}>
        <CloneTopic {...props} />
      </DialogButton>
      <DialogButton label="Delete records" icon={Eraser} danger>
        <DeleteRecords {...props} />
      </DialogButton>
      <DialogButton label="Delete topic" icon={Trash2} danger>
        <DeleteTopic {...props} />
      </DialogButton>
    </Menu>
  )
}
