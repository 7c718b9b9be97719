// Updates records whose transaction was still open when they were fetched.
import type { RecordPage, KafkaRecord } from './api'

export function isUndecided({ transaction }: KafkaRecord): boolean {
  return transaction === 'undecided' || transaction === 'unknown'
}

// Maps each partition to its first undecided offset. Later records cannot be decided before that one.
export function firstUndecided(records: KafkaRecord[]): Map<number, number> {
  const firsts = new Map<number, number>()
  for (const { partition, offset } of records.filter(isUndecided)) firsts.set(partition, Math.min(offset, firsts.get(partition) ?? offset))
  return firsts
}

// The page covers one partition from offset `at` to its cursor. Records that it omits have been deleted.
export function applyOutcomes(records: KafkaRecord[], at: number, page: RecordPage): KafkaRecord[] {
  const [partition = 0, end = 0] = page.after.split(':').map(Number)
  const now = new Map(page.events.map((fetched) => [fetched.offset, fetched]))
  return records.flatMap((record) => {
    if (!isUndecided(record) || record.partition !== partition || record.offset < at || record.offset >= end) return [record]
    const fetched = now.get(record.offset)
    if (!fetched) return []
    return [isUndecided(fetched) ? record : { ...record, transaction: fetched.transaction }]
  })
}
