import { CircleAlert, CircleCheck, Info, TriangleAlert, type LucideIcon } from 'lucide-react'
import type { ReactNode } from 'react'

export type Tone = 'ok' | 'warn' | 'bad' | 'info' | 'neutral'

const ICONS = { ok: CircleCheck, warn: TriangleAlert, bad: CircleAlert, info: Info, neutral: Info }

export function Badge({ tone = 'neutral', tooltip, children }: { tone?: Tone; tooltip?: string; children: ReactNode }) {
  return <span className={`badge ${tone}`} title={tooltip}>{children}</span>
}

export function Notice(props: { tone?: Tone; icon?: LucideIcon; role?: 'alert' | 'status'; children: ReactNode }) {
  const { tone = 'info', icon: Icon = ICONS[tone], role, children } = props
  return (
    <div className={`notice ${tone}`} role={role}>
      <Icon />
      <div className="grow">{children}</div>
    </div>
  )
}

export function ErrorNotice({ error }: { error: string | undefined }) {
  if (!error) return null
  return (
    <Notice tone="bad" role="alert">
      {error}
    </Notice>
  )
}

// A decorative bar for a percentage. Show the number next to it.
export function Meter({ percent, tone = 'info' }: { percent: number; tone?: Tone }) {
  return (
    <span className={`meter ${tone}`} aria-hidden="true">
      <span style={{ width: `${percent}%` }} />
    </span>
  )
}
