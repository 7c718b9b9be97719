import { CircleUser, LogOut, Menu, Monitor, Moon, Sun, X } from 'lucide-react'
import { useState } from 'react'

import { useCluster, useConnection } from '../cluster/context'
import { link } from '../lib/route'
import { IconButton, Segmented } from '../ui/Button'
import { Badge } from '../ui/Status'
import { setThemeChoice, useThemeChoice } from '../ui/theme'
import { SECTIONS, type Section } from './sections'
import { logOut } from './session'

const HEALTH = { ok: 'Healthy', warn: 'Warning', bad: 'Critical' }

const THEMES = [
  { value: 'system', label: 'System theme', icon: Monitor },
  { value: 'light', label: 'Light theme', icon: Sun },
  { value: 'dark', label: 'Dark theme', icon: Moon },
]

function ClusterSummary() {
  const { state, error } = useConnection()
  return (
    <div className="cluster">
      <small>Cluster</small>
      <strong className="truncate" title={state?.cluster_id}>
        {state?.cluster_id || window.location.host}
      </strong>
      {error ? <Badge>Unknown</Badge> : state && !state.hidden && <Badge tone={state.level}>{HEALTH[state.level]}</Badge>}
    </div>
  )
}

function Footer() {
  const { user } = useCluster()
  const { state } = useConnection()
  const node = state?.nodes.find(({ id }) => id === state.node)
  return (
    <div className="sidebar-footer">
      {user !== null && (
        <div>
          <CircleUser />
          <span className="grow truncate" title={`Logged in as ${user}`}>
            {user}
          </span>
          <IconButton icon={LogOut} label="Log out" onClick={() => void logOut()} />
        </div>
      )}
      <div>
        <small className="grow truncate" title={node && `Node ${node.id} serves this page`}>
          {node && `v${node.version}`}
        </small>
        <Segmented label="Theme" options={THEMES} value={useThemeChoice()} onChange={setThemeChoice} />
      </div>
    </div>
  )
}

// On narrow screens, the sidebar is a top bar with a menu button.
export function Sidebar({ current }: { current: Section }) {
  const [open, setOpen] = useState(false)
  return (
    <header className={open ? 'sidebar open' : 'sidebar'} onKeyDown={(event) => event.key === 'Escape' && setOpen(false)}>
      <div className="brand">EventStreamCore</div>
      <ClusterSummary />
      <IconButton icon={open ? X : Menu} label="Menu" aria-expanded={open} onClick={() => setOpen(!open)} />
      <nav aria-label="Main">
        {SECTIONS.map(({ path, title, icon: Icon }) => (
          <a key={path} href={link(path)} aria-current={path === current.path ? 'page' : undefined} onClick={() => setOpen(false)}>
            <Icon />
            {title}
          </a>
        ))}
      </nav>
      <Footer />
    </header>
  )
}
