// The URL holds the time range whose requests are shown, as in "?requests=1767225600000-1767225605000".
import { setParameters } from '../lib/route'

export interface TimeRange {
  from: number
  to: number
}

export function showRequests(from: number, to: number, api = 'produce'): void {
  setParameters({ requests: `${from}-${to}`, api })
}

// The action of a latency chart. The page must also have the panel SlowRequests.
export const SHOW_REQUESTS = { label: 'show the requests', run: showRequests }

export function hideRequests(): void {
  setParameters({ requests: undefined, api: undefined })
}

export function selectedRange(parameters: URLSearchParams): TimeRange | undefined {
  const [, from = 0, to = 0] = (/^(\d{1,15})-(\d{1,15})$/.exec(parameters.get('requests') ?? '') ?? []).map(Number)
  return from < to ? { from, to } : undefined
}
