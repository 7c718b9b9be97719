import { ArrowDown, ArrowUp, ChevronsUpDown } from 'lucide-react'
import { useLayoutEffect, useState, type ReactNode } from 'react'

import type { ListView } from '../lib/route'
import { Field } from './Field'
import { PAGE_SIZE, Pager } from './Pager'
import { Empty } from './States'

export interface Column<Row> {
  title: string
  tooltip?: string
  cell: (row: Row) => ReactNode
  kind?: 'numeric' | 'long' | 'actions' // numeric: right-aligned, sorts descending first; long: gets its own line in a stacked table
  sort?: string | ((row: Row) => number | string) // the API's sort key, or a function if the browser sorts
}

interface TableProps<Row> {
  label: string
  columns: Column<Row>[]
  rows: Row[]
  rowKey: (row: Row) => string | number
  empty: string
  server?: { view: ListView; total: number } // set if `rows` is one page from the API
}

interface SortProps<Row> {
  columns: Column<Row>[]
  sort: string
  setSort: (sort: string) => void
}

const COLUMN_MIN_PX = 88

// Returns true if the element is too narrow for the table's columns.
function useStacked(element: HTMLElement | null, columns: number, rows: unknown): boolean {
  const [width, setWidth] = useState(Infinity)
  const [needed, setNeeded] = useState(columns * COLUMN_MIN_PX)
  const stacked = width < needed
  useLayoutEffect(() => {
    if (!element) return
    const observer = new ResizeObserver(() => setWidth(element.clientWidth || Infinity)) // a hidden element has no width
    observer.observe(element)
    setWidth(element.clientWidth || Infinity)
    return () => observer.disconnect()
  }, [element])
  useLayoutEffect(() => {
    if (element && !stacked && element.scrollWidth > element.clientWidth) setNeeded(element.scrollWidth)
  }, [element, stacked, rows, width])
  return stacked
}

const sortKey = <Row,>({ sort, title }: Column<Row>) => (typeof sort === 'string' ? sort : title)

// Returns the order after a click on the column's header. A second click reverses it.
function nextSort<Row>(column: Column<Row>, current: string): string {
  const key = sortKey(column)
  return current === key || (column.kind === 'numeric' && current !== `-${key}`) ? `-${key}` : key
}

function sorted<Row>(rows: Row[], columns: Column<Row>[], sort: string): Row[] {
  const by = columns.find((column) => sortKey(column) === sort.replace(/^-/, ''))?.sort
  if (typeof by !== 'function') return rows
  const sign = sort.startsWith('-') ? -1 : 1
  return [...rows].sort((a, b) => sign * (by(a) < by(b) ? -1 : by(a) > by(b) ? 1 : 0))
}

function Headers<Row>({ columns, sort, setSort, stacked }: SortProps<Row> & { stacked: boolean }) {
  return columns.map((column) => {
    const direction = sort === sortKey(column) ? 'ascending' : sort === `-${sortKey(column)}` ? 'descending' : undefined
    const Icon = direction ? { ascending: ArrowUp, descending: ArrowDown }[direction] : ChevronsUpDown
    return (
      <th key={column.title} role="columnheader" scope="col" className={column.kind} aria-sort={direction} title={column.tooltip}>
        {column.sort && !stacked ? (
          <button type="button" onClick={() => setSort(nextSort(column, sort))}>
            {column.title}
            <Icon />
          </button>
        ) : (
          column.title
        )}
      </th>
    )
  })
}

// Replaces the header buttons in a stacked table.
function SortSelect<Row>({ columns, sort, setSort }: SortProps<Row>) {
  const options = columns.filter((column) => column.sort).map((column): [string, string] => [nextSort(column, ''), column.title])
  if (options.length === 0) return null
  if (!options.some(([value]) => value === sort)) options.unshift([sort, sort ? 'Custom order' : 'Default order'])
  return (
    <div className="toolbar">
      <Field inline label="Sort by" value={sort} onChange={setSort} options={options} />
    </div>
  )
}

// A sortable, paged table. The explicit roles preserve its semantics in the stacked layout.
export function Table<Row>({ label, columns: given, rows, rowKey, empty, server }: TableProps<Row>) {
  // Only the server can sort rows that span several of its pages.
  const columns: Column<Row>[] = server && server.total > PAGE_SIZE ? given.map(({ sort, ...rest }) => (typeof sort === 'string' ? { ...rest, sort } : rest)) : given
  const [localOffset, setLocalOffset] = useState(0)
  const [localSort, setLocalSort] = useState('')
  const [element, setElement] = useState<HTMLElement | null>(null)
  const stacked = useStacked(element, columns.length, rows)
  const { offset, setOffset } = server?.view ?? { offset: localOffset, setOffset: setLocalOffset }
  const serverSorts = server && columns.some((column) => typeof column.sort === 'string')
  const { sort, setSort } = serverSorts ? server.view : { sort: localSort, setSort: setLocalSort }
  const total = server?.total ?? rows.length
  if (total === 0) return <Empty title={empty} />
  const ordered = sorted(rows, columns, sort)
  const showPage = (next: number) => {
    setOffset(next)
    if (element && element.getBoundingClientRect().top < 0) element.scrollIntoView()
  }
  return (
    <>
      {stacked && total > 1 && <SortSelect columns={columns} sort={sort} setSort={setSort} />}
      <div className="table" ref={setElement} tabIndex={0} role="group" aria-label={label}>
        <table role="table" className={stacked ? 'stacked' : undefined}>
          <thead role="rowgroup" className={stacked ? 'visually-hidden' : undefined}>
            <tr role="row">
              <Headers columns={columns} sort={sort} setSort={setSort} stacked={stacked} />
            </tr>
          </thead>
          <tbody role="rowgroup">
            {(server ? ordered : ordered.slice(offset, offset + PAGE_SIZE)).map((row) => (
              <tr key={rowKey(row)} role="row">
                {columns.map(({ title, kind, cell }) => (
                  <td key={title} role="cell" className={kind} data-column={title}>
                    {cell(row)}
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      <Pager label={label} offset={offset} total={total} onChange={showPage} />
    </>
  )
}
