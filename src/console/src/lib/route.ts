// Hash routing. The URL holds the whole view, as in "#/topics/orders/settings" or "#/topics/orders?text=paid".
import { useSyncExternalStore } from 'react'

import { query } from './http'

export interface Route {
  parts: string[]
  parameters: URLSearchParams
}

type Parameters = Record<string, string | number | undefined>

function subscribe(changed: () => void): () => void {
  window.addEventListener('hashchange', changed)
  return () => window.removeEventListener('hashchange', changed)
}

// A typed URL may contain a literal percent sign.
function decoded(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}

export function routeOf(hash: string): Route {
  const [path = '', ...parameters] = hash.replace(/^#\/?/, '').split('?')
  return { parts: path.split('/').filter(Boolean).map(decoded), parameters: new URLSearchParams(parameters.join('?')) }
}

const currentHash = () => window.location.hash

export function useRoute(): Route {
  return routeOf(useSyncExternalStore(subscribe, currentHash, currentHash))
}

export function link(...parts: (string | number)[]): string {
  return `#/${parts.map(encodeURIComponent).join('/')}`
}

export function linkWith(parameters: Parameters, ...parts: (string | number)[]): string {
  const given = query(parameters)
  return link(...parts) + (given && `?${given}`)
}

export function navigate(...parts: (string | number)[]): void {
  window.location.hash = link(...parts)
}

// Updates query parameters without adding an entry to the browser history.
export function setParameters(parameters: Parameters): void {
  const { parts, parameters: given } = routeOf(window.location.hash)
  window.history.replaceState(null, '', linkWith({ ...Object.fromEntries(given), ...parameters }, ...parts))
  window.dispatchEvent(new HashChangeEvent('hashchange'))
}

// The filter, page and sort order of a list, stored in the URL.
export interface ListView {
  filter: string
  offset: number
  sort: string // a sort key, prefixed with "-" for descending order
  setFilter: (filter: string) => void
  setOffset: (offset: number) => void
  setSort: (sort: string) => void
}

const setFilter = (filter: string) => setParameters({ filter, offset: undefined })
const setOffset = (offset: number) => setParameters({ offset: offset || undefined })
const setSort = (sort: string) => setParameters({ sort, offset: undefined })

export function useListView(sort = ''): ListView {
  const { parameters } = useRoute()
  return {
    filter: parameters.get('filter') ?? '',
    offset: Number(parameters.get('offset')) || 0,
    sort: parameters.get('sort') ?? sort,
    setFilter,
    setOffset,
    setSort,
  }
}
