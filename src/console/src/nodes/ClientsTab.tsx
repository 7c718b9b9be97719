import { count, duration, MISSING, plural } from '../lib/format'
import { matchesFilter } from '../lib/parse'
import { useListView } from '../lib/route'
import { SearchBox } from '../ui/Field'
import { Panel } from '../ui/Panel'
import { Notice } from '../ui/Status'
import { Table, type Column } from '../ui/Table'
import type { Client } from './api'

const software = (client: Client) => `${client.software_name} ${client.software_version}`.trim()
const identity = (client: Client) => [client.client_id, client.principal, client.host, client.software_name, client.software_version]
const keyOf = (client: Client) => JSON.stringify(identity(client))

const columns: Column<Client>[] = [
  { title: 'Client id', cell: (client) => <span>{client.client_id || MISSING}</span>, sort: (client) => client.client_id },
  { title: 'Principal', kind: 'long', cell: (client) => client.principal, sort: (client) => client.principal },
  { title: 'Host', kind: 'long', cell: (client) => client.host, sort: (client) => client.host },
  { title: 'Software', kind: 'long', cell: (client) => software(client) || MISSING, sort: software },
  { title: 'Connections', kind: 'numeric', cell: (client) => count(client.connections), sort: (client) => client.connections },
  { title: 'Idle for', kind: 'numeric', cell: (client) => duration(client.idle_ms), sort: (client) => client.idle_ms },
]

export function ClientsTab({ clients, dropped }: { clients: Client[]; dropped: number }) {
  const { filter, setFilter } = useListView()
  const rows = clients.filter((client) => matchesFilter(filter, identity(client))).sort((a, b) => keyOf(a).localeCompare(keyOf(b), 'en'))
  const connections = rows.reduce((sum, client) => sum + client.connections, 0)
  const tools = (
    <>
      <SearchBox label="Filter clients" value={filter} onChange={setFilter} />
      <small>
        {plural(rows.length, 'client')}, {plural(connections, 'connection')}. The nodes' own connections are not listed.
      </small>
    </>
  )
  const empty = filter ? 'No client matches the filter.' : 'No Kafka client is connected.'
  return (
    <Panel tools={tools}>
      {dropped > 0 && <Notice>The node's client list is full and omits {plural(dropped, 'client')}.</Notice>}
      <Table label="Clients" columns={columns} rows={rows} rowKey={keyOf} empty={empty} />
    </Panel>
  )
}
