// Hooks that load data and run actions.
import { useCallback, useEffect, useState } from 'react'

import { HttpError, request } from './http'
import { untilVisible } from './stream'

export interface Polled<T> {
  value: T | undefined
  at: number // when the value arrived
  error: string
  denied: boolean // the error is a missing permission
  reload: () => void
}

// Polls while the tab is visible. The last value stays while a new path loads, and after any error except 404.
export function usePolled<T>(path: string, intervalMs = 2000): Polled<T> {
  const [result, setResult] = useState({ path, value: undefined as T | undefined, at: 0, error: '', status: 0 })
  const [round, setRound] = useState(0)
  useEffect(() => {
    const controller = new AbortController()
    const { signal } = controller
    let timer: number | undefined
    const poll = async () => {
      await untilVisible(signal)
      if (signal.aborted) return
      try {
        const value = await request<T>(path)
        if (signal.aborted) return
        setResult({ path, value, at: Date.now(), error: '', status: 200 })
      } catch (error) {
        if (signal.aborted) return
        const status = error instanceof HttpError ? error.status : 0
        const { message } = error as Error
        setResult((last) => ({ path, value: last.path === path && status !== 404 ? last.value : undefined, at: last.at, error: message, status }))
      }
      timer = window.setTimeout(() => void poll(), intervalMs)
    }
    void poll()
    return () => {
      controller.abort()
      window.clearTimeout(timer)
    }
  }, [path, intervalMs, round])
  const reload = useCallback(() => setRound((last) => last + 1), [])
  const isCurrent = result.path === path
  return { value: result.value, at: result.at, error: isCurrent ? result.error : '', denied: isCurrent && result.status === 403, reload }
}

// Posts a dry run whenever `body` or `version` changes. The result is empty until the response for the current body arrives.
export function usePreview<T>(path: string, body: object | undefined, version = 0): { value?: T; error?: string } {
  const [result, setResult] = useState<{ json: string; value?: T; error?: string }>()
  const json = body ? JSON.stringify(body) : ''
  useEffect(() => {
    if (json === '') return
    let cancelled = false
    request<T>(path, 'POST', JSON.parse(json)).then(
      (value) => cancelled || setResult({ json, value }),
      (error: Error) => cancelled || setResult({ json, error: error.message }),
    )
    return () => {
      cancelled = true
    }
  }, [path, json, version])
  return result?.json === json ? result : {}
}

// Tracks the progress and the error of an action that the user starts.
export function useAction(initialError = '') {
  const [state, setState] = useState({ busy: false, error: initialError })
  const run = (action: () => Promise<unknown>) => {
    setState({ busy: true, error: '' })
    action().then(
      () => setState({ busy: false, error: '' }),
      (error: Error) => setState({ busy: false, error: error.message }),
    )
  }
  return { ...state, run }
}
