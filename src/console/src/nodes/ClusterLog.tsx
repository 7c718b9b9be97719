import type { ClusterState } from '../cluster/api'
import { time } from '../lib/format'
import { Panel } from '../ui/Panel'
import { Table, type Column } from '../ui/Table'

const ENTRIES = 12

const columns: Column<ClusterState['log'][number]>[] = [
  { title: 'Change', cell: ({ text }) => <span>{text}</span> },
  { title: 'Time', kind: 'numeric', cell: ({ at }) => time(at) },
]

export function ClusterLog({ state }: { state: ClusterState }) {
  return (
    <Panel title="Recent cluster changes">
      <Table
        label="Cluster changes"
        columns={columns}
        rows={state.log.slice(0, ENTRIES)}
        rowKey={({ at, text }) => `${at} ${text}`}
        empty="No elections or node failures have been observed."
      />
    </Panel>
  )
}
