import { useEffect, useRef, useState } from 'react'

import { useCluster } from '../cluster/context'
import { usePolled } from '../lib/hooks'
import { segment } from '../lib/http'
import { link } from '../lib/route'
import { ProduceButton, ProducedNotice, type Produced } from '../records/Produce'
import { RecordsTab } from '../records/RecordsTab'
import { TransactionsTab } from '../transactions/TransactionsTab'
import { PageHeader, Tabs } from '../ui/Page'
import { Loaded } from '../ui/States'
import { Badge } from '../ui/Status'
import type { Topic } from './api'
import { ConsumersTab } from './ConsumersTab'
import { MetricsTab } from './MetricsTab'
import { PartitionsTab } from './PartitionsTab'
import { SettingsTab } from './SettingsTab'
import { TopicActions } from './TopicActions'
import { TopicSummary } from './TopicSummary'

// The keys appear in links and must not change.
const TABS = { events: 'Records', metrics: 'Metrics', readers: 'Consumers', transactions: 'Transactions', partitions: 'Partitions', settings: 'Settings' }
const PARTITIONS_MAX = 200 // the API's largest page

// Counts how often the topic was deleted and created again, which is the only way for its end offsets to decrease.
function useGeneration(topic: Topic | undefined): number {
  const end = useRef(0)
  const [generation, setGeneration] = useState(0)
  useEffect(() => {
    if (!topic?.known) return
    if (topic.end < end.current) setGeneration((last) => last + 1)
    end.current = topic.end
  }, [topic])
  return generation
}

export function TopicPage({ name, tab }: { name: string; tab: string }) {
  const { mayChange, rest } = useCluster()
  const resource = usePolled<Topic>(`/api/topics/${segment(name)}?limit=${PARTITIONS_MAX}`)
  const generation = useGeneration(resource.value)
  const [produced, setProduced] = useState<Produced>()
  const current = Object.hasOwn(TABS, tab) ? tab : 'events' // in a link to a record, this segment is the partition
  const badges = (
    <>
      {resource.value?.internal && <Badge>Internal</Badge>}
      {resource.value?.compacted && <Badge>Compacted</Badge>}
    </>
  )
  return (
    <>
      <PageHeader title={name} parent={{ title: 'Topics', href: link('topics') }} detail={badges}>
        {mayChange && resource.value && (
          <>
            <ProduceButton topic={name} onProduced={setProduced} />
            <TopicActions name={name} partitions={resource.value.total} onChange={resource.reload} />
          </>
        )}
      </PageHeader>
      <Loaded resource={resource}>
        {(topic) => (
          <>
            {produced && <ProducedNotice topic={name} produced={produced} />}
            <TopicSummary topic={topic} />
            <Tabs label="Topic" tabs={TABS} current={current} href={(each) => link('topics', name, each)} />
            {current === 'events' && <RecordsTab topic={name} generation={generation} onProduced={setProduced} />}
            {current === 'metrics' && <MetricsTab topic={name} />}
            {current === 'readers' && <ConsumersTab topic={name} />}
            {current === 'transactions' && <TransactionsTab topic={name} />}
            {current === 'partitions' && <PartitionsTab topic={name} />}
            {current === 'settings' && rest && <SettingsTab topic={name} />}
          </>
        )}
      </Loaded>
    </>
  )
}
