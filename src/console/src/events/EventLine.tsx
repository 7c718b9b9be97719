// An event in a line, and all of it when it is opened.
import { memo, useState } from 'react'

import type { Cluster, EventRecord } from '../api'
import { Trouble } from '../parts'
import { link } from '../route'
import { bytes, exactly, several } from '../text'
import { isUndecided } from './fate'
import { field } from './json'
import { placeIn } from './position'
import { isWhole, whole } from './record'
import { SendAgain, type Stored } from './Send'
import { Full, Short, useMembers } from './Value'

export interface LineOptions {
  topic: string
  cluster: Cluster
  columns: string[] // fields of the value, in place of the value
  opened: (place: string, open: boolean) => void
  filter: (condition: string) => void
  stored: (place: Stored) => void
}

function Cells({ record, columns }: { record: EventRecord; columns: string[] }) {
  const members = useMembers(record.value)
  return columns.map((column) => (
    <span key={column} className="cell">
      <small>{column} </small>
      {field(members, column)}
    </span>
  ))
}

function Headers({ record }: { record: EventRecord }) {
  const rows = [...(record.key ? [{ name: 'key', value: record.key }] : []), ...record.headers]
  if (rows.length === 0) return null
  return (
    <dl className="headers">
      {rows.map(({ name, value }, index) => (
        <div key={index}>
          <dt>{record.key && index === 0 ? 'Key' : name}</dt>
          <dd>
            <Short bytes={value} most={Infinity} />
          </dd>
        </div>
      ))}
    </dl>
  )
}

function Opened({ record: cut, topic, cluster, filter, stored }: LineOptions & { record: EventRecord }) {
  const [record, setRecord] = useState(cut)
  const [trouble, setTrouble] = useState('')
  const load = () => void whole(topic, cut).then(setRecord, (error: Error) => setTrouble(error.message))
  return (
    <>
      {cut.transaction === 'aborted' && <p>The transaction of this record was aborted, so <code>read_committed</code> consumers skip it.</p>}
      {isUndecided(cut) && (
        <p>
          The transaction of this record, or an older one in this partition, <a href={link('topics', topic, 'transactions')}>is still open</a>.
        </p>
      )}
      {record.value ? <Full name="Value" bytes={record.value} filter={filter} /> : <p className="quiet">This record is a tombstone (null value).</p>}
      <Headers record={record} />
      {trouble && <Trouble text={trouble} />}
      <div className="buttons">
        <a href={link('topics', topic, record.partition, record.offset)}>Link to this record</a>
        {!isWhole(record) && <button onClick={load}>Load the full record</button>}
        {cluster.may_change && isWhole(record) && <SendAgain topic={topic} cluster={cluster} record={record} stored={stored} />}
      </div>
    </>
  )
}

export const EventLine = memo(function EventLine({ record, begin, ...options }: LineOptions & { record: EventRecord; begin: boolean }) {
  const [open, setOpen] = useState(begin)
  const place = placeIn(record)
  const headers = record.headers.length
  return (
    <li className={record.transaction === 'aborted' ? 'event aborted' : 'event'}>
      <details
        open={open}
        onToggle={(event) => {
          setOpen(event.currentTarget.open)
          options.opened(place, event.currentTarget.open)
        }}
      >
        <summary>
          <time>{exactly(record.timestamp)}</time>
          <span className="place">{place}</span>
          {record.transaction === 'aborted' && <span className="state bad">aborted</span>}
          {isUndecided(record) && <span className="state warn">undecided</span>}
          {record.key !== null && (
            <strong>
              <Short bytes={record.key} />
            </strong>
          )}
          {options.columns.length > 0 ? (
            <Cells record={record} columns={options.columns} />
          ) : (
            <span className="value">
              <Short bytes={record.value} />
            </span>
          )}
          <small className="size">
            {headers > 0 && `${several(headers, 'header')}, `}
            {bytes(record.size)}
          </small>
        </summary>
        {open && <Opened record={record} {...options} />}
      </details>
    </li>
  )
})
