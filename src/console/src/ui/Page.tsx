import { ChevronRight } from 'lucide-react'
import { useEffect, type ReactNode } from 'react'

export function useTitle(title: string) {
  useEffect(() => {
    document.title = `${title} - EventStreamCore`
  }, [title])
}

interface PageHeaderProps {
  title: string
  parent?: { title: string; href: string }
  detail?: ReactNode // a count or a badge next to the title
  children?: ReactNode // actions
}

export function PageHeader({ title, parent, detail, children }: PageHeaderProps) {
  useTitle(title)
  return (
    <div className="page-header row">
      <div className="page-title row">
        {parent && (
          <nav className="breadcrumb" aria-label="Breadcrumb">
            <a href={parent.href}>{parent.title}</a>
            <ChevronRight />
          </nav>
        )}
        <h1>{title}</h1>
        {typeof detail === 'string' ? <span className="muted">{detail}</span> : detail}
      </div>
      {children && <div className="row">{children}</div>}
    </div>
  )
}

export function SectionHeader({ title, children }: { title: string; children?: ReactNode }) {
  return (
    <div className="section-header row">
      <h2>{title}</h2>
      {children}
    </div>
  )
}

// `tabs` maps the route segment of each tab to its title.
export function Tabs({ label, tabs, current, href }: { label: string; tabs: Record<string, string>; current: string; href: (tab: string) => string }) {
  return (
    <nav className="tabs" aria-label={label}>
      {Object.entries(tabs).map(([tab, title]) => (
        <a key={tab} href={href(tab)} aria-current={tab === current ? 'page' : undefined}>
          {title}
        </a>
      ))}
    </nav>
  )
}
