import { DEFINITIONS } from '../lib/definitions'
import { count, duration } from '../lib/format'
import { query, segment } from '../lib/http'
import { link, useListView, type ListView } from '../lib/route'
import { named } from '../lib/shell'
import { Command, CommandMenu } from '../ui/Command'
import { SearchBox } from '../ui/Field'
import { LongName } from '../ui/LongName'
import { PageHeader } from '../ui/Page'
import { PAGE_SIZE } from '../ui/Pager'
import { Panel, Stat, Stats } from '../ui/Panel'
import { Restricted, useRestricted } from '../ui/Restricted'
import { Table, type Column } from '../ui/Table'
import type { Mirror, MirrorTopic } from './api'
import { lastRound, POLL_MS, StateBadge } from './cells'
import { Lines, MirrorProblems } from './MirrorProblems'

const columns: Column<MirrorTopic>[] = [
  { title: 'Topic', sort: 'name', cell: ({ name }) => <a href={link('topics', name)}><LongName name={name} /></a> },
  { title: 'State', sort: 'state', cell: ({ state }) => <StateBadge state={state} /> },
  { title: 'Partitions', kind: 'numeric', sort: 'partitions', cell: (topic) => count(topic.partitions) },
  { title: 'Lag (records)', tooltip: DEFINITIONS.mirrorLag, kind: 'numeric', sort: 'lag_records', cell: (topic) => count(topic.lag_records) },
  { title: 'Lag (time)', tooltip: DEFINITIONS.mirrorLagTime, kind: 'numeric', sort: 'lag_ms', cell: (topic) => duration(topic.lag_ms) },
  { title: 'Missed offsets', tooltip: DEFINITIONS.missed, kind: 'numeric', sort: 'missed', cell: (topic) => count(topic.missed) },
]

function Details({ mirror, view }: { mirror: Mirror; view: ListView }) {
  const empty = view.filter ? 'No topic matches the filter.' : 'The mirror has not copied any topic.'
  return (
    <>
      <p className="muted" style={{ overflowWrap: 'anywhere' }}>
        Source: {mirror.source}
        {mirror.source_cluster_id && ` (cluster ${mirror.source_cluster_id})`}
      </p>
      <Stats>
        <Stat label="Lag (records)" tooltip={DEFINITIONS.mirrorLag}>{count(mirror.lag_records)}</Stat>
        <Stat label="Lag (time)" tooltip={DEFINITIONS.mirrorLagTime}>{duration(mirror.lag_ms)}</Stat>
        <Stat label="Last round" tooltip={DEFINITIONS.lastRound}>{lastRound(mirror, mirror.at)}</Stat>
        <Stat label="Following topics">{count(mirror.following_topics)}</Stat>
        <Stat label="Promoted topics">{count(mirror.promoted_topics)}</Stat>
      </Stats>
      <MirrorProblems mirror={mirror} />
      <Panel title="Topics" tools={<SearchBox label="Filter by name" value={view.filter} onChange={view.setFilter} />}>
        <Table label="Topics" columns={columns} rows={mirror.topics} rowKey={({ name }) => name} empty={empty} server={{ view, total: mirror.found }} />
      </Panel>
      {mirror.setting_notes.length > 0 && (
        <Panel title="Differences from the source">
          <div className="padded" style={{ overflowWrap: 'anywhere' }}>
            <Lines lines={mirror.setting_notes} total={mirror.counts.setting_notes} />
          </div>
        </Panel>
      )}
    </>
  )
}

export function MirrorPage({ name }: { name: string }) {
  const view = useListView('-lag_ms')
  const { filter, offset, sort } = view
  const resource = useRestricted<Mirror>(`/api/mirrors/${segment(name)}?${query({ filter, offset, sort, limit: PAGE_SIZE })}`, POLL_MS)
  return (
    <>
      <PageHeader title={name} parent={{ title: 'Mirrors', href: link('mirrors') }} detail={resource.value && <StateBadge state={resource.value.state} />}>
        <CommandMenu>
          <Command args={['mirror', 'status', ...named(name)]} />
        </CommandMenu>
      </PageHeader>
      <Restricted resource={resource} what="mirrors">
        {(mirror) => <Details mirror={mirror} view={view} />}
      </Restricted>
    </>
  )
}
