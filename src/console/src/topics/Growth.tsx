import { bytes } from '../lib/format'
import type { TopicFigures } from './api'

export function Growth({ topic }: { topic: TopicFigures }) {
  if (!topic.growth_partial || !topic.bytes_per_day) return bytes(topic.bytes_per_day)
  return (
    <span title="No record is an hour old yet, so the growth is not extrapolated to a full day.">
      {bytes(topic.bytes_per_day)} <small>so&nbsp;far</small>
    </span>
  )
}
