import { Chart } from '../charts/Chart'
import { useHistory } from '../charts/history'
import { RangePicker } from '../charts/RangePicker'
import type { GroupList } from '../groups/api'
import { GroupTable } from '../groups/GroupTable'
import { usePolled } from '../lib/hooks'
import { query } from '../lib/http'
import { useListView } from '../lib/route'
import { SectionHeader } from '../ui/Page'
import { PAGE_SIZE } from '../ui/Pager'
import { Panel } from '../ui/Panel'
import { Loaded } from '../ui/States'

const POLL_MS = 5000

export function ConsumersTab({ topic }: { topic: string }) {
  const view = useListView('-lag_events')
  const groups = usePolled<GroupList>(`/api/groups?${query({ topic, sort: view.sort, offset: view.offset, limit: PAGE_SIZE })}`, POLL_MS)
  return (
    <>
      <Panel>
        <Loaded resource={groups}>{(list) => <GroupTable list={list} view={view} empty="No consumer group reads this topic." />}</Loaded>
      </Panel>
      <SectionHeader title="Metrics">
        <RangePicker />
      </SectionHeader>
      <Loaded resource={useHistory({ topic })}>
        {(history) => (
          <div className="grid">
            <Chart title="Produce rate" unit="rate" history={history} series={[{ label: 'Records', values: history.series['events_per_second'] }]} />
            <Chart title="Topic size" unit="bytes" history={history} series={[{ label: 'Per node', values: history.series['bytes'] }]} />
          </div>
        )}
      </Loaded>
    </>
  )
}
