import { KeyRound } from 'lucide-react'
import { useState, type FormEvent } from 'react'

import { useAction } from '../lib/hooks'
import { request } from '../lib/http'
import { Button } from '../ui/Button'
import { Field } from '../ui/Field'
import { useTitle } from '../ui/Page'
import { ErrorNotice, Notice } from '../ui/Status'
import type { Session } from './session'
import { beginLogin } from './sso'

function SingleSignOn({ issuers, initialError }: { issuers: string[]; initialError: string }) {
  const { busy, error, run } = useAction(initialError)
  return (
    <>
      <ErrorNotice error={error && `Single sign-on failed: ${error}`} />
      {issuers.map((issuer) => (
        <Button key={issuer} icon={KeyRound} disabled={busy} onClick={() => run(() => beginLogin(issuer))}>
          Log in with {issuer}
        </Button>
      ))}
      <small className="divider">or as a local user</small>
    </>
  )
}

function PasswordForm({ onLogin }: { onLogin: () => void }) {
  const [user, setUser] = useState('')
  const [password, setPassword] = useState('')
  const { busy, error, run } = useAction()
  const submit = (event: FormEvent) => {
    event.preventDefault()
    run(() => request('/api/session', 'POST', { user, password }).then(onLogin))
  }
  return (
    <form className="stack" onSubmit={submit}>
      <Field label="User" value={user} onChange={setUser} autoComplete="username" required />
      <Field label="Password" value={password} onChange={setPassword} type="password" autoComplete="current-password" required />
      <ErrorNotice error={error} />
      <Button type="submit" variant="primary" disabled={busy}>
        Log in
      </Button>
    </form>
  )
}

export function LoginPage({ session, ssoError, onLogin }: { session: Session; ssoError: string; onLogin: () => void }) {
  const issuers = session.single_sign_on ?? []
  useTitle('Log in')
  return (
    <main className="login">
      <div className="brand">EventStreamCore</div>
      <div className="panel stack">
        <div>
          <h1>Log in</h1>
          <p className="muted">to the cluster at {window.location.host}</p>
        </div>
        {session.takes_passwords && issuers.length > 0 && <SingleSignOn issuers={issuers} initialError={ssoError} />}
        {session.takes_passwords ? (
          <PasswordForm onLogin={onLogin} />
        ) : (
          <Notice tone="warn">
            Login is disabled on this address because passwords would be sent unencrypted. Set <code>admin.tls = true</code> in the node's
            configuration, or open this page on the node's host.
          </Notice>
        )}
      </div>
    </main>
  )
}
