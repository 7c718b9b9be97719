import { useEffect } from 'react'

import { usePolled, type Polled } from '../lib/hooks'
import { LOGGED_OUT, request } from '../lib/http'

export interface Session {
  user: string | null // null before the login
  needs_login: boolean
  takes_passwords: boolean // the connection is encrypted or local
  single_sign_on?: string[] // the names of the issuers
}

const POLL_MS = 5000

// Polls the session, and reloads it after any 401 response.
export function useSession(): Polled<Session> {
  const session = usePolled<Session>('/api/session', POLL_MS)
  const { reload } = session
  useEffect(() => {
    window.addEventListener(LOGGED_OUT, reload)
    return () => window.removeEventListener(LOGGED_OUT, reload)
  }, [reload])
  return session
}

export async function logOut() {
  await request('/api/session', 'DELETE').catch((error: Error) => window.alert(`The logout is incomplete: ${error.message}`))
  window.dispatchEvent(new Event(LOGGED_OUT))
}
