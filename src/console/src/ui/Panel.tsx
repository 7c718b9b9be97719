import { ChevronRight } from 'lucide-react'
import { useId, type ReactNode } from 'react'

// A bordered section. Its content has no padding, so that tables reach the border.
export function Panel({ title, tools, children }: { title?: string; tools?: ReactNode; children: ReactNode }) {
  const id = useId()
  return (
    <section className="panel" aria-labelledby={title && id}>
      {(title || tools) && (
        <div className="toolbar row">
          {title && <h2 id={id}>{title}</h2>}
          {tools}
        </div>
      )}
      {children}
    </section>
  )
}

export function Stats({ children }: { children: ReactNode }) {
  return <dl className="stats panel">{children}</dl>
}

export function Stat({ label, tooltip, children }: { label: string; tooltip?: string; children: ReactNode }) {
  return (
    <div className="stat">
      <dt title={tooltip}>{label}</dt>
      <dd>{children}</dd>
    </div>
  )
}

export function Disclosure({ summary, children }: { summary: string; children: ReactNode }) {
  return (
    <details className="disclosure">
      <summary>
        <ChevronRight />
        {summary}
      </summary>
      <div className="stack">{children}</div>
    </details>
  )
}
