import { Users } from 'lucide-react'

import { plural } from '../lib/format'
import { usePolled } from '../lib/hooks'
import { query } from '../lib/http'
import { useListView } from '../lib/route'
import { SearchBox } from '../ui/Field'
import { PageHeader } from '../ui/Page'
import { PAGE_SIZE } from '../ui/Pager'
import { Panel } from '../ui/Panel'
import { Empty, Loaded } from '../ui/States'
import type { GroupList } from './api'
import { GroupTable } from './GroupTable'

export function GroupsPage() {
  const view = useListView('name')
  const { filter, offset, sort } = view
  const groups = usePolled<GroupList>(`/api/groups?${query({ filter, offset, sort, limit: PAGE_SIZE })}`)
  return (
    <>
      <PageHeader title="Consumer groups" detail={groups.value && plural(groups.value.total, 'group')} />
      <Panel tools={<SearchBox label="Filter by name" value={filter} onChange={view.setFilter} />}>
        <Loaded resource={groups}>
          {(list) =>
            list.total === 0 ? (
              <Empty icon={Users} title="There are no consumer groups yet.">
                <p>A consumer group appears when a consumer joins it or commits an offset.</p>
              </Empty>
            ) : (
              <GroupTable list={list} view={view} empty={`No consumer group name contains "${filter}".`} />
            )
          }
        </Loaded>
      </Panel>
    </>
  )
}
