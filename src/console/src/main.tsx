import { StrictMode, useState } from 'react'
import { createRoot } from 'react-dom/client'

import { Access } from './Access'
import { ask, type Session } from './api'
import { Group, Groups } from './Groups'
import { useCluster, useSession, type Live } from './live'
import { LogIn } from './LogIn'
import { Nodes } from './Nodes'
import { Overview } from './Overview'
import { Guard } from './parts'
import { link, useRoute, type Route } from './route'
import { finishLogin } from './sso'
import './style.css'
import { moment } from './text'
import { Topic } from './Topic'
import { Topics } from './Topics'

const SCREENS: [string, string][] = [
  ['', 'Overview'],
  ['topics', 'Topics'],
  ['groups', 'Consumer groups'],
  ['nodes', 'Nodes'],
  ['access', 'Access'],
]

const THEME = 'theme'

function useTheme(): [string, () => void] {
  const dark = window.matchMedia('(prefers-color-scheme: dark)').matches
  const [theme, setTheme] = useState(localStorage.getItem(THEME) ?? (dark ? 'dark' : 'light'))
  document.documentElement.dataset['theme'] = theme
  const other = theme === 'dark' ? 'light' : 'dark'
  return [
    other,
    () => {
      localStorage.setItem(THEME, other)
      setTheme(other)
    },
  ]
}

function Screen({ route, live, user }: { route: Route; live: Live; user: string | null }) {
  const [screen = '', name, tab = 'events'] = route.parts
  if (screen === 'topics') return name ? <Topic key={name} name={name} tab={tab} state={live.state} /> : <Topics state={live.state} />
  if (screen === 'groups') return name ? <Group key={name} name={name} state={live.state} /> : <Groups />
  if (screen === 'nodes') return <Nodes state={live.state} />
  if (screen === 'access') return <Access state={live.state} user={user} />
  return <Overview live={live} />
}

async function logOut() {
  try {
    await ask('/api/session', 'DELETE')
  } catch (error) {
    window.alert(`The logout is incomplete: ${error instanceof Error ? error.message : String(error)}`)
  }
}

function Screens(props: { session: Session | undefined; left: () => void; theme: [string, () => void] }) {
  const { session, left } = props
  const [other, changeTheme] = props.theme
  const route = useRoute()
  const live = useCluster()
  const user = session?.user ?? null
  const screen = route.parts[0] ?? ''
  return (
    <>
      <a className="skip" href="#main" onClick={(event) => (event.preventDefault(), document.getElementById('main')?.focus())}>
        Skip to content
      </a>
      <header className="top">
        <span className="brand">{live.state?.cluster_id || 'EventStreamCore'}</span>
        <nav aria-label="Main">
          {SCREENS.map(([path, title]) => (
            <a key={path} href={path ? link(path) : '#/'} aria-current={screen === path ? 'page' : undefined}>
              {title}
            </a>
          ))}
        </nav>
        <button className="plain" onClick={changeTheme} aria-label={`Use the ${other} theme`}>
          {other === 'dark' ? 'Dark' : 'Light'}
        </button>
        {user !== null && (
          <button className="plain" title={`Logged in as ${user}`} onClick={() => void logOut().then(left)}>
            Log out
          </button>
        )}
      </header>
      {live.lost && (
        <p className="banner warn" role="alert">
          {live.lost} {live.state && `Data is from ${moment(live.state.at)}. `}Reconnecting.
        </p>
      )}
      <main id="main" tabIndex={-1}>
        {live.state && live.state.level !== 'ok' && !live.state.hidden && screen !== '' && (
          <div className={`banner ${live.state.level}`}>
            {live.state.sentence} <a href="#/">View details</a>
          </div>
        )}
        <Guard key={route.parts.slice(0, 2).join('/')}>
          <Screen route={route} live={live} user={user} />
        </Guard>
      </main>
    </>
  )
}

// Nodes of older releases know no sessions, and need none. What was seen as one user is not kept for the next.
function Console({ loginError }: { loginError: string }) {
  const [failure, setFailure] = useState(loginError)
  const { value: session, trouble, again } = useSession()
  const theme = useTheme()
  if (session?.user && failure) setFailure('')
  if (!session && !trouble) return null
  if (session?.needs_login && session.user === null) return <LogIn session={session} done={again} failure={failure} />
  return <Screens key={session?.user ?? ''} session={session} left={again} theme={theme} />
}

void finishLogin().then((loginError) =>
  createRoot(document.getElementById('root') as HTMLElement).render(
    <StrictMode>
      <Console loginError={loginError} />
    </StrictMode>,
  ),
)
