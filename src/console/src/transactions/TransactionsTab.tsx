import { count } from '../lib/format'
import { usePolled } from '../lib/hooks'
import { query, segment } from '../lib/http'
import { link, linkWith, useListView } from '../lib/route'
import { named } from '../lib/shell'
import { Command, CommandMenu } from '../ui/Command'
import { PAGE_SIZE } from '../ui/Pager'
import { Panel } from '../ui/Panel'
import { Loaded } from '../ui/States'
import { Notice } from '../ui/Status'
import { Table, type Column } from '../ui/Table'
import type { PartitionTransaction, TopicTransactionList } from './api'
import { useTransactionColumns } from './columns'

function columnsOf(topic: string): Column<PartitionTransaction>[] {
  return [
    { title: 'Partition', kind: 'numeric', cell: (row) => row.partition },
    { title: 'First offset', kind: 'numeric', cell: (row) => <a href={link('topics', topic, row.partition, row.first_offset)}>{count(row.first_offset)}</a> },
  ]
}

export function TransactionsTab({ topic }: { topic: string }) {
  const view = useListView()
  const list = usePolled<TopicTransactionList>(`/api/topics/${segment(topic)}/transactions?${query({ offset: view.offset, limit: PAGE_SIZE })}`)
  const columns = useTransactionColumns(columnsOf(topic), list.reload)
  const oldest = list.value?.open[0]?.transactional_id
  const commands = (
    <CommandMenu>
      <Command args={['transaction', 'list', `--topic=${topic}`]} />
      {oldest && <Command args={['transaction', 'describe', ...named(oldest)]} />}
    </CommandMenu>
  )
  return (
    <>
      <Panel title="Open transactions" tools={commands}>
        <Loaded resource={list}>
          {({ open, found, complete }) => (
            <>
              {!complete && <Notice tone="warn">This list is incomplete because some partitions have no reachable leader.</Notice>}
              {found > 0 && (
                <Notice>
                  <code>read_committed</code> consumers are blocked at these offsets until the transactions end.
                </Notice>
              )}
              <Table
                label="Open transactions"
                columns={columns}
                rows={open}
                rowKey={(row) => `${row.producer_id} ${row.partition} ${row.first_offset}`}
                empty={complete ? 'No transaction is open in this topic.' : 'No transaction is open in the available partitions.'}
                server={{ view, total: found }}
              />
            </>
          )}
        </Loaded>
      </Panel>
      <Panel title="Aborted transactions">
        <p className="padded">
          Aborted records remain in the topic, and <code>read_committed</code> consumers skip them.{' '}
          <a href={linkWith({ where: '@transaction = aborted' }, 'topics', topic)}>Show aborted records</a>
        </p>
      </Panel>
    </>
  )
}
