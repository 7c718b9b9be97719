// A cursor such as "0:12,3:7" lists one offset per partition.
import type { KafkaRecord } from './api'

export function recordId(record: KafkaRecord): string {
  return `${record.partition}:${record.offset}`
}

// Returns offset 0 for the same partitions.
export function startCursor(cursor: string): string {
  return cursor.replace(/:\d+/g, ':0')
}

function withOffsets(cursor: string, offsets: Map<number, number>): string {
  const all = new Map(cursor.split(',').filter(Boolean).map((entry) => entry.split(':').map(Number) as [number, number]))
  for (const [partition, offset] of offsets) all.set(partition, offset)
  return [...all].map((entry) => entry.join(':')).join(',')
}

// Moves a cursor past the dropped records, so that paging backward fetches them again.
export function cursorAfter(cursor: string, dropped: KafkaRecord[]): string {
  const ends = new Map<number, number>()
  for (const { partition, offset } of dropped) ends.set(partition, Math.max(offset + 1, ends.get(partition) ?? 0))
  return withOffsets(cursor, ends)
}

// Moves a cursor before the dropped records, so that paging forward fetches them again.
export function cursorBefore(cursor: string, dropped: KafkaRecord[]): string {
  const begins = new Map<number, number>()
  for (const { partition, offset } of dropped) begins.set(partition, Math.min(offset, begins.get(partition) ?? offset))
  return withOffsets(cursor, begins)
}
