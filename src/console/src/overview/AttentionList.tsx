import { BellOff, ChevronRight, CircleAlert, Info, TriangleAlert } from 'lucide-react'
import { useState, type ReactNode } from 'react'

import { count, plural, sentence } from '../lib/format'
import { link, linkWith } from '../lib/route'
import { Command } from '../ui/Command'
import type { Attention, Problem, TopicLag } from './api'
import { MuteButton } from './MuteButton'

const IDLE = 'group_unread'

const SYMBOLS = {
  bad: { icon: CircleAlert, name: 'Critical' },
  warn: { icon: TriangleAlert, name: 'Warning' },
  info: { icon: Info, name: 'Note' },
  neutral: { icon: BellOff, name: 'Muted' },
}

interface EntryProps {
  tone: keyof typeof SYMBOLS
  text: string
  toggle?: string // the label of the button that reveals the children
  actions?: ReactNode
  children?: ReactNode
}

function Entry({ tone, text, toggle, actions, children }: EntryProps) {
  const [open, setOpen] = useState(false)
  const { icon: Icon, name } = SYMBOLS[tone]
  return (
    <li className="entry">
      <Icon className={`toned ${tone}`} role="img" aria-label={name} />
      <p>{text}</p>
      {toggle && (
        <div className="row">
          <button type="button" aria-expanded={open} onClick={() => setOpen(!open)}>
            {toggle}
            <ChevronRight />
          </button>
          {actions}
        </div>
      )}
      {open && <div className="stack">{children}</div>}
    </li>
  )
}

function ProblemLink({ kind, group, node, topic }: Problem) {
  if (kind === 'latency_budget') return <a href={linkWith({ range: '1h' }, ...(topic ? ['topics', topic, 'metrics'] : ['nodes', node ?? '']))}>View slow requests</a>
  if (topic !== undefined) return <a href={link('topics', topic, 'transactions')}>View transaction</a>
  if (group !== undefined) return <a href={link('groups', group)}>View consumer group</a>
  if (kind === 'disk_fills') return <a href={linkWith({ sort: '-bytes_per_day' }, 'topics')}>View topic growth</a>
  if (node !== undefined) return <a href={link('nodes', node)}>View node {node}</a>
  return kind === 'cluster' && <a href={link('nodes')}>View node list</a>
}

function unassigned({ unread, unread_partitions: total }: TopicLag): string {
  if (total === 0) return ''
  const others = total > unread.length ? ` and ${plural(total - unread.length, 'other')}` : ''
  return `; no member is assigned to partition${total === 1 ? '' : 's'} ${unread.join(', ')}${others}`
}

export function NextSteps({ next, topics, commands }: Problem) {
  return (
    <>
      <p>{next}</p>
      {topics?.map((lag) => (
        <p key={lag.topic}>
          <a href={link('topics', lag.topic, 'readers')}>{lag.topic}</a>: {plural(lag.lag_events, 'record')} behind{unassigned(lag)}
        </p>
      ))}
      {commands.map((args) => (
        <Command key={args.join(' ')} args={args} />
      ))}
    </>
  )
}

function Problems({ items }: { items: Problem[] }) {
  return items.map((item, index) => {
    const actions = (
      <>
        <ProblemLink {...item} />
        {item.kind === IDLE && item.group !== undefined && <MuteButton groups={[item.group]} muted={false} />}
      </>
    )
    return (
      <Entry key={`${item.kind} ${String(item.group ?? item.node ?? item.transactional_id ?? item.topic ?? index)}`} tone={item.level} text={item.kind === 'latency_budget' ? item.sentence.replace(' %', '\u00a0%') : item.sentence} toggle="Next steps" actions={actions}>
        <NextSteps {...item} />
      </Entry>
    )
  })
}

// The list is in name order, so that a change in lag does not move a button away from the pointer.
function IdleGroups({ items, total, muted }: { items: Problem[]; total: number; muted: boolean }) {
  const rows = items.map(({ group = '', lag_events: lag = 0 }) => ({ group, lag })).sort((a, b) => a.group.localeCompare(b.group, 'en', { numeric: true }))
  return (
    <>
      <ul className="folded">
        {rows.map(({ group, lag }) => (
          <li key={group} className="row">
            <a className="grow truncate" href={link('groups', group)} title={group}>
              {group}
            </a>
            <small className="numeric">{plural(lag, 'record')}</small>
            <MuteButton groups={[group]} muted={muted} />
          </li>
        ))}
      </ul>
      {rows.length > 1 && (
        <div className="row">
          <small className="grow">{total > rows.length && `${count(total - rows.length)} more are not listed.`}</small>
          <MuteButton groups={rows.map(({ group }) => group)} muted={muted} />
        </div>
      )}
    </>
  )
}

function Summary({ summary, items }: { summary: Attention['summaries'][number]; items: Problem[] }) {
  return (
    <Entry tone={summary.level} text={summary.sentence} toggle="Show list">
      {summary.kind === IDLE ? (
        <IdleGroups items={items} total={summary.count} muted={false} />
      ) : (
        <>
          <ol className="folded">
            <Problems items={items} />
          </ol>
          {summary.count > items.length && <small>{count(summary.count - items.length)} more are not listed.</small>}
        </>
      )}
    </Entry>
  )
}

// Keeps the order of `items`, and folds each kind that has a summary into one entry.
export function AttentionList({ items, summaries, muted, muted_count: mutedCount, notes }: Attention & { notes: string[] }) {
  return (
    <ol>
      {[...new Set(items.map(({ kind }) => kind))].map((kind) => {
        const similar = items.filter((item) => item.kind === kind)
        const summary = summaries.find((each) => each.kind === kind)
        return summary ? <Summary key={kind} summary={summary} items={similar} /> : <Problems key={kind} items={similar} />
      })}
      {notes.map((text) => (
        <Entry key={text} tone="info" text={sentence(text)} />
      ))}
      {mutedCount > 0 && (
        <Entry tone="neutral" text={`${plural(mutedCount, 'idle consumer group')} ${mutedCount === 1 ? 'is' : 'are'} muted.`} toggle="Show muted">
          <IdleGroups items={muted} total={mutedCount} muted />
        </Entry>
      )}
    </ol>
  )
}
