// The transactions that are open in a topic, and the way to the events of those that were aborted.
import { part, query, type Cluster, type OpenTransaction, type TransactionPage } from './api'
import { usePolled } from './live'
import { Card, Command, Pager, Table, Trouble, type Column } from './parts'
import { link, linkWith, useListPlace } from './route'
import { count, duration, esctl, named } from './text'

const LIMIT = 50

function columnsOf(topic: string): Column<OpenTransaction>[] {
  return [
    { name: 'Transactional id', cell: (row) => row.transactional_id ?? <span className="quiet">unknown</span> },
    { name: 'Producer', cell: (row) => `${row.producer_id}, epoch ${row.producer_epoch}` },
    { name: 'Partition', cell: (row) => row.partition, right: true },
    { name: 'First offset', cell: (row) => <a href={link('topics', topic, row.partition, row.first_offset)}>{count(row.first_offset)}</a>, right: true },
    { name: 'Open for', cell: (row) => (row.open_ms === null ? '?' : duration(row.open_ms)), right: true },
    { name: 'Timeout', cell: (row) => (row.timeout_ms === null ? '?' : duration(row.timeout_ms)), right: true },
  ]
}

export function Transactions({ name, cluster }: { name: string; cluster: Cluster }) {
  const { offset, go } = useListPlace()
  const { value: page, trouble } = usePolled<TransactionPage>(`/api/topics/${part(name)}/transactions?${query({ offset, limit: LIMIT })}`)
  const oldest = page?.open[0]?.transactional_id
  return (
    <>
      <Card title="Open transactions">
        {trouble && <Trouble text={trouble} />}
        {page && !page.complete && <Trouble text="This list is incomplete because some partitions have no reachable leader." />}
        {page && page.found > 0 && <p><code>read_committed</code> consumers are blocked at these offsets until the transactions end.</p>}
        {page && (
          <Table
            label="Open transactions"
            columns={columnsOf(name)}
            rows={page.open}
            id={(row) => `${row.producer_id} ${row.partition}`}
            none={page.complete ? 'No transaction is open in this topic.' : 'No transaction is open in the available partitions.'}
          />
        )}
        {page && <Pager offset={offset} limit={LIMIT} found={page.found} go={go} />}
        <Command line={esctl(cluster.kafka, 'transaction', 'list', `--topic=${name}`)} />
        {oldest && <Command line={esctl(cluster.kafka, 'transaction', 'describe', ...named(oldest))} />}
      </Card>
      <Card title="Aborted transactions">
        <p>
          Aborted records remain in the topic, and <code>read_committed</code> consumers skip them.{' '}
          <a href={linkWith({ where: '@transaction = aborted' }, 'topics', name)}>Show aborted records</a>
        </p>
      </Card>
    </>
  )
}
