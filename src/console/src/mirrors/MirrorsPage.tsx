import { DatabaseBackup } from 'lucide-react'

import { DEFINITIONS } from '../lib/definitions'
import { count, duration, plural } from '../lib/format'
import { link } from '../lib/route'
import { Command, CommandMenu } from '../ui/Command'
import { LongName } from '../ui/LongName'
import { PageHeader } from '../ui/Page'
import { Panel } from '../ui/Panel'
import { Restricted, useRestricted } from '../ui/Restricted'
import { Empty } from '../ui/States'
import { Table, type Column } from '../ui/Table'
import type { MirrorList, MirrorRow } from './api'
import { lastRound, POLL_MS, ProblemBadge, StateBadge } from './cells'

export function MirrorTable({ list: { at, mirrors } }: { list: MirrorList }) {
  if (mirrors.length === 0) {
    return (
      <Empty icon={DatabaseBackup} title="There are no mirrors.">
        <p>A mirror copies the topics and consumer groups of another cluster, and keeps their offsets.</p>
        <p>
          To create one, run <code>esctl mirror create NAME --from HOST:PORT</code>.
        </p>
      </Empty>
    )
  }
  const columns: Column<MirrorRow>[] = [
    { title: 'Mirror', cell: ({ name }) => <a href={link('mirrors', name)}><LongName name={name} /></a> },
    { title: 'State', cell: ({ state }) => <StateBadge state={state} /> },
    { title: 'Problems', kind: 'long', cell: (mirror) => <ProblemBadge mirror={mirror} now={at} /> },
    { title: 'Source', kind: 'long', cell: ({ source }) => <LongName name={source} /> },
    { title: 'Topics', kind: 'numeric', cell: (mirror) => count(mirror.following_topics + mirror.promoted_topics) },
    { title: 'Lag (records)', tooltip: DEFINITIONS.mirrorLag, kind: 'numeric', cell: (mirror) => count(mirror.lag_records) },
    { title: 'Lag (time)', tooltip: DEFINITIONS.mirrorLagTime, kind: 'numeric', cell: (mirror) => duration(mirror.lag_ms) },
    { title: 'Last round', tooltip: DEFINITIONS.lastRound, kind: 'numeric', cell: (mirror) => lastRound(mirror, at) },
  ]
  return <Table label="Mirrors" columns={columns} rows={mirrors} rowKey={({ name }) => name} empty="" />
}

export function MirrorsPage() {
  const resource = useRestricted<MirrorList>('/api/mirrors', POLL_MS)
  return (
    <>
      <PageHeader title="Mirrors" detail={resource.value && plural(resource.value.mirrors.length, 'mirror')}>
        <CommandMenu>
          <Command args={['mirror', 'list']} />
        </CommandMenu>
      </PageHeader>
      <Panel>
        <Restricted resource={resource} what="mirrors">
          {(list) => <MirrorTable list={list} />}
        </Restricted>
      </Panel>
    </>
  )
}
