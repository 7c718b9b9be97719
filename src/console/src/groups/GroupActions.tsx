import { Bell, BellOff, Eraser, RotateCcw, Trash2 } from 'lucide-react'
import { useState } from 'react'

import { request, segment } from '../lib/http'
import { navigate } from '../lib/route'
import { named } from '../lib/shell'
import { DialogButton, FormDialog } from '../ui/Dialog'
import { Field } from '../ui/Field'
import { Menu } from '../ui/Menu'
import { Notice } from '../ui/Status'
import { setMuted, type Group, type GroupPartition } from './api'
import { ACTIVE, ResetOffsets, SkipRecord } from './ResetOffsets'

interface Props {
  group: Group
  onChange: () => void
}

export function MuteButton({ group: { group, muted }, onChange }: Props) {
  const verb = muted ? 'Unmute' : 'Mute'
  const save = () => setMuted(group, !muted).then(onChange)
  return (
    <DialogButton label={verb} icon={muted ? Bell : BellOff}>
      <FormDialog title={`${verb} consumer group ${group}`} command={undefined} onSubmit={save}>
        <p>The console will {muted ? 'again' : 'no longer'} warn when this consumer group has lag and no members. This applies to all users and nodes.</p>
      </FormDialog>
    </DialogButton>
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

export function PartitionActions(props: Props & { row: GroupPartition }) {
  return (
    <>
      <DialogButton label="Skip record" danger disabled={props.row.committed === null || !props.row.lag_events}>
        <SkipRecord {...props} />
      </DialogButton>
      <DialogButton label="Reset" danger>
        <ResetOffsets {...props} />
      </DialogButton>
    </>
  )
}

export function GroupActions(props: Props) {
  return (
    <>
      <DialogButton label="Reset offsets" icon={RotateCcw} danger>
        <ResetOffsets {...props} />
      </DialogButton>
      <Menu>
        <MuteButton {...props} />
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
