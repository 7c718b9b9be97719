import { bytes, MISSING } from '../lib/format'
import type { TopicFigures } from './api'

export function Growth({ topic }: { topic: TopicFigures }) {
  if (!topic.growth_partial || !topic.bytes_per_day) return bytes(topic.bytes_per_day)
  return <span title="The estimate needs an hour of records.">{MISSING}</span>
}
