// Where one is, as a link has it: "#/topics/orders/settings", "#/topics/orders?text=paid". A link leads to the same again.
import { useSyncExternalStore } from 'react'

import { query } from './api'

export interface Route {
  parts: string[]
  parameters: URLSearchParams
}

type Parameters = Record<string, string | number | undefined>

function subscribe(changed: () => void): () => void {
  window.addEventListener('hashchange', changed)
  return () => window.removeEventListener('hashchange', changed)
}

// People type links, too: a percent sign may stand for itself.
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

export function useRoute(): Route {
  return routeOf(useSyncExternalStore(subscribe, () => window.location.hash))
}

export function link(...parts: (string | number)[]): string {
  return `#/${parts.map(encodeURIComponent).join('/')}`
}

export function linkWith(parameters: Parameters, ...parts: (string | number)[]): string {
  const given = query(parameters)
  return link(...parts) + (given && `?${given}`)
}

export function go(...parts: (string | number)[]): void {
  window.location.hash = link(...parts)
}

// Changes what is looked at, without a step back for each letter that somebody types.
export function amend(parameters: Parameters): void {
  const { parts, parameters: given } = routeOf(window.location.hash)
  window.history.replaceState(null, '', linkWith({ ...Object.fromEntries(given), ...parameters }, ...parts))
  window.dispatchEvent(new HashChangeEvent('hashchange'))
}

// Which part of a long list is looked at, and in which order. It stands in the link, so that it is there again when one comes back.
export interface ListPlace {
  filter: string
  offset: number
  sort: string // the name of a column, with "-" before it for the largest first
  find: (filter: string) => void
  go: (offset: number) => void
  order: (sort: string) => void
}

const find = (filter: string) => amend({ filter, offset: undefined })
const turn = (offset: number) => amend({ offset: offset || undefined })
const order = (sort: string) => amend({ sort, offset: undefined })

export function useListPlace(sort = ''): ListPlace {
  const { parameters } = useRoute()
  return {
    filter: parameters.get('filter') ?? '',
    offset: Number(parameters.get('offset')) || 0,
    sort: parameters.get('sort') ?? sort,
    find,
    go: turn,
    order,
  }
}
