// A minimal fake browser, and a fake node with one topic.
import type { KafkaRecord } from '../src/records/api'

const PER_PAGE = 50

interface Opened {
  address: URL
  socket: { onmessage: (message: { data: string }) => void }
}

export const topic: KafkaRecord[] = []
export const streams: Opened[] = []
export const requests: URL[] = []
export const posted: string[] = [] // paths of requests that had their parameters in the body
export const others = { position: '' } // appended to each cursor, as in ",1:7,2:7"

class Socket {
  onopen = () => {}
  onclose = () => {}
  onmessage: (message: { data: string }) => void = () => {}

  constructor(address: string) {
    streams.push({ address: new URL(address), socket: this })
    setTimeout(() => this.onopen(), 0)
  }

  send() {}

  close() {
    const position = streams.findIndex(({ socket }) => socket === this)
    if (position >= 0) streams.splice(position, 1)
    setTimeout(() => this.onclose(), 0)
  }
}

export function write(count: number, text = 'v') {
  for (let made = 0; made < count; ++made) {
    const offset = topic.length
    topic.push({ partition: 0, offset, timestamp: offset, key: null, value: { text, size: text.length }, headers: [], size: 1 })
  }
}

// Sends a message to all streams whose URL contains `path`.
export function emit(path: string, event: string, data: unknown, id = '') {
  for (const { address, socket } of [...streams]) if (address.href.includes(path)) socket.onmessage({ data: JSON.stringify({ event, id, data }) })
}

function position(text: string | null): number | undefined {
  return text === null ? undefined : Number(text.split(',')[0]?.split(':').at(-1))
}

function pageOf(query: URLSearchParams) {
  const limit = Number(query.get('limit') ?? PER_PAGE)
  const at = query.get('at')
  const after = position(query.get('after')) ?? (at === null ? undefined : at === 'start' ? 0 : Number(at))
  const before = position(query.get('before')) ?? topic.length
  const begin = after ?? Math.max(0, before - limit)
  const events = topic.slice(begin, after === undefined ? before : begin + limit).reverse()
  const end = begin + events.length
  return { events, searched: events.length, before: begin > 0 ? `0:${begin}${others.position}` : null, after: `0:${end}${others.position}`, newer: topic.length - end, older: begin }
}

// Delivers emitted messages as server-sent events.
function eventsOf(address: URL, signal: AbortSignal | null | undefined): ReadableStream {
  return new ReadableStream({
    start(controller) {
      const onmessage = ({ data: message }: { data: string }) => {
        const { event, id, data } = JSON.parse(message) as { event: string; id: string; data: unknown }
        controller.enqueue(new TextEncoder().encode(`id: ${id}\nevent: ${event}\ndata: ${JSON.stringify(data)}\n\n`))
      }
      const stream = { address, socket: { onmessage } }
      streams.push(stream)
      signal?.addEventListener('abort', () => {
        streams.splice(streams.indexOf(stream), 1)
        controller.error(new Error('the page has gone'))
      })
    },
  })
}

Object.assign(globalThis, {
  window: Object.assign(globalThis, { location: new URL('http://node/events/') }),
  document: Object.assign(new EventTarget(), { hidden: false }),
  WebSocket: Socket,
  fetch: (address: string, { body, signal }: RequestInit = {}) => {
    const url = new URL(address)
    if (body instanceof URLSearchParams) {
      posted.push(url.pathname)
      body.forEach((value, name) => url.searchParams.set(name, value))
    }
    if (url.pathname.includes('/stream/')) return Promise.resolve(new Response(eventsOf(url, signal)))
    requests.push(url)
    return Promise.resolve(new Response(JSON.stringify(pageOf(url.searchParams))))
  },
})

// Waits for pending timers and requests.
export function settled(): Promise<void> {
  return new Promise((done) => setTimeout(done, 250))
}
