import { Gauge, Plus } from 'lucide-react'

import { useCluster } from '../cluster/context'
import { plural } from '../lib/format'
import { query } from '../lib/http'
import { useListView, type ListView } from '../lib/route'
import { DialogButton } from '../ui/Dialog'
import { SearchBox } from '../ui/Field'
import { PageHeader } from '../ui/Page'
import { PAGE_SIZE } from '../ui/Pager'
import { Panel } from '../ui/Panel'
import { Restricted, useRestricted } from '../ui/Restricted'
import { Empty } from '../ui/States'
import { Table, type Column } from '../ui/Table'
import type { Quota, QuotaList } from './api'
import { displayLimit, entityKey, keyLabel } from './quota'
import { DeleteQuota, EditQuota, EntityName } from './QuotaDialogs'

function QuotaTable({ list: { quotas, keys, found }, view, onChange }: { list: QuotaList; view: ListView; onChange: () => void }) {
  const { mayChange } = useCluster()
  const columns: Column<Quota>[] = [
    { title: 'Applies to', cell: ({ entity }) => <EntityName entity={entity} /> },
    ...keys.map((key): Column<Quota> => ({ title: keyLabel(key), kind: 'numeric', cell: ({ values }) => displayLimit(key, values[key.name]) })),
  ]
  const actions = (quota: Quota) => (
    <>
      <DialogButton label="Change">
        <EditQuota quota={quota} keys={keys} onChange={onChange} />
      </DialogButton>
      <DialogButton label="Delete" danger>
        <DeleteQuota quota={quota} onChange={onChange} />
      </DialogButton>
    </>
  )
  if (mayChange) columns.push({ title: 'Actions', kind: 'actions', cell: actions })
  return <Table label="Quotas" columns={columns} rows={quotas} rowKey={(row) => entityKey(row.entity)} empty="No quota matches the filter." server={{ view, total: found }} />
}

export function QuotasPage() {
  const { mayChange } = useCluster()
  const view = useListView()
  const resource = useRestricted<QuotaList>(`/api/quotas?${query({ filter: view.filter, offset: view.offset, limit: PAGE_SIZE })}`)
  const { value, reload } = resource
  return (
    <>
      <PageHeader title="Quotas" detail={value && plural(value.total, 'quota')}>
        {mayChange && value && (
          <DialogButton label="Create a quota" icon={Plus} variant="primary">
            <EditQuota keys={value.keys} onChange={reload} />
          </DialogButton>
        )}
      </PageHeader>
      <Panel tools={<SearchBox label="Filter by user, client id or IP" value={view.filter} onChange={view.setFilter} />}>
        <Restricted resource={resource} what="quotas">
          {(list) =>
            list.total === 0 ? (
              <Empty icon={Gauge} title="There are no quotas yet.">
                <p>A quota throttles a user, a client id or an IP address that exceeds its limits.</p>
              </Empty>
            ) : (
              <QuotaTable list={list} view={view} onChange={reload} />
            )
          }
        </Restricted>
      </Panel>
      {Boolean(value?.total) && (
        <small>
          Limits apply per node. The most specific quota applies: user with client id, then user, then client id. A default applies to each name without its own quota.
        </small>
      )}
    </>
  )
}
