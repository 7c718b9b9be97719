// The transactions that are open in a topic, and the way to the events of those that were aborted.
import { part, query, type Cluster, type OpenTransaction, type TransactionPage } from './api'
import { usePolled } from './live'
import { Card, Command, Pager, Table, Trouble, type Column } from './parts'
import { link, linkWith, useListPlace } from './route'
import { count, duration, esctl, named } from './text'

const LIMIT = 50

function columnsOf(topic: string): Column<OpenTransaction>[] {
  return [
    { name: 'Transactional id', cell: (row) => row.transactional_id ?? <span className="quiet">not known</span> },
    { name: 'Producer', cell: (row) => `${row.producer_id}, epoch ${row.producer_epoch}` },
    { name: 'Partition', cell: (row) => row.partition, right: true },
    { name: 'Since offset', cell: (row) => <a href={link('topics', topic, row.partition, row.first_offset)}>{count(row.first_offset)}</a>, right: true },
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
        {page && !page.complete && <Trouble text="Some partitions have no leader that answers: what is open there is missing." />}
        {page && page.found > 0 && <p>Consumers that read what is committed get nothing of a partition from the first of these offsets on, until that transaction ends.</p>}
        {page && (
          <Table
            label="Open transactions"
            columns={columnsOf(name)}
            rows={page.open}
            id={(row) => `${row.producer_id} ${row.partition}`}
            none={page.complete ? 'No transaction is open in this topic.' : 'None is open in the others.'}
          />
        )}
        {page && <Pager offset={offset} limit={LIMIT} found={page.found} go={go} />}
        <Command line={esctl(cluster.kafka, 'transaction', 'list', `--topic=${name}`)} />
        {oldest && <Command line={esctl(cluster.kafka, 'transaction', 'describe', ...named(oldest))} />}
      </Card>
      <Card title="Aborted transactions">
        <p>
          Their events stay in the topic, and consumers that read what is committed pass over them.{' '}
          <a href={linkWith({ where: '@transaction = aborted' }, 'topics', name)}>Show aborted events</a>
        </p>
      </Card>
    </>
  )
}
