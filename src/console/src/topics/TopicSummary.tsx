import type { GroupList } from '../groups/api'
import { Lag } from '../groups/GroupTable'
import { DEFINITIONS } from '../lib/definitions'
import { bytes, count, duration, MISSING } from '../lib/format'
import { usePolled } from '../lib/hooks'
import { query } from '../lib/http'
import { link } from '../lib/route'
import { Stat, Stats } from '../ui/Panel'
import { Notice } from '../ui/Status'
import type { Topic } from './api'
import { Growth } from './Growth'

const POLL_MS = 5000

function HighestLag({ topic }: { topic: string }) {
  const { value, error } = usePolled<GroupList>(`/api/groups?${query({ topic, sort: '-lag_events', limit: 1 })}`, POLL_MS)
  const group = value?.groups[0]
  if (!group || error) return MISSING
  return (
    <>
      <Lag group={group} />{' '}
      <small>
        <a href={link('groups', group.group)}>{group.group}</a>
      </small>
    </>
  )
}

export function TopicSummary({ topic }: { topic: Topic }) {
  const newest = topic.newest_ms
  return (
    <>
      {!topic.known && <Notice tone="warn">The record count is unknown because some partitions have no leader.</Notice>}
      <Stats>
        <Stat label={topic.compacted ? 'Records, at most' : 'Records'} tooltip={DEFINITIONS.topicRecords}>{count(topic.known ? topic.records : null)}</Stat>
        <Stat label="Partitions">{count(topic.total)}</Stat>
        <Stat label="Size of one replica">{bytes(topic.known ? topic.bytes : null)}</Stat>
        <Stat label="Records/s">{count(topic.events_per_second)}</Stat>
        <Stat label="Growth per day" tooltip={DEFINITIONS.growth}>
          <Growth topic={topic} />
        </Stat>
        <Stat label="Newest record">{typeof newest === 'number' ? `${duration(Math.max(0, Date.now() - newest))} ago` : MISSING}</Stat>
        <Stat label="Retention">{topic.retention?.words ?? MISSING}</Stat>
        <Stat label="Highest consumer lag">
          <HighestLag topic={topic.name} />
        </Stat>
      </Stats>
    </>
  )
}
