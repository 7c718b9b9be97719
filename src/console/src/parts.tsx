// The small pieces that all screens are made of.
import { Component, createContext, useContext, useEffect, useId, useLayoutEffect, useRef, useState, type FormEvent, type ReactNode } from 'react'

import type { ListPlace } from './route'
import { count } from './text'

export function Card({ title, aside, children }: { title: string; aside?: ReactNode; children: ReactNode }) {
  const id = useId()
  return (
    <section className="card" aria-labelledby={id}>
      <header>
        <h2 id={id}>{title}</h2>
        {aside}
      </header>
      {children}
    </section>
  )
}

export interface Column<Row> {
  name: string
  cell: (row: Row) => ReactNode
  right?: boolean // a number: the largest first, when the rows are sorted by it
  sort?: string // the node's word for the column, where the node sorts
  by?: (row: Row) => number | string // else what the page sorts by
}

const ROWS = 100

const COLUMN = 88 // pixels; in less, words stand below each other

// Whether a table's place has no room for its columns.
function useNarrow(columns: number, rows: unknown): [boolean, (box: HTMLDivElement | null) => void] {
  const [box, setBox] = useState<HTMLDivElement | null>(null)
  const [width, setWidth] = useState(Infinity)
  const [needed, setNeeded] = useState(columns * COLUMN)
  const narrow = width < needed
  useLayoutEffect(() => {
    if (!box) return
    const observer = new ResizeObserver(() => setWidth(box.clientWidth))
    observer.observe(box)
    setWidth(box.clientWidth)
    return () => observer.disconnect()
  }, [box])
  useLayoutEffect(() => {
    if (box && !narrow && box.scrollWidth > box.clientWidth) setNeeded(box.scrollWidth)
  }, [box, narrow, rows])
  return [narrow, setBox]
}

function wordOf<Row>(column: Column<Row>): string | undefined {
  return column.sort ?? (column.by && column.name)
}

// The order that a click on a column's head brings; a second click turns it round.
function orderBy<Row>(column: Column<Row>, order: string): string {
  const word = wordOf(column) ?? ''
  const first = column.right ? `-${word}` : word
  return order === first ? (column.right ? word : `-${word}`) : first
}

function sorted<Row>(rows: Row[], columns: Column<Row>[], order: string): Row[] {
  const by = columns.find((column) => column.by && column.name === order.replace(/^-/, ''))?.by
  if (!by) return rows
  const sign = order.startsWith('-') ? -1 : 1
  return [...rows].sort((one, other) => sign * (by(one) < by(other) ? -1 : by(one) > by(other) ? 1 : 0))
}

interface Order {
  order: string
  change: (order: string) => void
}

function Head<Row>({ column, order, change }: Order & { column: Column<Row> }) {
  const word = wordOf(column)
  const down = order === `-${word}`
  const sorts = word !== undefined && (down || order === word)
  return (
    <th role="columnheader" scope="col" className={column.right ? 'right' : undefined} aria-sort={sorts ? (down ? 'descending' : 'ascending') : undefined}>
      {word === undefined ? (
        column.name
      ) : (
        <button type="button" className="plain" onClick={() => change(orderBy(column, order))}>
          {column.name}
          <span aria-hidden="true">{sorts ? (down ? ' \u2193' : ' \u2191') : ''}</span>
        </button>
      )}
    </th>
  )
}

// In place of the heads, where there is no room for them.
function Orders<Row>({ columns, order, change }: Order & { columns: Column<Row>[] }) {
  const choices = columns.filter((column) => wordOf(column) !== undefined).map((column): [string, string] => [orderBy(column, ''), column.name])
  if (choices.length === 0) return null
  const known = choices.some(([choice]) => choice === order)
  return <Field label="Sort by" value={order} set={change} choices={known ? choices : [[order, ''], ...choices]} />
}

// Where there is no room for the columns, the cells of a row stand below each other, each behind the name of its column. Roles say
// that it is a table there, too. Of many rows it shows some at a time: a browser freezes over 10,000. `place` is there where the node
// sorts them.
export function Table<Row>(props: { label: string; columns: Column<Row>[]; rows: Row[]; id: (row: Row) => string; none: string; place?: ListPlace }) {
  const { label, columns, rows, id, none, place } = props
  const [offset, setOffset] = useState(0)
  const [own, setOwn] = useState('')
  const [narrow, box] = useNarrow(columns.length, rows)
  if (rows.length === 0) return <p className="quiet">{none}</p>
  const order = place?.sort ?? own
  const change = place?.order ?? setOwn
  return (
    <>
      {narrow && <Orders columns={columns} order={order} change={change} />}
      <div className="scroll" ref={box} tabIndex={0} role="group" aria-label={label}>
        <table role="table" className={narrow ? 'stacked' : undefined}>
          <thead role="rowgroup">
            <tr role="row">
              {columns.map((column) =>
                narrow ? (
                  <th key={column.name} role="columnheader" scope="col">
                    {column.name}
                  </th>
                ) : (
                  <Head key={column.name} column={column} order={order} change={change} />
                ),
              )}
            </tr>
          </thead>
          <tbody role="rowgroup">
            {sorted(rows, columns, order)
              .slice(offset, offset + ROWS)
              .map((row) => (
                <tr key={id(row)} role="row">
                  {columns.map((column) => (
                    <td key={column.name} role="cell" className={column.right ? 'right' : undefined} data-column={column.name}>
                      {column.cell(row)}
                    </td>
                  ))}
                </tr>
              ))}
          </tbody>
        </table>
      </div>
      <Pager offset={offset} limit={ROWS} found={rows.length} go={setOffset} />
    </>
  )
}

export function Pager(props: { offset: number; limit: number; found: number; go: (offset: number) => void }) {
  const { offset, limit, found, go } = props
  const last = Math.max(0, Math.ceil(found / limit) - 1) * limit
  useEffect(() => {
    if (offset > last) go(last) // the list was longer when the link was made
  }, [offset, last, go])
  if (found <= limit) return null
  return (
    <nav className="pager" aria-label="Pages">
      <button type="button" disabled={offset === 0} onClick={() => go(Math.max(0, offset - limit))}>
        Previous
      </button>
      <span>
        {count(offset + 1)} to {count(Math.min(offset + limit, found))} of {count(found)}
      </span>
      <button type="button" disabled={offset + limit >= found} onClick={() => go(offset + limit)}>
        Next
      </button>
    </nav>
  )
}

// Only pages that came by https, or from this machine, have a clipboard. Others can copy what is selected.
async function copyFrom(element: HTMLElement, text: string): Promise<boolean> {
  if (window.isSecureContext) {
    await navigator.clipboard.writeText(text)
    return true
  }
  window.getSelection()?.selectAllChildren(element)
  return document.execCommand('copy')
}

// The line that does the same in a shell.
export function Command({ line }: { line: string }) {
  const [copied, setCopied] = useState(false)
  const code = useRef<HTMLElement>(null)
  const copy = async () => {
    if (!code.current || !(await copyFrom(code.current, line))) return
    setCopied(true)
    window.setTimeout(() => setCopied(false), 1500)
  }
  return (
    <div className="command">
      <code ref={code}>{line}</code>
      <button type="button" onClick={() => void copy()} aria-label="Copy the command">
        {copied ? 'Copied' : 'Copy'}
      </button>
    </div>
  )
}

interface FieldOptions {
  label: string
  value: string
  set: (value: string) => void
  type?: string
  hint?: string
  choices?: [string, string][]
  proposed?: string[] // one may type something else
  complete?: string
  holder?: string // what an empty field means
}

export function Field(props: FieldOptions) {
  const { label, value, set, type = 'text', hint, choices, proposed, complete = 'off', holder } = props
  const id = useId()
  const described = hint === undefined ? {} : { 'aria-describedby': `${id}-hint` }
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      {choices ? (
        <select id={id} value={value} onChange={(event) => set(event.target.value)} {...described}>
          {choices.map(([choice, name]) => (
            <option key={choice} value={choice}>
              {name}
            </option>
          ))}
        </select>
      ) : type === 'area' ? (
        <textarea id={id} value={value} rows={4} spellCheck={false} onChange={(event) => set(event.target.value)} {...described} />
      ) : (
        <input
          id={id}
          type={type}
          value={value}
          autoComplete={complete}
          placeholder={holder}
          list={proposed && `${id}-proposed`}
          spellCheck={false}
          onChange={(event) => set(event.target.value)}
          {...described}
        />
      )}
      {proposed && (
        <datalist id={`${id}-proposed`}>
          {proposed.map((each) => (
            <option key={each} value={each} />
          ))}
        </datalist>
      )}
      {hint && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  )
}

const TYPING_MS = 400

// A field whose text counts when somebody has stopped typing, unless something else has changed the value meanwhile. `set` has to stay
// the same function.
export function SearchField({ value, set, ...others }: FieldOptions) {
  const [typed, setTyped] = useState<{ text: string; over: string }>()
  const text = typed?.over === value ? typed.text : undefined
  useEffect(() => {
    if (text === undefined) return
    const timer = window.setTimeout(() => {
      set(text)
      setTyped(undefined)
    }, TYPING_MS)
    return () => window.clearTimeout(timer)
  }, [text, set])
  return <Field value={text ?? value} set={(now) => setTyped({ text: now, over: value })} {...others} />
}

interface Opened {
  name: string
  danger: boolean
  close: () => void
}

const Opened = createContext<Opened>({ name: '', danger: false, close: () => undefined })

// A button that opens a form. What is in it begins anew each time.
export function Opener({ name, danger = false, children }: { name: string; danger?: boolean; children: ReactNode }) {
  const [open, setOpen] = useState(false)
  return (
    <>
      <button className={danger ? 'danger' : undefined} onClick={() => setOpen(true)}>
        {name}
      </button>
      {open && <Opened value={{ name, danger, close: () => setOpen(false) }}>{children}</Opened>}
    </>
  )
}

// The form within an Opener, which says what went wrong. `act` throws what the node refuses; `wrong` is what cannot be meant.
export function Form(props: { title: string; command: string; ready?: boolean; wrong?: string; children: ReactNode; act: () => Promise<void> }) {
  const { title, command, ready = true, wrong = '', children, act } = props
  const { name, danger, close } = useContext(Opened)
  const dialog = useRef<HTMLDialogElement>(null)
  const heading = useId()
  const [trouble, setTrouble] = useState('')
  const [busy, setBusy] = useState(false)
  useEffect(() => {
    if (!dialog.current?.open) dialog.current?.showModal()
  }, [])
  const submit = async (event: FormEvent) => {
    event.preventDefault()
    setBusy(true)
    setTrouble('')
    try {
      await act()
      dialog.current?.close()
    } catch (error) {
      setTrouble((error as Error).message)
    }
    setBusy(false)
  }
  return (
    <dialog ref={dialog} aria-labelledby={heading} onClose={close}>
      <form onSubmit={(event) => void submit(event)}>
        <h2 id={heading}>{title}</h2>
        {children}
        {(wrong || trouble) && <Trouble text={wrong || trouble} />}
        {!wrong && command && <Command line={command} />}
        <div className="buttons">
          <button type="button" onClick={() => dialog.current?.close()}>
            Cancel
          </button>
          <button type="submit" className={danger ? 'danger' : 'primary'} disabled={!ready || wrong !== '' || busy}>
            {name}
          </button>
        </div>
      </form>
    </dialog>
  )
}

export function Trouble({ text }: { text: string }) {
  return (
    <p className="trouble" role="alert">
      {text}
    </p>
  )
}

// What a mistake of this page leaves instead of a white one.
export class Guard extends Component<{ children: ReactNode }, { trouble: string }> {
  override state = { trouble: '' }

  static getDerivedStateFromError(error: unknown) {
    return { trouble: String(error) }
  }

  override render() {
    return this.state.trouble ? <Trouble text={`This page cannot be shown. ${this.state.trouble}`} /> : this.props.children
  }
}

export function Figure({ name, value, metric, children }: { name: string; value?: string; metric?: string; children?: ReactNode }) {
  return (
    <div className="figure" title={metric && `Metric: ${metric}`}>
      <dt>{name}</dt>
      <dd>
        {value !== undefined && <strong>{value}</strong>}
        {children}
        {metric && <small>{metric}</small>}
      </dd>
    </div>
  )
}

// The title of the browser's tab.
export function useTitle(title: string) {
  useEffect(() => {
    document.title = `${title} - EventStreamCore`
  }, [title])
}
