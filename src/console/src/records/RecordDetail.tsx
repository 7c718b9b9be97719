import { Link } from 'lucide-react'
import { useState } from 'react'

import { useCluster } from '../cluster/context'
import { useAction } from '../lib/hooks'
import { link } from '../lib/route'
import { Button } from '../ui/Button'
import { ErrorNotice, Notice } from '../ui/Status'
import type { KafkaRecord } from './api'
import { isUndecided } from './outcome'
import { ProduceCopyButton, type ProduceProps } from './Produce'
import { isComplete, loadComplete } from './record'
import { InlineValue, ValueViewer } from './Value'

export interface RecordDetailProps extends ProduceProps {
  record: KafkaRecord
  onFilter: (condition: string) => void
}

function KeyAndHeaders({ record }: { record: KafkaRecord }) {
  return (
    <dl>
      <dt>Key</dt>
      <dd className="mono">
        <InlineValue bytes={record.key} absent="no key" limit={Infinity} />
      </dd>
      {record.headers.length > 0 && <dt>Headers</dt>}
      {record.headers.map(({ name, value }, index) => (
        <dd key={index} className="mono">
          <span className="muted">{name}:</span> <InlineValue bytes={value} limit={Infinity} />
        </dd>
      ))}
    </dl>
  )
}

export function RecordDetail({ record: listed, topic, onFilter, onProduced }: RecordDetailProps) {
  const { mayChange } = useCluster()
  const [record, setRecord] = useState(listed)
  const { busy, error, run } = useAction()
  return (
    <div className="record-detail">
      {record.value ? <ValueViewer bytes={record.value} onFilter={onFilter} /> : <Notice tone="neutral">This record is a tombstone (null value).</Notice>}
      <div className="stack">
        {listed.transaction === 'aborted' && (
          <Notice tone="bad">
            The transaction of this record was aborted, so <code>read_committed</code> consumers skip it.
          </Notice>
        )}
        {isUndecided(listed) && (
          <Notice tone="warn">
            The transaction of this record, or an older one in this partition, <a href={link('topics', topic, 'transactions')}>is still open</a>.
          </Notice>
        )}
        <KeyAndHeaders record={record} />
        <ErrorNotice error={error} />
        <div className="row">
          <a className="button" href={link('topics', topic, record.partition, record.offset)}>
            <Link />
            Link to this record
          </a>
          {isComplete(record) ? (
            mayChange && <ProduceCopyButton topic={topic} record={record} onProduced={onProduced} />
          ) : (
            <Button disabled={busy} onClick={() => run(() => loadComplete(topic, listed).then(setRecord))}>
              Load the full record
            </Button>
          )}
        </div>
      </div>
    </div>
  )
}
