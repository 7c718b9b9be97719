// The theme follows the operating system unless the user overrides it.
import { useSyncExternalStore } from 'react'

const KEY = 'theme'
const DARK = '(prefers-color-scheme: dark)'
const listeners = new Set<() => void>()

const choice = () => localStorage.getItem(KEY) ?? 'system'
const theme = () => (choice() !== 'system' ? choice() : window.matchMedia(DARK).matches ? 'dark' : 'light')

function apply() {
  document.documentElement.dataset['theme'] = theme()
  listeners.forEach((listener) => listener())
}

export function onThemeChange(listener: () => void): () => void {
  listeners.add(listener)
  return () => listeners.delete(listener)
}

export function followTheme() {
  window.matchMedia(DARK).addEventListener('change', apply)
  window.addEventListener('storage', apply) // a change in another tab
  apply()
}

export function setThemeChoice(value: string) {
  if (value === 'system') localStorage.removeItem(KEY)
  else localStorage.setItem(KEY, value)
  apply()
}

export const useThemeChoice = () => useSyncExternalStore(onThemeChange, choice)
