// Requests to the node that serves the console. See docs/reference/openapi.yaml.

export class HttpError extends Error {
  constructor(
    message: string,
    readonly status: number,
  ) {
    super(message)
    this.name = 'HttpError'
  }
}

// The node requires this header for changes that are authenticated by cookie. Pages of other origins cannot send it.
export const CONSOLE_HEADER = { 'X-EventStreamCore-Console': '1' }

export const LOGGED_OUT = 'logged-out' // dispatched on the window after a 401 response

export async function errorOf(response: Response): Promise<HttpError> {
  if (response.status === 401) window.dispatchEvent(new Event(LOGGED_OUT))
  const text = await response.text()
  let message = text
  try {
    message = (JSON.parse(text) as { message: string }).message
  } catch {
    // Error pages of a proxy are not JSON.
  }
  return new HttpError(message || `${response.status} ${response.statusText}`, response.status)
}

// Resolves a path relative to this page, because a proxy may serve the console under a prefix.
export function urlOf(path: string): string {
  return new URL(`.${path}`, window.location.href).href
}

const URL_MAX = 4000 // characters; nodes and proxies reject much longer URLs

export function isLong(path: string): boolean {
  return urlOf(path).length > URL_MAX
}

// If the URL would be too long, as with a cursor for many partitions, the parameters are sent in a POST body.
export function get(path: string, options: RequestInit = {}): Promise<Response> {
  if (!isLong(path)) return fetch(urlOf(path), { headers: CONSOLE_HEADER, ...options })
  const [resource = '', parameters] = path.split('?')
  return fetch(urlOf(resource), { headers: CONSOLE_HEADER, ...options, method: 'POST', body: new URLSearchParams(parameters) })
}

// Throws HttpError if the response has an error status.
export async function request<T>(path: string, method = 'GET', body?: unknown): Promise<T> {
  // Browsers resolve these names as relative paths, even if they are percent-encoded.
  if (/\/\.\.?([/?]|$)/.test(path)) throw new HttpError('Browsers do not support the names "." and ".." in a URL. Use esctl instead.', 400)
  const options: RequestInit = { method, headers: CONSOLE_HEADER }
  if (body !== undefined) {
    options.body = JSON.stringify(body)
    options.headers = { ...CONSOLE_HEADER, 'Content-Type': 'application/json' }
  }
  const response = await (method === 'GET' ? get(path) : fetch(urlOf(path), options)).catch((cause: unknown) => {
    throw new Error('the node is unreachable', { cause })
  })
  if (!response.ok) throw await errorOf(response)
  const text = await response.text()
  return (text === '' ? undefined : JSON.parse(text)) as T
}

export function query(parameters: Record<string, string | number | undefined>): string {
  const given = Object.entries(parameters).filter(([, value]) => value !== undefined && value !== '')
  return new URLSearchParams(given.map(([name, value]) => [name, String(value)])).toString()
}

export const segment = encodeURIComponent
