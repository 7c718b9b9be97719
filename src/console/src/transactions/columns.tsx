import { useCluster } from '../cluster/context'
import { duration, MISSING } from '../lib/format'
import { DialogButton } from '../ui/Dialog'
import { LongName } from '../ui/LongName'
import { Badge } from '../ui/Status'
import type { Column } from '../ui/Table'
import { AbortTransaction } from './AbortTransaction'
import type { PartitionTransaction, Transaction, TransactionRow } from './api'

const OLD_MS = 300_000 // the age at which the overview reports a transaction

function transactionalId(row: TransactionRow) {
  return (
    <strong>
      <LongName name={row.transactional_id ?? MISSING} />
    </strong>
  )
}

function AbortButton({ row, onChange }: { row: Transaction | PartitionTransaction; onChange: () => void }) {
  const listed = 'state' in row ? row : undefined
  if (row.transactional_id === null) return null
  return (
    <DialogButton label="Abort transaction" danger disabled={listed && listed.state !== 'Ongoing'}>
      <AbortTransaction id={row.transactional_id} listed={listed} onChange={onChange} />
    </DialogButton>
  )
}

// Surrounds `details` with the columns that the cluster's list and a topic's list share.
export function useTransactionColumns<Row extends Transaction | PartitionTransaction>(details: Column<Row>[], onChange: () => void): Column<Row>[] {
  const { mayChange } = useCluster()
  const columns: Column<Row>[] = [
    { title: 'Transactional id', cell: transactionalId },
    { title: 'Producer id', kind: 'long', cell: (row) => `${row.producer_id}, epoch ${row.producer_epoch}` },
    ...details,
    { title: 'Open for', kind: 'numeric', cell: ({ open_ms: ms }) => ((ms ?? 0) < OLD_MS ? duration(ms) : <Badge tone="warn">{duration(ms)}</Badge>) },
    { title: 'Timeout', kind: 'numeric', cell: (row) => duration(row.timeout_ms) },
  ]
  if (mayChange) columns.push({ title: 'Actions', kind: 'actions', cell: (row) => <AbortButton row={row} onChange={onChange} /> })
  return columns
}
