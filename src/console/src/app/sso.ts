// Single sign-on. The node talks to the issuer, so no token reaches this page.
import { request, urlOf, segment } from '../lib/http'
import { routeOf } from '../lib/route'

const RETURN_TO = 'return-to' // the screen that the user had opened before the login

// Leaves the console for the issuer's login page.
export async function beginLogin(issuer: string): Promise<void> {
  const { url } = await request<{ url: string }>(`/api/session/sso/${segment(issuer)}/begin`, 'POST', { page: urlOf('/') })
  sessionStorage.setItem(RETURN_TO, window.location.hash)
  window.location.assign(url)
}

// Completes the login if the issuer has just sent the browser back. Returns an error message, or an empty string.
export async function finishLogin(): Promise<string> {
  const { parts, parameters } = routeOf(window.location.hash)
  const [screen, issuer] = parts
  if (screen !== 'login' || issuer === undefined) return ''
  window.history.replaceState(null, '', sessionStorage.getItem(RETURN_TO) || '#/')
  sessionStorage.removeItem(RETURN_TO)
  try {
    await request(`/api/session/sso/${segment(issuer)}/finish`, 'POST', { ...Object.fromEntries(parameters), page: urlOf('/') })
    return ''
  } catch (error) {
    return (error as Error).message
  }
}
