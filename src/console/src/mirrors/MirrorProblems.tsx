// The problems of a mirror, most urgent first. The node's messages contain their own remedy.
import type { ReactNode } from 'react'

import { count, plural } from '../lib/format'
import { Disclosure } from '../ui/Panel'
import { Notice, type Tone } from '../ui/Status'
import type { Mirror, PartitionProblem } from './api'
import { BEHIND_MS, roundAge } from './cells'

const UNFOLDED_MAX = 5

// Folds a long list. `total` includes the entries that the node has left out.
export function Lines({ lines, total = lines.length }: { lines: string[]; total?: number }) {
  const list = (
    <ul>
      {lines.map((line, index) => (
        <li key={index}>{line}</li>
      ))}
      {total > lines.length && (
        <li>
          {count(total - lines.length)} more. <code>esctl mirror status</code> lists all.
        </li>
      )}
    </ul>
  )
  return lines.length > UNFOLDED_MAX ? <Disclosure summary="Show list">{list}</Disclosure> : list
}

function Problem({ tone = 'warn', title, children }: { tone?: Tone; title: string; children: ReactNode }) {
  return (
    <Notice tone={tone}>
      <strong>{title}</strong>
      <div style={{ overflowWrap: 'anywhere' }}>{children}</div>
    </Notice>
  )
}

function partitionLine({ topics, topic_count: total, partition_count: partitions, message }: PartitionProblem): string {
  const more = total > topics.length ? ` and ${plural(total - topics.length, 'other topic')}` : ''
  return `${plural(partitions, 'partition')} of ${topics.join(', ')}${more}: ${message}.`
}

function SourceProblems({ mirror }: { mirror: Mirror }) {
  const { counts, problems } = mirror
  const lines = (stopped: boolean) => problems.filter((each) => each.stopped === stopped).map(partitionLine)
  return (
    <>
      {counts.written_topics > 0 && (
        <Problem tone="bad" title={`The source has new records in ${plural(counts.written_topics, 'promoted topic')}`}>
          This cluster lacks these records. Move the applications that still write to the source. To end this check, run <code>esctl mirror delete</code>.
          <Lines lines={mirror.written_topics} total={counts.written_topics} />
        </Problem>
      )}
      {counts.stopped_partitions > 0 && (
        <Problem tone="bad" title={`The mirror has stopped copying ${plural(counts.stopped_partitions, 'partition')}`}>
          <Lines lines={lines(true)} />
        </Problem>
      )}
      {counts.source_errors > 0 && (
        <Problem tone={mirror.state === 'promoted' ? 'info' : 'bad'} title={`${plural(counts.source_errors, 'node')} cannot reach the source`}>
          {mirror.state === 'promoted' ? 'If the source is shut down, delete the mirror.' : 'Check the source, the network and the credentials. The mirror retries automatically.'}
          <Lines lines={mirror.source_errors.map(({ node, message }) => `Node ${node}: ${message}.`)} />
        </Problem>
      )}
      {counts.retrying_partitions > 0 && (
        <Problem title={`The mirror is retrying ${plural(counts.retrying_partitions, 'partition')}`}>
          <Lines lines={lines(false)} />
        </Problem>
      )}
    </>
  )
}

function CopyProblems({ mirror }: { mirror: Mirror }) {
  const { counts, missed } = mirror
  const notCopied = mirror.not_copied.map(({ kind, name, reason }) => `${kind === 'group' ? 'Consumer group' : 'Topic'} ${name}: ${reason}.`)
  return (
    <>
      {counts.not_copied > 0 && (
        <Problem title={`Topics and consumer groups that are not copied: ${count(counts.not_copied)}`}>
          <Lines lines={notCopied} total={counts.not_copied} />
        </Problem>
      )}
      {counts.security_problems > 0 && (
        <Problem title={`ACLs, quotas and users that are not copied: ${count(counts.security_problems)}`}>
          Correct the cause. Until then, only a forced promotion works.
          <Lines lines={mirror.security_problems} total={counts.security_problems} />
        </Problem>
      )}
      {missed !== null && missed > 0 && (
        <Problem title={`The copy has missed ${plural(missed, 'offset')}`}>
          The source deleted them before the mirror read them. Raise the retention of the source. To find the topics, sort the table by <em>Missed offsets</em>.
        </Problem>
      )}
    </>
  )
}

function ProgressProblems({ mirror }: { mirror: Mirror }) {
  const { counts, state, round_held_by: heldBy } = mirror
  const isRoundOld = state === 'following' && (roundAge(mirror, mirror.at) ?? 0) > BEHIND_MS
  const nodes = mirror.unreachable_nodes.map((node) => `Node ${node} did not respond. `).join('')
  return (
    <>
      {counts.unreported_partitions + counts.unreachable_nodes > 0 && (
        <Problem title="The figures may be incomplete">
          {nodes}
          {counts.unreported_partitions > 0 && `No node reports on ${plural(counts.unreported_partitions, 'partition')}. `}
          If this lasts, run <code>esctl cluster status</code>.
        </Problem>
      )}
      {(mirror.lag_ms ?? 0) > BEHIND_MS && (
        <Problem title="The copy is more than 5 minutes behind">
          This is normal during the first copy. Otherwise, check the rate limit of the mirror, the network, and open transactions in the source.
        </Problem>
      )}
      {(heldBy || isRoundOld) && (
        <Problem tone={isRoundOld ? 'warn' : 'info'} title="Committed offsets wait for the next round">
          {heldBy ? `The round has not finished: ${heldBy}.` : 'No round has finished for 5 minutes.'}
        </Problem>
      )}
      {state === 'paused' && (
        <Problem tone="info" title="The mirror is paused">
          The nodes copy nothing and do not measure the lag. To continue, run <code>esctl mirror resume</code>.
        </Problem>
      )}
      {state === 'not_started' && (
        <Problem tone="info" title="The mirror has not started">
          Run <code>esctl mirror create</code> again, or delete the mirror.
        </Problem>
      )}
    </>
  )
}

export function MirrorProblems({ mirror }: { mirror: Mirror }) {
  return (
    <>
      <SourceProblems mirror={mirror} />
      <CopyProblems mirror={mirror} />
      <ProgressProblems mirror={mirror} />
    </>
  )
}
