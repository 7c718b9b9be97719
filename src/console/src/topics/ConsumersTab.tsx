import type { GroupList } from '../groups/api'
import { GroupTable } from '../groups/GroupTable'
import { usePolled } from '../lib/hooks'
import { query } from '../lib/http'
import { useListView } from '../lib/route'
import { PAGE_SIZE } from '../ui/Pager'
import { Panel } from '../ui/Panel'
import { Loaded } from '../ui/States'

const POLL_MS = 5000

export function ConsumersTab({ topic }: { topic: string }) {
  const view = useListView('-lag_events')
  const groups = usePolled<GroupList>(`/api/groups?${query({ topic, sort: view.sort, offset: view.offset, limit: PAGE_SIZE })}`, POLL_MS)
  return (
    <Panel>
      <Loaded resource={groups}>{(list) => <GroupTable list={list} view={view} empty="No consumer group reads this topic." />}</Loaded>
    </Panel>
  )
}
