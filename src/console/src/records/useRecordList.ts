import { useCallback, useEffect, useEffectEvent, useRef, useState } from 'react'

import { recordId } from './cursor'
import { INITIAL_STATE, type ListState, type RecordList, type Selection } from './list'
import { NewestFirst } from './newestFirst'
import { OldestFirst } from './oldestFirst'

export function useRecordList({ topic, from, partition, key, text, where }: Selection): [RecordList | undefined, ListState] {
  const [state, setState] = useState(INITIAL_STATE)
  const [list, setList] = useState<RecordList>()
  useEffect(() => {
    setState(INITIAL_STATE)
    const selection = { topic, from, partition, key, text, where }
    const created = from === '' ? new NewestFirst(selection, setState) : new OldestFirst(selection, setState)
    setList(created)
    return () => created.close()
  }, [topic, from, partition, key, text, where])
  return [list, state]
}

const PREFETCH_PX = 300
const ACTIVITY_MS = 2000

// Loads more records on scrolling. Holds live updates while the user has scrolled down, has expanded a record or is about to select one.
export function useReading(list: RecordList | undefined, state: ListState, paused: boolean, linked: string) {
  const [table, setTable] = useState<HTMLTableElement | null>(null)
  const [expanded, setExpanded] = useState([linked])
  const [scrolled, setScrolled] = useState(false)
  const [active, setActive] = useState(false)
  const timer = useRef<number>(undefined)
  const hasExpanded = state.records.some((record) => expanded.includes(recordId(record)))
  const held = paused || hasExpanded || scrolled || active
  useEffect(() => list?.hold(held), [list, held])

  const checkScroll = useEffectEvent(() => {
    if (!table || document.hidden) return
    const { top, bottom } = table.getBoundingClientRect()
    setScrolled(top < 0)
    // The table's size says nothing about records that the list has loaded since the last render.
    if (!paused && list?.hasState(state) && bottom < window.innerHeight + PREFETCH_PX) list.more()
  })
  useEffect(() => checkScroll(), [list, table, paused, state])
  useEffect(() => {
    const events = ['scroll', 'resize', 'visibilitychange']
    const listener = () => checkScroll()
    events.forEach((event) => window.addEventListener(event, listener, { passive: true }))
    return () => events.forEach((event) => window.removeEventListener(event, listener))
  }, [])

  const toggle = useCallback((id: string) => setExpanded((ids) => (ids.includes(id) ? ids.filter((each) => each !== id) : [...ids, id])), [])
  const noteActivity = () => {
    setActive(true)
    window.clearTimeout(timer.current)
    timer.current = window.setTimeout(() => setActive(false), ACTIVITY_MS)
  }
  useEffect(() => () => window.clearTimeout(timer.current), [])
  return { table, setTable, held, expanded, hasExpanded, toggle, noteActivity }
}
