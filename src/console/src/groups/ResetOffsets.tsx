import { useState, type ReactNode } from 'react'

import { bytes, count, plural, time } from '../lib/format'
import { usePolled, usePreview } from '../lib/hooks'
import { query, request, segment } from '../lib/http'
import { parsePosition } from '../lib/parse'
import { link } from '../lib/route'
import { named } from '../lib/shell'
import type { KafkaRecord } from '../records/api'
import { FormDialog } from '../ui/Dialog'
import { Field } from '../ui/Field'
import { Badge, Notice } from '../ui/Status'
import { Table, type Column } from '../ui/Table'
import type { Group, GroupPartition, Reset } from './api'

export const ACTIVE = 'The consumer group has active members. Stop them first, because their commits would overwrite this change.'

const EXCERPT_MAX = 400 // characters

type Change = Reset['partitions'][number]

function effect({ from, to }: Change) {
  if (from === null) return 'First commit'
  if (to > from) return <span className="toned warn">Skips {count(to - from)}</span>
  return to < from ? `Replays ${count(from - to)}` : 'No change'
}

function totalEffect(changes: Change[]): string {
  const moved = (sign: number) => changes.reduce((sum, { from, to }) => sum + Math.max(0, sign * (to - (from ?? to))), 0)
  const moves = [moved(-1) && `back by ${plural(moved(-1), 'offset')}`, moved(1) && `forward by ${plural(moved(1), 'offset')}`].filter(Boolean)
  return moves.length === 0 ? 'No committed offset moves.' : `In total, the consumer group moves ${moves.join(' and ')}.`
}

const previewColumns: Column<Change>[] = [
  { title: 'Partition', cell: (row) => row.partition },
  { title: 'Current offset', kind: 'numeric', cell: (row) => (row.from === null ? 'none' : count(row.from)) },
  { title: 'New offset', kind: 'numeric', cell: (row) => count(row.to) },
  { title: 'Effect', kind: 'numeric', cell: effect },
]

interface Props {
  group: Group
  onChange: () => void
}

interface DialogProps extends Props {
  title: string
  topic: string
  partitions: number[] // empty for all
  position: string
  invalid: string | undefined
  children: ReactNode
}

function ResetDialog({ group, onChange, title, topic, partitions, position, invalid, children }: DialogProps) {
  const to = parsePosition(position)
  const active = group.members.length > 0
  const path = `/api/groups/${segment(group.group)}/reset`
  const body = { topic, to, partitions: partitions.length > 0 ? partitions : undefined }
  const { value: preview, error } = usePreview<Reset>(path, topic && to && !active && !invalid ? body : undefined, group.committed)
  const options = ['--topic', topic, ...partitions.flatMap((partition) => ['--partition', String(partition)]), '--to', to ?? 'POSITION']
  const byOffset = preview && /^\d+$/.test(to ?? '') ? preview.partitions : []
  return (
    <FormDialog
      title={title}
      ready={preview !== undefined}
      invalid={invalid || error}
      command={['group', 'reset', ...named(group.group, ...options, '--execute')]}
      onSubmit={() => request(path, 'POST', { ...body, execute: true }).then(onChange)}
    >
      {active && <Notice tone="warn">{ACTIVE}</Notice>}
      {children}
      {byOffset.length > 1 && <Notice tone="warn">The same offset applies to {count(byOffset.length)} partitions.</Notice>}
      {byOffset.some((change) => change.to !== Number(to)) && <Notice>An offset that is out of range is replaced by the earliest or latest offset.</Notice>}
      {preview && preview.partitions.length > 1 && <p>{totalEffect(preview.partitions)}</p>}
      {preview && <Table label="Preview" columns={previewColumns} rows={preview.partitions} rowKey={(row) => row.partition} empty="Nothing would change." />}
    </FormDialog>
  )
}

// With `row`, the form starts at the committed offset of that partition.
export function ResetOffsets({ row, ...props }: Props & { row?: GroupPartition }) {
  const { group } = props
  const [selected, setTopic] = useState(row?.topic)
  const [list, setList] = useState(String(row?.partition ?? ''))
  const [position, setPosition] = useState(String(row?.committed ?? 'earliest'))
  const topic = selected ?? group.topics[0] ?? ''
  const partitions = [...new Set(list.match(/\d+/g)?.map(Number))]
  const listError = /^(\d[\d, ]*)?$/.test(list.trim()) ? undefined : 'Enter partition numbers such as 0, 3, or leave the field empty for all partitions.'
  const positionError = parsePosition(position) ? undefined : 'Enter earliest, latest, an offset, a time (14:30, 2026-03-01 14:30) or an age (2h).'
  return (
    <ResetDialog {...props} title={`Reset offsets of ${group.group}`} topic={topic} partitions={partitions} position={position} invalid={listError ?? positionError}>
      <div className="grid">
        <Field label="Topic" value={topic} onChange={setTopic} options={group.topics} />
        <Field label="Partitions" value={list} onChange={setList} placeholder="All, or a list such as 0, 3" />
      </div>
      <Field
        label="Reset to"
        value={position}
        onChange={setPosition}
        suggestions={['earliest', 'latest', '1h', '1d', 'yesterday 14:30']}
        hint="earliest, latest, an offset, a time, or an age such as 2h"
      />
    </ResetDialog>
  )
}

function excerpt(data: KafkaRecord['value']): string {
  if (!data) return 'null'
  const text = data.decoded?.text ?? data.text ?? `${bytes(data.size)} of binary data`
  return text.length > EXCERPT_MAX ? `${text.slice(0, EXCERPT_MAX)}...` : text
}

// Commits the offset after the next record. Compaction, retention and abort markers leave gaps, so adding 1 to the offset is not enough.
export function SkipRecord({ row: { topic, partition, committed }, ...props }: Props & { row: GroupPartition }) {
  const at = committed ?? 0
  const { value, error } = usePolled<{ events: KafkaRecord[] }>(`/api/topics/${segment(topic)}/events?${query({ partition, at, limit: 1 })}`)
  const record = value?.events.find(({ offset }) => offset >= at)
  const invalid = error || (value?.events.length === 0 ? 'There is no record after the committed offset.' : undefined)
  return (
    <ResetDialog {...props} title="Skip the next record" topic={topic} partitions={[partition]} position={record ? String(record.offset + 1) : ''} invalid={invalid}>
      {record && (
        <>
          <p>
            Consumer group <strong>{props.group.group}</strong> will continue after this record, which stays in {topic}.
          </p>
          <div className="panel padded field">
            <p className="row">
              <a href={link('topics', topic, partition, record.offset)}>
                Partition {partition}, offset {count(record.offset)}
              </a>
              <small>{time(record.timestamp)}</small>
              {record.transaction === 'aborted' && <Badge>aborted</Badge>}
            </p>
            <p className="grow">
              <small>Key</small> <code>{excerpt(record.key)}</code>
            </p>
            <p className="grow">
              <small>Value</small> <code>{excerpt(record.value)}</code>
            </p>
          </div>
        </>
      )}
    </ResetDialog>
  )
}
