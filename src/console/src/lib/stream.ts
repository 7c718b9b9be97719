// Live streams. They use WebSocket, because a browser allows only six HTTP connections per host across all tabs.
// If a proxy blocks WebSocket, they fall back to server-sent events, and if it buffers those, to polling.
// A request that is too long for a URL always uses server-sent events, because a WebSocket request has no body.
import { useSyncExternalStore } from 'react'

import { request, urlOf, get, isLong, CONSOLE_HEADER, errorOf, HttpError } from './http'

const LOST_MS = 1000
const REJECTED_MS = 5000
const SILENCE_MS = 5000
const BLOCKED = 2 // consecutive WebSocket failures with a reachable node that trigger the fallback
const END_OF_TOPIC = 'that was all'

export interface Listener<Message> {
  credits: number // the maximum number of messages in flight
  opened?: () => void
  message: (message: Message) => void
  lost: (reason: string) => void // `reason` is set if the node rejected the stream; the stream reconnects in either case
  polled?: string // for a stream that sends every second: the resource to poll instead
  ends?: boolean // the stream is finite
}

type AnyListener = Listener<{ event: string; id: string; data: unknown }>

export type Transport = 'socket' | 'events' | 'polling'

// The step after a connection ends: use the next transport, or reconnect after a delay and optionally report the loss.
type Outcome = 'blocked' | { wait: number; lost?: string }

// --- the current transport ---

let transport: Transport = 'socket'
let failures = 0
const watchers = new Set<() => void>()

function setTransport(next: Transport) {
  transport = next
  watchers.forEach((changed) => changed())
}

function watch(changed: () => void): () => void {
  watchers.add(changed)
  return () => watchers.delete(changed)
}

const current = () => transport

export function useTransport(): Transport {
  return useSyncExternalStore(watch, current, current)
}

// --- by WebSocket ---

// Browsers hide the reason for a WebSocket failure, so this repeats the request over HTTP.
async function diagnoseSocket(address: string): Promise<Outcome> {
  const controller = new AbortController()
  try {
    const response = await get(address, { signal: controller.signal })
    if (!response.ok) return { wait: REJECTED_MS, lost: (await errorOf(response)).message }
    return ++failures < BLOCKED ? { wait: 0 } : 'blocked'
  } catch {
    return { wait: LOST_MS, lost: '' } // the node is unreachable
  } finally {
    controller.abort()
  }
}

function bySocket(address: string, listener: AnyListener, signal: AbortSignal): Promise<Outcome> {
  return new Promise((done) => {
    const socket = new WebSocket(urlOf(address).replace(/^http/, 'ws'))
    let opened = false
    let taken = 0
    const allow = (credits: number) => socket.send(JSON.stringify({ credits }))
    const close = () => socket.close()
    signal.addEventListener('abort', close)
    socket.onopen = () => {
      opened = true
      failures = 0
      allow(listener.credits)
      listener.opened?.()
    }
    socket.onmessage = ({ data }: MessageEvent<string>) => {
      if (signal.aborted) return
      if (++taken * 2 >= listener.credits) {
        allow(taken)
        taken = 0
      }
      listener.message(JSON.parse(data) as Parameters<AnyListener['message']>[0])
    }
    socket.onclose = () => {
      signal.removeEventListener('abort', close)
      if (opened || signal.aborted) done({ wait: LOST_MS, lost: '' })
      else void diagnoseSocket(address).then(done)
    }
  })
}

// --- by Server-Sent Events ---

// Only a line feed ends a line. A record may contain other characters that JavaScript treats as line terminators.
function dispatch(block: string, listener: AnyListener) {
  const lines = block.split('\n')
  const field = (name: string) => lines.find((line) => line.startsWith(`${name}: `))?.slice(name.length + 2)
  const data = field('data')
  if (data !== undefined) listener.message({ event: field('event') ?? 'message', id: field('id') ?? '', data: JSON.parse(data) as unknown })
}

async function read(response: Response, listener: AnyListener, signal: AbortSignal) {
  const reader = response.body?.getReader()
  const decoder = new TextDecoder()
  let rest = ''
  while (reader && !signal.aborted) {
    const { done, value } = await reader.read()
    if (done) return
    const blocks = (rest + decoder.decode(value, { stream: true })).split('\n\n')
    rest = blocks.pop() ?? ''
    for (const block of blocks) if (!signal.aborted) dispatch(block, listener)
  }
}

export function untilVisible(signal: AbortSignal): Promise<void> {
  return new Promise((done) => {
    const check = () => {
      if (document.hidden && !signal.aborted) return
      document.removeEventListener('visibilitychange', check)
      signal.removeEventListener('abort', check)
      done()
    }
    document.addEventListener('visibilitychange', check)
    signal.addEventListener('abort', check)
    check()
  })
}

// Reads until the stream ends, the tab is hidden or the transport changes.
async function byEvents(address: string, listener: AnyListener, signal: AbortSignal): Promise<Outcome> {
  await untilVisible(signal)
  if (signal.aborted) return { wait: 0 }
  const controller = new AbortController()
  const began = transport
  const check = () => (document.hidden || signal.aborted || transport !== began) && controller.abort()
  const unwatch = watch(check)
  document.addEventListener('visibilitychange', check)
  signal.addEventListener('abort', check)
  let received = false
  let silent = false
  const timer = window.setTimeout(() => {
    if (received || !listener.polled || transport !== 'events') return
    silent = true
    controller.abort()
  }, SILENCE_MS)
  try {
    const response = await get(address, { signal: controller.signal, headers: { ...CONSOLE_HEADER, Accept: 'text/event-stream' } })
    if (!response.ok) throw await errorOf(response)
    listener.opened?.()
    const message: AnyListener['message'] = (sent) => {
      received = true
      listener.message(sent)
    }
    await read(response, { ...listener, message }, controller.signal)
    if (controller.signal.aborted) return { wait: 0 }
    return transport === 'polling' ? { wait: LOST_MS } : { wait: LOST_MS, lost: '' }
  } catch (error) {
    if (error instanceof HttpError) return { wait: REJECTED_MS, lost: error.message }
    if (silent) return diagnoseSilence(listener)
    return controller.signal.aborted ? { wait: 0 } : { wait: LOST_MS, lost: '' }
  } finally {
    window.clearTimeout(timer)
    unwatch()
    document.removeEventListener('visibilitychange', check)
    signal.removeEventListener('abort', check)
  }
}

// Determines whether a stream is silent because a proxy buffers it or because the node is down.
async function diagnoseSilence(listener: AnyListener): Promise<Outcome> {
  try {
    await request(listener.polled ?? '')
    return 'blocked'
  } catch {
    return { wait: LOST_MS, lost: '' }
  }
}

// --- by polling ---

async function byPolling(address: string, listener: AnyListener, signal: AbortSignal): Promise<Outcome> {
  if (listener.ends) return byEvents(address, listener, signal)
  if (!listener.polled) {
    const message: AnyListener['message'] = (sent) => {
      if (sent.event !== 'end' || (sent.data as { reason: string }).reason !== END_OF_TOPIC) listener.message(sent)
    }
    return byEvents(`${address}&until=end`, { ...listener, message }, signal)
  }
  await untilVisible(signal)
  if (signal.aborted) return { wait: 0 }
  try {
    const data = await request(listener.polled)
    if (signal.aborted) return { wait: 0 }
    listener.opened?.()
    listener.message({ event: 'message', id: '', data })
    return { wait: LOST_MS }
  } catch (error) {
    return error instanceof HttpError ? { wait: REJECTED_MS, lost: error.message } : { wait: LOST_MS, lost: '' }
  }
}

const TRANSPORTS = { socket: bySocket, events: byEvents, polling: byPolling }
const FALLBACK: Record<Transport, Transport> = { socket: 'events', events: 'polling', polling: 'polling' }

async function run(address: () => string, listener: AnyListener, signal: AbortSignal) {
  while (!signal.aborted) {
    const tried = transport
    const path = address()
    const connect = tried === 'socket' && isLong(path) ? byEvents : TRANSPORTS[tried]
    const outcome = await connect(path, listener, signal)
    if (signal.aborted) return
    if (outcome === 'blocked') {
      if (transport === tried) setTransport(FALLBACK[tried])
      continue
    }
    if (outcome.lost !== undefined) listener.lost(outcome.lost)
    await new Promise((done) => window.setTimeout(done, outcome.wait))
  }
}

// Calls `address` for each connection, so that a stream can resume at its last position. Returns a function that stops the stream.
export function follow<Message>(address: () => string, listener: Listener<Message>): () => void {
  const end = new AbortController()
  void run(address, listener as AnyListener, end.signal)
  return () => end.abort()
}
