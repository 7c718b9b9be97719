// Resources that need a permission. The node records each denied request, so polling stops after a denial.
import { Lock } from 'lucide-react'
import { useEffect, type ReactNode } from 'react'

import { sentence } from '../lib/format'
import { usePolled, type Polled } from '../lib/hooks'
import { Button } from './Button'
import { Empty, Loaded } from './States'

const POLL_MS = 10_000
const NEVER_MS = 2 ** 31 - 1

export function useRestricted<T>(path: string, intervalMs = POLL_MS): Polled<T> {
  const resource = usePolled<T>(path, NEVER_MS)
  const { at, error, denied, reload } = resource
  useEffect(() => {
    if (error ? denied : at === 0) return
    const timer = window.setInterval(reload, intervalMs)
    return () => window.clearInterval(timer)
  }, [at, error, denied, reload, intervalMs])
  return resource
}

export function Restricted<T>({ resource, what, children }: { resource: Polled<T>; what: string; children: (value: T) => ReactNode }) {
  if (!resource.denied) return <Loaded resource={resource}>{children}</Loaded>
  return (
    <Empty icon={Lock} title={`You are not allowed to view ${what}.`}>
      <p>{sentence(resource.error)}</p>
      <Button onClick={resource.reload}>Try again</Button>
    </Empty>
  )
}
