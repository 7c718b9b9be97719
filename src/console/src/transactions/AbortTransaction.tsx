import { useState } from 'react'

import { count, plural, time } from '../lib/format'
import { usePolled } from '../lib/hooks'
import { query, request } from '../lib/http'
import { named } from '../lib/shell'
import { FormDialog } from '../ui/Dialog'
import { Stat, Stats } from '../ui/Panel'
import { Notice } from '../ui/Status'
import type { Transaction, TransactionList } from './api'

const FILTER_MAX = 200 // characters, which keeps the URL short
const ROWS_MAX = 200 // the API's largest page

// The dialog keeps the first transaction that it shows, so that it never aborts a later one of the same producer.
// A topic's list lacks the start time and the other topics, so the dialog looks the transaction up unless it is `listed`.
export function AbortTransaction({ id, listed, onChange }: { id: string; listed: Transaction | undefined; onChange: () => void }) {
  const [transaction, setTransaction] = useState(listed)
  const { value, error } = usePolled<TransactionList>(`/api/transactions?${query({ filter: [...id].slice(0, FILTER_MAX).join(''), limit: ROWS_MAX })}`)
  const current = value?.transactions.find((each) => each.transactional_id === id)
  if (!transaction && current) setTransaction(current)
  const replaced = current && current.started_ms !== transaction?.started_ms ? 'This transaction has ended, and its producer has begun another one.' : undefined
  const missing = error || (value && 'The transaction was not found. If it is still open, abort it on the Transactions page.')
  return (
    <FormDialog
      title="Abort the transaction"
      ready={transaction !== undefined}
      invalid={transaction ? replaced : missing}
      command={['transaction', 'abort', ...named(id)]}
      onSubmit={() => request('/api/transactions/abort', 'POST', { transactional_id: id, started_ms: transaction?.started_ms }).then(onChange)}
    >
      {transaction && (
        <>
          <Stats>
            <Stat label="Transactional id">{id}</Stat>
            <Stat label="Started">{time(transaction.started_ms ?? -1)}</Stat>
            <Stat label="Topics">{count(transaction.topic_count)}</Stat>
          </Stats>
          {transaction.topic_count > 0 && (
            <p>It includes {transaction.topics.map(({ topic, partitions }) => `${topic} (${plural(partitions.length, 'partition')})`).join(', ')}.</p>
          )}
        </>
      )}
      <Notice tone="warn">
        <code>read_committed</code> consumers will skip all records of this transaction, its offset commits are discarded, and the commit of its producer will fail. This
        cannot be undone.
      </Notice>
    </FormDialog>
  )
}
