import { plural } from '../lib/format'
import { link, linkWith } from '../lib/route'
import { Command } from '../ui/Command'
import { Disclosure, Panel } from '../ui/Panel'
import { Badge } from '../ui/Status'
import type { Attention, TopicLag } from './api'

type Item = Attention['items'][number]

function ItemLink({ kind, group, node, topic }: Item) {
  if (topic !== undefined) return <a href={link('topics', topic, 'transactions')}>View topic</a>
  if (group !== undefined) return <a href={link('groups', group)}>View consumer group</a>
  if (kind === 'disk_fills') return <a href={linkWith({ sort: '-bytes_per_day' }, 'topics')}>View topics by growth</a>
  return node !== undefined && <a href={link('nodes')}>View nodes</a>
}

// The sentence contains changing numbers, so it is the last choice for a key.
function keyOf({ kind, group, node, transactional_id: id, sentence }: Item): string {
  return JSON.stringify([kind, group ?? node ?? id ?? sentence])
}

function unassigned({ unread, unread_partitions: total }: TopicLag): string {
  if (total === 0) return ''
  const others = total > unread.length ? ` and ${plural(total - unread.length, 'other')}` : ''
  return `; no member is assigned to partition${total === 1 ? '' : 's'} ${unread.join(', ')}${others}`
}

export function AttentionList({ items }: { items: Item[] }) {
  if (items.length === 0) return null
  return (
    <Panel title="Needs attention">
      <ol className="attention">
        {items.map((item) => (
          <li key={keyOf(item)} className="padded">
            <Badge tone={item.level}>{item.level === 'bad' ? 'Critical' : 'Warning'}</Badge>
            <div>
              <p>{item.sentence}</p>
              <Disclosure summary="Next steps">
                <p>{item.next}</p>
                {item.topics?.map((lag) => (
                  <p key={lag.topic}>
                    <a href={link('topics', lag.topic, 'readers')}>{lag.topic}</a>: {plural(lag.lag_events, 'record')} behind{unassigned(lag)}
                  </p>
                ))}
                {item.commands.map((args) => (
                  <Command key={args.join(' ')} args={args} />
                ))}
              </Disclosure>
            </div>
            <ItemLink {...item} />
          </li>
        ))}
      </ol>
    </Panel>
  )
}
