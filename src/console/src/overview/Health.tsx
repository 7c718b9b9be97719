import type { ClusterState } from '../cluster/api'
import { useCluster } from '../cluster/context'
import { count, time } from '../lib/format'
import { Stat } from '../ui/Panel'
import { Notice } from '../ui/Status'

// The cluster's health and size. Like the topic list, the counts leave out internal topics.
export function Health({ state }: { state: ClusterState }) {
  const { stale } = useCluster()
  const { nodes, groups, topics, partitions, internal_topics: internalTopics, internal_partitions: internalPartitions } = state
  const hasLeaders = groups.length > 0 && groups.every((group) => group.leader !== null)
  const up = nodes.filter((node) => node.answers).length
  const text = stale ? `Cluster health is unknown. The last update arrived at ${time(state.at)}.` : state.sentence
  const [headline, ...rest] = text.split(/(?<=\.) /)
  return (
    <div className="health panel">
      <Notice tone={stale ? 'neutral' : state.level} role="status">
        <p className="sentence">
          <strong>{headline}</strong> {rest.join(' ')}
        </p>
      </Notice>
      <dl className="stats">
        <Stat label="Nodes up">{stale ? 'Unknown' : <span className={up < nodes.length ? 'toned warn' : undefined}>{`${up} of ${nodes.length}`}</span>}</Stat>
        <Stat label="Topics">{topics === null ? 'Unknown' : count(topics - (internalTopics ?? 0))}</Stat>
        <Stat label="Partitions">{hasLeaders ? count(Math.max(0, partitions - (internalPartitions ?? 0))) : 'Unknown'}</Stat>
      </dl>
    </div>
  )
}
