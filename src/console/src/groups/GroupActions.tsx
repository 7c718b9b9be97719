import { Eraser, RotateCcw, Trash2 } from 'lucide-react'
import { useState } from 'react'

import { count } from '../lib/format'
import { usePreview } from '../lib/hooks'
import { request, segment } from '../lib/http'
import { parsePosition, positionArgument } from '../lib/parse'
import { navigate } from '../lib/route'
import { named } from '../lib/shell'
import { DialogButton, FormDialog } from '../ui/Dialog'
import { Field } from '../ui/Field'
import { Menu } from '../ui/Menu'
import { Notice } from '../ui/Status'
import { Table, type Column } from '../ui/Table'
import type { Group, Reset } from './api'

interface Props {
  group: Group
  onChange: () => void
}

const ACTIVE = 'The consumer group has active members. Stop them first, because their commits would overwrite this change.'

const previewColumns: Column<Reset['partitions'][number]>[] = [
  { title: 'Partition', cell: (row) => row.partition },
  { title: 'Current offset', kind: 'numeric', cell: (row) => (row.from === null ? 'none' : count(row.from)) },
  { title: 'New offset', kind: 'numeric', cell: (row) => count(row.to) },
]

function ResetOffsets({ group, onChange }: Props) {
  const [selected, setTopic] = useState('')
  const topic = selected || (group.topics[0] ?? '')
  const [position, setPosition] = useState('earliest')
  const to = parsePosition(position)
  const active = group.members.length > 0
  const path = `/api/groups/${segment(group.group)}/reset`
  const { value: preview, error } = usePreview<Reset>(path, topic && to && !active ? { topic, to } : undefined, group.committed)
  return (
    <FormDialog
      title={`Reset offsets of ${group.group}`}
      ready={preview !== undefined}
      invalid={to === undefined ? 'Enter earliest, latest, an offset, a time (14:30, 2026-03-01 14:30) or an age (2h).' : error}
      command={['group', 'reset', ...named(group.group, '--topic', topic, '--to', positionArgument(position), '--execute')]}
      onSubmit={() => request(path, 'POST', { topic, to, execute: true }).then(onChange)}
    >
      {active && <Notice tone="warn">{ACTIVE}</Notice>}
      <Field label="Topic" value={topic} onChange={setTopic} options={group.topics} />
      <Field
        label="Reset to"
        value={position}
        onChange={setPosition}
        suggestions={['earliest', 'latest', '1h', '1d', 'yesterday 14:30']}
        hint="earliest, latest, an offset, a time, or an age such as 2h"
      />
      {preview && <Table label="Preview" columns={previewColumns} rows={preview.partitions} rowKey={(row) => row.partition} empty="Nothing would change." />}
    </FormDialog>
  )
}

function DeleteOffsets({ group, onChange }: Props) {
  const [selected, setTopic] = useState('')
  const topic = selected || (group.topics[0] ?? '')
  return (
    <FormDialog
      title={`Delete offsets of ${group.group} for a topic`}
      ready={topic !== ''}
      command={['group', 'delete', ...named(group.group, '--topic', topic)]}
      onSubmit={() => request(`/api/groups/${segment(group.group)}/offsets/${segment(topic)}`, 'DELETE').then(onChange)}
    >
      {group.members.length > 0 && <Notice>The consumer group has active members. You can delete offsets only for topics that they do not subscribe to.</Notice>}
      <Field label="Topic" value={topic} onChange={setTopic} options={group.topics} />
      <p>
        If the consumer group reads this topic again, the client setting <code>auto.offset.reset</code> determines where it starts.
      </p>
    </FormDialog>
  )
}

function DeleteGroup({ group }: Props) {
  const active = group.members.length > 0
  return (
    <FormDialog
      title={`Delete consumer group ${group.group}`}
      ready={!active}
      command={['group', 'delete', ...named(group.group)]}
      onSubmit={() => request(`/api/groups/${segment(group.group)}`, 'DELETE').then(() => navigate('groups'))}
    >
      {active && <Notice tone="warn">{ACTIVE}</Notice>}
      <p>All its committed offsets are deleted. No records are deleted.</p>
    </FormDialog>
  )
}

export function GroupActions(props: Props) {
  return (
    <>
      <DialogButton label="Reset offsets" icon={RotateCcw} danger>
        <ResetOffsets {...props} />
      </DialogButton>
      <Menu>
        <DialogButton label="Delete offsets for a topic" icon={Eraser} danger>
          <DeleteOffsets {...props} />
        </DialogButton>
        <DialogButton label="Delete consumer group" icon={Trash2} danger>
          <DeleteGroup {...props} />
        </DialogButton>
      </Menu>
    </>
  )
}
