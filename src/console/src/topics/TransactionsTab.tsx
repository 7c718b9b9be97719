import { count, duration, MISSING } from '../lib/format'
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
import type { OpenTransaction, TransactionList } from './api'

function columnsOf(topic: string): Column<OpenTransaction>[] {
  return [
    { title: 'Transactional id', cell: (row) => row.transactional_id ?? MISSING },
    { title: 'Producer', kind: 'long', cell: (row) => `${row.producer_id}, epoch ${row.producer_epoch}` },
    { title: 'Partition', kind: 'numeric', cell: (row) => row.partition },
    { title: 'First offset', kind: 'numeric', cell: (row) => <a href={link('topics', topic, row.partition, row.first_offset)}>{count(row.first_offset)}</a> },
    { title: 'Open for', kind: 'numeric', cell: (row) => duration(row.open_ms) },
    { title: 'Timeout', kind: 'numeric', cell: (row) => duration(row.timeout_ms) },
  ]
}

export function TransactionsTab({ topic }: { topic: string }) {
  const view = useListView()
  const list = usePolled<TransactionList>(`/api/topics/${segment(topic)}/transactions?${query({ offset: view.offset, limit: PAGE_SIZE })}`)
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
                columns={columnsOf(topic)}
                rows={open}
                rowKey={(row) => `${row.producer_id} ${row.partition}`}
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
