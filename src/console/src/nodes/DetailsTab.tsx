// Loads the tabs whose data only the node itself can report.
import { Lock, ServerOff } from 'lucide-react'

import { usePolled } from '../lib/hooks'
import { Panel } from '../ui/Panel'
import { Empty, Loaded } from '../ui/States'
import type { NodeDetails } from './api'
import { ClientsTab } from './ClientsTab'
import { ConfigurationTab } from './ConfigurationTab'
import { CoresTab } from './CoresTab'

const POLL_MS = 5000

function whyMissing({ id, denied }: NodeDetails, list: string) {
  const permission = list === 'clients' ? 'Alter' : 'DescribeConfigs'
  if (denied.includes(list)) return { icon: Lock, title: `You need the ${permission} permission on the cluster to view a node's ${list}.` }
  return { icon: ServerOff, title: `Node ${id} does not respond, so its ${list} are unknown.` }
}

export function Details({ node, tab }: { node: NodeDetails; tab: string }) {
  if (tab === 'cores' && node.data_cores) return <CoresTab cores={node.data_cores} />
  if (tab === 'clients' && node.clients) return <ClientsTab clients={node.clients} dropped={node.clients_dropped} />
  if (tab === 'configuration' && node.settings) return <ConfigurationTab id={node.id} settings={node.settings} />
  return (
    <Panel>
      <Empty {...whyMissing(node, tab === 'configuration' ? 'settings' : tab)} />
    </Panel>
  )
}

export function DetailsTab({ id, tab }: { id: number; tab: string }) {
  return <Loaded resource={usePolled<NodeDetails>(`/api/nodes/${id}`, POLL_MS)}>{(node) => <Details node={node} tab={tab} />}</Loaded>
}
