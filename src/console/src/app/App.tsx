import { useEffect, useRef, useState } from 'react'

import { ClusterProvider, useCluster } from '../cluster/context'
import { useRoute } from '../lib/route'
import { ErrorBoundary } from '../ui/States'
import './app.css'
import { ClusterBanner } from './ClusterBanner'
import { LoginPage } from './LoginPage'
import { OVERVIEW, SECTIONS } from './sections'
import { useSession } from './session'
import { Sidebar } from './Sidebar'

function Shell() {
  const [path, name, tab] = useRoute().parts
  const { stale } = useCluster()
  const section = SECTIONS.find((each) => each.path === path) ?? OVERVIEW
  const main = useRef<HTMLElement>(null)
  const page = `${section.path}/${name ?? ''}`
  const previous = useRef(page)
  useEffect(() => {
    if (previous.current === page) return
    previous.current = page
    window.scrollTo(0, 0)
    main.current?.focus({ preventScroll: true })
  }, [page])
  return (
    <div className="shell">
      <a className="skip" href="#main" onClick={(event) => (event.preventDefault(), main.current?.focus())}>
        Skip to content
      </a>
      <Sidebar current={section} />
      <main id="main" ref={main} tabIndex={-1}>
        <ClusterBanner showHealth={section !== OVERVIEW} />
        <div className={stale ? 'page stack stale' : 'page stack'}>
          <ErrorBoundary key={page}>{section.page(name, tab)}</ErrorBoundary>
        </div>
      </main>
    </div>
  )
}

export function App({ loginError }: { loginError: string }) {
  const [ssoError, setSsoError] = useState(loginError)
  const { value: session, error, reload } = useSession()
  const user = session?.user ?? null
  if (user && ssoError) setSsoError('')
  if (!session && !error) return null
  if (session?.needs_login && user === null) return <LoginPage session={session} ssoError={ssoError} onLogin={reload} />
  // The key discards all loaded data when the user changes.
  return (
    <ClusterProvider key={user} user={user}>
      <Shell />
    </ClusterProvider>
  )
}
