import { useState, type FormEvent } from 'react'

import { ask, type Session } from './api'
import { Field, Trouble, useTitle } from './parts'
import { beginLogin } from './sso'

function SingleSignOn({ issuers, failure }: { issuers: string[]; failure: string }) {
  const [error, setError] = useState(failure)
  const [busy, setBusy] = useState(false)
  const begin = async (issuer: string) => {
    setBusy(true)
    setError('')
    await beginLogin(issuer).catch((cause: Error) => setError(cause.message))
    setBusy(false)
  }
  return (
    <div className="issuers">
      {error && <Trouble text={`Single sign-on failed: ${error}`} />}
      {issuers.map((issuer) => (
        <button key={issuer} className="primary" disabled={busy} onClick={() => void begin(issuer)}>
          Log in with {issuer}
        </button>
      ))}
      <p>or as a local user</p>
    </div>
  )
}

function Passwords({ done }: { done: () => void }) {
  const [user, setUser] = useState('')
  const [password, setPassword] = useState('')
  const [trouble, setTrouble] = useState('')
  const [busy, setBusy] = useState(false)
  const submit = async (event: FormEvent) => {
    event.preventDefault()
    setBusy(true)
    setTrouble('')
    try {
      await ask('/api/session', 'POST', { user, password })
      done()
    } catch (error) {
      setTrouble((error as Error).message)
    }
    setBusy(false)
  }
  return (
    <form onSubmit={(event) => void submit(event)}>
      <Field label="User" value={user} set={setUser} complete="username" />
      <Field label="Password" value={password} set={setPassword} type="password" complete="current-password" />
      {trouble && <Trouble text={trouble} />}
      <div className="buttons">
        <button type="submit" className="primary" disabled={busy || user === '' || password === ''}>
          Log in
        </button>
      </div>
    </form>
  )
}

export function LogIn({ session, done, failure = '' }: { session: Session; done: () => void; failure?: string }) {
  const issuers = session.single_sign_on ?? []
  useTitle('Log in')
  return (
    <main id="main">
      <div className="card login">
        <h1>Log in</h1>
        {session.takes_passwords && issuers.length > 0 && <SingleSignOn issuers={issuers} failure={failure} />}
        {session.takes_passwords ? (
          <Passwords done={done} />
        ) : (
          <p>
            Login is disabled on this address because passwords would be sent unencrypted. Set <code>admin.tls = true</code> in the node's
            configuration, or open this page on the node's host.
          </p>
        )}
      </div>
    </main>
  )
}
