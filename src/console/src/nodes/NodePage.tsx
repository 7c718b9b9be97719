import { ExternalLink, ServerOff } from 'lucide-react'

import { RangePicker } from '../charts/RangePicker'
import type { NodeState } from '../cluster/api'
import { useConnection } from '../cluster/context'
import { WithState } from '../cluster/WithState'
import { bytes, count, duration, MISSING } from '../lib/format'
import { link } from '../lib/route'
import { PageHeader, Tabs } from '../ui/Page'
import { Panel, Stat, Stats } from '../ui/Panel'
import { Empty } from '../ui/States'
import { NodeBadge } from './cells'
import { DetailsTab } from './DetailsTab'
import { MetricsTab } from './MetricsTab'

const TABS = { '': 'Metrics', cores: 'Cores and Raft groups', clients: 'Clients', configuration: 'Configuration' }

function Summary({ node }: { node: NodeState }) {
  return (
    <Stats>
      <Stat label="Kafka address">{node.address}</Stat>
      <Stat label="Peer address">{node.peer_address || MISSING}</Stat>
      {node.rack && <Stat label="Rack">{node.rack}</Stat>}
      <Stat label="Version">{node.version || MISSING}</Stat>
      <Stat label="Uptime">{duration(node.answers ? node.uptime_ms : null)}</Stat>
      <Stat label="CPUs">{count(node.cpus)}</Stat>
      <Stat label="Memory limit">{bytes(node.memory_limit_bytes)}</Stat>
      <Stat label="Raft groups led">{count(node.answers ? node.leads : null)}</Stat>
    </Stats>
  )
}

export function NodePage({ id, tab: requested }: { id: string; tab: string }) {
  const { state } = useConnection()
  const node = state?.nodes.find((each) => String(each.id) === id)
  const tab = Object.hasOwn(TABS, requested) ? requested : ''
  return (
    <>
      <PageHeader title={`Node ${id}`} parent={{ title: 'Nodes', href: link('nodes') }} detail={node && <NodeBadge node={node} />}>
        {node?.console_url && node.id !== state?.node && (
          <a className="button ghost" href={node.console_url + link('nodes', id)}>
            <ExternalLink /> Open its console
          </a>
        )}
        {node && tab === '' && <RangePicker />}
      </PageHeader>
      <WithState>
        {({ nodes }) =>
          node ? (
            <>
              <Summary node={node} />
              <Tabs label="Node" tabs={TABS} current={tab} href={(each) => link('nodes', id, each)} />
              {tab === '' ? <MetricsTab node={node} /> : <DetailsTab id={node.id} tab={tab} />}
            </>
          ) : (
            <Panel>
              <Empty icon={ServerOff} title={nodes.length > 0 ? `The cluster has no node ${id}.` : 'No node is reachable.'} />
            </Panel>
          )
        }
      </WithState>
    </>
  )
}
