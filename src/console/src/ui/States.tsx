// Empty, loading, error and stale states.
import type { LucideIcon } from 'lucide-react'
import { Component, type ReactNode } from 'react'

import { useCluster } from '../cluster/context'
import { time } from '../lib/format'
import type { Polled } from '../lib/hooks'
import { ErrorNotice, Notice } from './Status'

export function Empty({ icon: Icon, title, children }: { icon?: LucideIcon; title: string; children?: ReactNode }) {
  return (
    <div className="empty">
      {Icon && <Icon />}
      <p>{title}</p>
      {children}
    </div>
  )
}

export function Loading() {
  return (
    <div className="loading stack padded" aria-busy="true">
      <span className="visually-hidden">Loading...</span>
      <i />
      <i />
      <i />
    </div>
  )
}

// Renders a polled resource. If a refresh fails, the last value stays and is marked as stale.
export function Loaded<T>({ resource, children }: { resource: Polled<T>; children: (value: T) => ReactNode }) {
  const { value, at, error } = resource
  const { stale: hasBanner } = useCluster()
  if (value === undefined) return error ? <ErrorNotice error={error} /> : <Loading />
  return (
    <>
      {error && !hasBanner && (
        <Notice tone="warn" role="alert">
          Data is from {time(at)}. The refresh failed: {error}
        </Notice>
      )}
      <div className={error ? 'loaded stale' : 'loaded'}>{children(value)}</div>
    </>
  )
}

export class ErrorBoundary extends Component<{ children: ReactNode }, { error: string }> {
  override state = { error: '' }

  static getDerivedStateFromError(error: unknown) {
    return { error: String(error) }
  }

  override render() {
    return this.state.error ? <ErrorNotice error={`This page cannot be shown. ${this.state.error}`} /> : this.props.children
  }
}
