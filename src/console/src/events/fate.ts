// Events whose transaction had no known end when they were read, and what a later page says of them.
import type { EventPage, EventRecord } from '../api'

export function isUndecided({ transaction }: EventRecord): boolean {
  return transaction === 'undecided' || transaction === 'unknown'
}

// Its offset, by partition. None behind it is decided before it is.
export function firstUndecided(records: EventRecord[]): Map<number, number> {
  const firsts = new Map<number, number>()
  for (const { partition, offset } of records.filter(isUndecided)) firsts.set(partition, Math.min(offset, firsts.get(partition) ?? offset))
  return firsts
}

// The page has all events of one partition from `at` on, up to its position. What it lacks has been deleted.
export function decided(records: EventRecord[], at: number, page: EventPage): EventRecord[] {
  const [partition = 0, end = 0] = page.after.split(':').map(Number)
  const now = new Map(page.events.map((event) => [event.offset, event]))
  return records.flatMap((record) => {
    if (!isUndecided(record) || record.partition !== partition || record.offset < at || record.offset >= end) return [record]
    const event = now.get(record.offset)
    if (!event) return []
    return [isUndecided(event) ? record : { ...record, transaction: event.transaction }]
  })
}
