// Forms in a native modal dialog, which traps and restores the focus.
import { createContext, useContext, useEffect, useId, useRef, useState, type FormEvent, type ReactNode } from 'react'
import { createPortal } from 'react-dom'

import { useAction } from '../lib/hooks'
import { Button, type ButtonProps } from './Button'
import { Command } from './Command'
import { Disclosure } from './Panel'
import { ErrorNotice } from './Status'

const DialogContext = createContext({ label: '', danger: false, onClose: () => {} })

// A button that mounts its child, a FormDialog. The form therefore starts with fresh state each time.
export function DialogButton({ label, danger = false, children, ...button }: ButtonProps & { label: string; danger?: boolean }) {
  const [open, setOpen] = useState(false)
  return (
    <>
      <Button className={danger ? 'destructive' : undefined} aria-haspopup="dialog" onClick={() => setOpen(true)} {...button}>
        {label}
      </Button>
      {open && createPortal(<DialogContext value={{ label, danger, onClose: () => setOpen(false) }}>{children}</DialogContext>, document.body)}
    </>
  )
}

interface FormDialogProps {
  title: string
  command: string[] | undefined // the equivalent esctl arguments
  ready?: boolean
  invalid?: string | undefined // a validation error, which disables the submit button
  onSubmit: () => Promise<unknown> // the dialog closes on success and shows the error on failure
  children: ReactNode
}

export function FormDialog({ title, command, ready = true, invalid, onSubmit, children }: FormDialogProps) {
  const { label, danger, onClose } = useContext(DialogContext)
  const dialog = useRef<HTMLDialogElement>(null)
  const heading = useId()
  const { busy, error, run } = useAction()
  useEffect(() => {
    if (!dialog.current?.open) dialog.current?.showModal()
  }, [])
  useEffect(() => {
    if (error) dialog.current?.querySelector('[role=alert]')?.scrollIntoView({ block: 'nearest' })
  }, [error])
  const close = () => dialog.current?.close()
  const submit = (event: FormEvent) => {
    event.preventDefault()
    run(() => onSubmit().then(close))
  }
  return (
    <dialog ref={dialog} aria-labelledby={heading} onClose={onClose}>
      <form onSubmit={submit}>
        <h2 id={heading}>{title}</h2>
        <div className="stack">
          {children}
          <ErrorNotice error={invalid || error} />
          {command && (
            <div hidden={Boolean(invalid)}>
              <Disclosure summary="Equivalent command">
                <Command args={command} />
              </Disclosure>
            </div>
          )}
        </div>
        <div className="row">
          <Button onClick={close}>Cancel</Button>
          <Button type="submit" variant={danger ? 'danger' : 'primary'} disabled={!ready || Boolean(invalid) || busy}>
            {label}
          </Button>
        </div>
      </form>
    </dialog>
  )
}
