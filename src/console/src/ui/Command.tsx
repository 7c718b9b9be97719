import { Check, Copy, Terminal } from 'lucide-react'
import { useRef, useState, type ReactNode } from 'react'

import { useCluster } from '../cluster/context'
import { esctl } from '../lib/shell'
import { IconButton } from './Button'
import { Menu } from './Menu'

const COPIED_MS = 1500

// The Clipboard API exists only on HTTPS and localhost. Other pages can copy only the selection.
async function copyText(element: HTMLElement): Promise<boolean> {
  if (window.isSecureContext) return navigator.clipboard.writeText(element.textContent).then(() => true, () => false)
  window.getSelection()?.selectAllChildren(element)
  return document.execCommand('copy')
}

// Copies the text of the element in `source`.
export function CopyButton({ label, source }: { label: string; source: { current: HTMLElement | null } }) {
  const [copied, setCopied] = useState(false)
  const copy = async () => {
    if (!source.current || !(await copyText(source.current))) return
    setCopied(true)
    window.setTimeout(() => setCopied(false), COPIED_MS)
  }
  return <IconButton icon={copied ? Check : Copy} label={copied ? 'Copied' : label} onClick={() => void copy()} />
}

export function CodeLine({ text }: { text: string }) {
  const code = useRef<HTMLElement>(null)
  return (
    <div className="command">
      <code ref={code}>{text}</code>
      <CopyButton label="Copy the command" source={code} />
    </div>
  )
}

// An esctl command for this cluster, quoted for a shell.
export function Command({ args }: { args: string[] }) {
  return <CodeLine text={esctl(useCluster().bootstrap, args)} />
}

// A toolbar button that reveals commands and their explanation.
export function CommandMenu({ label = 'Command', children }: { label?: string; children: ReactNode }) {
  return (
    <Menu label={label} icon={Terminal} variant="ghost">
      <div className="stack padded">{children}</div>
    </Menu>
  )
}
