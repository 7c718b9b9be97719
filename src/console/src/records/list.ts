// The base class of record lists, which fetches pages and runs searches. Subclasses define the order.
import { request, segment, query, HttpError } from '../lib/http'
import { follow } from '../lib/stream'
import type { KafkaRecord, RecordPage, SearchEnd, SearchProgress, SearchReport } from './api'
import { applyOutcomes, firstUndecided, isUndecided } from './outcome'
import { recordId } from './cursor'
import { readable } from './record'
import { mergeReports } from './report'

export interface Filter {
  partition: string
  key: string
  text: string
  where: string
}

export interface Selection extends Filter {
  topic: string
  from: string // the start position; if empty, the list is live and newest first
}

export interface ListState {
  records: KafkaRecord[] // in display order, without gaps
  waiting: number // newer records that are not displayed yet
  skipped: number // matches that the live stream skipped because of its rate limit
  more: boolean // more records exist below the list
  earlier: boolean // more records exist above the list
  busy: boolean
  error: string
  searched: number
  progress: SearchProgress | null // set while a search is running
  report: SearchReport | null
}

export const INITIAL_STATE: ListState = { records: [], waiting: 0, skipped: 0, more: false, earlier: false, busy: true, error: '', searched: 0, progress: null, report: null }
export const PREVIEW_BYTES = 16_384 // the node truncates keys and values to this size
export const PAGE = 50
const HITS = 200
const CREDITS = 200
const RETRY_MS = 1000
const DECIDE_MS = 1000
const ENDS = ['that was all', 'the limit is reached'] // any other reason is temporary
const BATCH_MS = 150 // records that arrive within this time are rendered together

type Message =
  | { event: 'message'; id: string; data: KafkaRecord }
  | { event: 'progress'; id: string; data: SearchProgress }
  | { event: 'end'; id: string; data: SearchEnd }

export function isSearch({ key, text, where }: Filter): boolean {
  return key + text + where !== ''
}

// Keeps the first record for each partition and offset.
export function distinct(records: KafkaRecord[]): KafkaRecord[] {
  const places = new Set<string>()
  return records.filter((record) => places.size < places.add(recordId(record)).size)
}

export abstract class RecordList {
  protected state = INITIAL_STATE
  protected closed = false
  private deciding = false
  private readonly stops = new Set<() => void>()
  private cancelSearch = () => {}

  constructor(
    protected readonly selection: Selection,
    private readonly onChange: (state: ListState) => void,
  ) {}

  protected get filter(): Omit<Selection, 'from' | 'topic'> & { cut: number } {
    const { partition, key, text, where } = this.selection
    return { partition, key, text, where, cut: PREVIEW_BYTES }
  }

  protected update(change: Partial<ListState>) {
    if (this.closed) return
    this.state = { ...this.state, ...change }
    this.onChange(this.state)
    if (!this.deciding && change.records?.some(isUndecided)) void this.decide()
  }

  // Fetches undecided records again until their transactions have ended.
  private async decide() {
    this.deciding = true
    while (!this.closed && this.state.records.some(isUndecided)) {
      await this.pause(DECIDE_MS)
      for (const partition of document.hidden ? [] : firstUndecided(this.state.records).keys()) {
        if (!(await this.decideIn(partition))) return
      }
    }
    this.deciding = false
  }

  // Fetches only the first undecided record until it is decided. Returns false if the request failed permanently.
  private async decideIn(partition: number): Promise<boolean> {
    let before: number | undefined
    for (;;) {
      const at = firstUndecided(this.state.records).get(partition)
      if (at === undefined || at === before) return true
      const page = await this.page({ partition, at, limit: before === undefined ? 1 : HITS, cut: 0, key: '', text: '', where: '' })
      if (!page) return false
      this.update({ records: applyOutcomes(this.state.records, at, page) })
      before = at
    }
  }

  // Returns a function that schedules `action`. Calls within BATCH_MS result in one run.
  protected batched(action: () => void): () => void {
    let timer: number | undefined
    return () => {
      timer ??= window.setTimeout(() => {
        timer = undefined
        if (!this.closed) action()
      }, BATCH_MS)
    }
  }

  protected pause(ms: number): Promise<void> {
    return new Promise((done) => {
      const stop = this.onClose(() => window.clearTimeout(timer))
      const timer: number = window.setTimeout(() => {
        stop()
        done()
      }, ms)
    })
  }

  // Retries until the request succeeds or fails permanently.
  protected async page(position: Record<string, string | number>): Promise<RecordPage | undefined> {
    while (!this.closed) {
      try {
        const wanted = query({ ...this.filter, limit: PAGE, ...position })
        const page = await request<RecordPage>(`/api/topics/${segment(this.selection.topic)}/events?${wanted}`)
        if (this.closed) return undefined
        if (this.state.error) this.update({ error: '' })
        return { ...page, events: page.events.map(readable) }
      } catch (error) {
        const permanent = error instanceof HttpError && error.status < 500
        this.update({ error: (error as Error).message, ...(permanent && { busy: false, more: false }) })
        if (permanent) return undefined
        await this.pause(RETRY_MS)
      }
    }
    return undefined
  }

  // Appends up to HITS matches as they are found, then passes the continuation cursor to `ended`. Cancels the previous search.
  protected search(order: 'newest' | 'oldest', behind: string, ended: (behind: string | null) => void) {
    this.cancelSearch()
    const { topic, from } = this.selection
    let cancelled = false
    let before = this.state.searched
    let found: KafkaRecord[] = []
    const add = () => {
      if (cancelled) return
      const records = distinct([...this.state.records, ...found])
      found = []
      this.update({ records })
    }
    const schedule = this.batched(add)
    this.update({ busy: true, more: false })
    const opened = () => {
      before = this.state.searched // the search resumes where the connection was lost
      if (this.state.error) this.update({ error: '' })
    }
    const stop = this.onClose(
      follow<Message>(() => `/stream/search?${query({ topic, ...this.filter, order, from, limit: HITS, behind })}`, {
        credits: CREDITS,
        ends: true,
        opened,
        lost: (error) => this.update({ error }),
        message: ({ event, id, data }) => {
          if (event !== 'end') behind = id || behind
          if (event === 'message') {
            found.push(readable(data))
            return schedule()
          }
          if (event === 'progress') return this.update({ progress: data, searched: before + data.searched })
          stop()
          add()
          if (data.searched > 0) this.update({ report: mergeReports(this.state.report, data) })
          if (!ENDS.includes(data.reason)) {
            this.update({ error: data.reason })
            return void this.pause(RETRY_MS).then(() => cancelled || this.search(order, data.behind ?? behind, ended))
          }
          ended(data.behind)
          this.update({ busy: false, progress: null, searched: before + data.searched, more: data.behind !== null })
        },
      }),
    )
    this.cancelSearch = () => {
      cancelled = true
      stop()
    }
  }

  // Registers a cleanup for close(), and returns a function that runs it early.
  protected onClose(end: () => void): () => void {
    const stop = () => {
      this.stops.delete(stop)
      end()
    }
    this.stops.add(stop)
    return stop
  }

  // Returns false if the list has changed since it reported `state`.
  hasState(state: ListState): boolean {
    return state === this.state
  }

  // Loads records below the list.
  abstract more(): void

  // Loads records above the list.
  earlier() {}

  // Displays the buffered live records.
  newest() {}

  // Buffers live records while `held` is true.
  hold(held: boolean) {
    void held
  }

  close() {
    this.closed = true
    this.stops.forEach((stop) => stop())
  }
}
