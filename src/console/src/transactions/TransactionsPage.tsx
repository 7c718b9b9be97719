import { ArrowLeftRight } from 'lucide-react'
import { Fragment } from 'react'

import { count, MISSING } from '../lib/format'
import { usePolled } from '../lib/hooks'
import { query } from '../lib/http'
import { link, useListView } from '../lib/route'
import { Command, CommandMenu } from '../ui/Command'
import { SearchBox } from '../ui/Field'
import { PageHeader } from '../ui/Page'
import { PAGE_SIZE } from '../ui/Pager'
import { Panel } from '../ui/Panel'
import { Empty, Loaded } from '../ui/States'
import { Badge, Notice } from '../ui/Status'
import { Table, type Column } from '../ui/Table'
import type { Transaction, TransactionList } from './api'
import { useTransactionColumns } from './columns'

const TOPICS_SHOWN = 3

function topicLinks({ topics, topic_count: total }: Transaction) {
  if (total === 0) return MISSING
  return (
    <>
      {topics.slice(0, TOPICS_SHOWN).map(({ topic }, index) => (
        <Fragment key={topic}>
          {index > 0 && ', '}
          <a href={link('topics', topic, 'transactions')}>{topic}</a>
        </Fragment>
      ))}
      {total > TOPICS_SHOWN && ` +${count(total - TOPICS_SHOWN)}`}
    </>
  )
}

const details: Column<Transaction>[] = [
  { title: 'State', kind: 'long', cell: ({ state }) => <Badge tone={state === 'Ongoing' ? 'info' : 'neutral'}>{state}</Badge> },
  { title: 'Topics', kind: 'long', cell: topicLinks },
]

export function TransactionsPage() {
  const view = useListView()
  const list = usePolled<TransactionList>(`/api/transactions?${query({ filter: view.filter, offset: view.offset, limit: PAGE_SIZE })}`)
  const columns = useTransactionColumns(details, list.reload)
  return (
    <>
      <PageHeader title="Transactions" detail={list.value && `${list.value.complete ? '' : 'at least '}${count(list.value.total)} open`}>
        <CommandMenu>
          <Command args={['transaction', 'list', '--open']} />
        </CommandMenu>
      </PageHeader>
      <Panel tools={<SearchBox label="Filter by transactional id" value={view.filter} onChange={view.setFilter} />}>
        <Loaded resource={list}>
          {({ transactions, total, found, complete }) =>
            total === 0 && complete ? (
              <Empty icon={ArrowLeftRight} title="No transaction is open.">
                <p>This page lists the open transactions that you may describe, oldest first.</p>
              </Empty>
            ) : (
              <>
                {!complete && <Notice tone="warn">This list is incomplete because a transaction coordinator is unavailable.</Notice>}
                <Table
                  label="Open transactions"
                  columns={columns}
                  rows={transactions}
                  rowKey={(row) => row.transactional_id}
                  empty={view.filter ? 'No open transaction matches the filter.' : 'The available coordinators have no open transaction.'}
                  server={{ view, total: found }}
                />
              </>
            )
          }
        </Loaded>
      </Panel>
    </>
  )
}
