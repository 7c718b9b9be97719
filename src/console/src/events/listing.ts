// What a list of events is made of: pages, and hits of a search. newest.ts and forward.ts say in which order.
import { ask, part, query, Refused, type EventPage, type EventRecord, type Progress, type SearchEnd } from '../api'
import { follow } from '../stream'
import { decided, firstUndecided, isUndecided } from './fate'
import { placeIn } from './position'
import { readable } from './record'

export interface Filter {
  partition: string
  key: string
  text: string
  where: string
}

export interface Wish extends Filter {
  topic: string
  from: string // a place, from which on events are shown in their order; empty: the newest first, and those that come
}

export interface Shown {
  records: EventRecord[] // from top to bottom, none missing between them
  waiting: number // newer ones that a click shows
  passed: number // too many came at once: so many that fit were never here
  more: boolean // there are others below
  earlier: boolean // and above
  busy: boolean
  trouble: string
  searched: number
  progress: Progress | null // of a search that is going on
}

export const NOTHING: Shown = { records: [], waiting: 0, passed: 0, more: false, earlier: false, busy: true, trouble: '', searched: 0, progress: null }
export const CUT = 16_384 // bytes of a key or a value; a page shows their beginning
const PAGE = 50
const HITS = 200
const CREDITS = 200
const RETRY_MS = 1000
const DECIDE_MS = 1000
const ENDS = ['that was all', 'the limit is reached'] // other reasons pass by themselves
const TOGETHER_MS = 150 // what arrives within it is shown at once

type Message =
  | { event: 'message'; id: string; data: EventRecord }
  | { event: 'progress'; id: string; data: Progress }
  | { event: 'end'; id: string; data: SearchEnd }

export function searches({ key, text, where }: Filter): boolean {
  return key + text + where !== ''
}

// Of several at one place, the first.
export function distinct(records: EventRecord[]): EventRecord[] {
  const places = new Set<string>()
  return records.filter((record) => places.size < places.add(placeIn(record)).size)
}

export abstract class List {
  protected shown = NOTHING
  protected closed = false
  private deciding = false
  private readonly stops = new Set<() => void>()
  private giveUp = () => {} // the search that was begun last

  constructor(
    protected readonly wish: Wish,
    private readonly tell: (shown: Shown) => void,
  ) {}

  protected get filter(): Omit<Wish, 'from' | 'topic'> & { cut: number } {
    const { partition, key, text, where } = this.wish
    return { partition, key, text, where, cut: CUT }
  }

  protected show(change: Partial<Shown>) {
    if (this.closed) return
    this.shown = { ...this.shown, ...change }
    this.tell(this.shown)
    if (!this.deciding && change.records?.some(isUndecided)) void this.decide()
  }

  // Asks again for events that are shown as undecided, until there are none.
  private async decide() {
    this.deciding = true
    while (!this.closed && this.shown.records.some(isUndecided)) {
      await this.pause(DECIDE_MS)
      for (const partition of document.hidden ? [] : firstUndecided(this.shown.records).keys()) {
        if (!(await this.decideIn(partition))) return
      }
    }
    this.deciding = false
  }

  // For the first one alone, until that is decided. False: there will be no answer.
  private async decideIn(partition: number): Promise<boolean> {
    let before: number | undefined
    for (;;) {
      const at = firstUndecided(this.shown.records).get(partition)
      if (at === undefined || at === before) return true
      const page = await this.page({ partition, at, limit: before === undefined ? 1 : HITS, cut: 0, key: '', text: '', where: '' })
      if (!page) return false
      this.show({ records: decided(this.shown.records, at, page) })
      before = at
    }
  }

  // Calls it once, soon, however often that is wished.
  protected together(act: () => void): () => void {
    let timer: number | undefined
    return () => {
      timer ??= window.setTimeout(() => {
        timer = undefined
        if (!this.closed) act()
      }, TOGETHER_MS)
    }
  }

  protected pause(ms: number): Promise<void> {
    return new Promise((done) => {
      const stop = this.ending(() => window.clearTimeout(timer))
      const timer: number = window.setTimeout(() => {
        stop()
        done()
      }, ms)
    })
  }

  // Asks until there is an answer, or a refusal that asking again does not change.
  protected async page(place: Record<string, string | number>): Promise<EventPage | undefined> {
    while (!this.closed) {
      try {
        const wanted = query({ ...this.filter, limit: PAGE, ...place })
        const page = await ask<EventPage>(`/api/topics/${part(this.wish.topic)}/events?${wanted}`)
        if (this.closed) return undefined
        if (this.shown.trouble) this.show({ trouble: '' })
        return { ...page, events: page.events.map(readable) }
      } catch (error) {
        const stays = error instanceof Refused && error.status < 500
        this.show({ trouble: (error as Error).message, ...(stays && { busy: false, more: false }) })
        if (stays) return undefined
        await this.pause(RETRY_MS)
      }
    }
    return undefined
  }

  // Hits are added at the end of the list as they are found, until there are enough for a while. `ended` gets where it can go on.
  // One search goes on at most: what an older one still finds has no place in a list that has begun anew.
  protected search(order: 'newest' | 'oldest', behind: string, ended: (behind: string | null) => void) {
    this.giveUp()
    const { topic, from } = this.wish
    let over = false
    let before = this.shown.searched
    let found: EventRecord[] = []
    const add = () => {
      if (over) return
      const records = distinct([...this.shown.records, ...found])
      found = []
      this.show({ records })
    }
    const soon = this.together(add)
    this.show({ busy: true, more: false })
    const opened = () => {
      before = this.shown.searched // it goes on where the connection was lost
      if (this.shown.trouble) this.show({ trouble: '' })
    }
    const stop = this.ending(
      follow<Message>(() => `/stream/search?${query({ topic, ...this.filter, order, from, limit: HITS, behind })}`, {
        credits: CREDITS,
        ends: true,
        opened,
        lost: (trouble) => this.show({ trouble }),
        message: ({ event, id, data }) => {
          if (event !== 'end') behind = id || behind
          if (event === 'message') {
            found.push(readable(data))
            return soon()
          }
          if (event === 'progress') return this.show({ progress: data, searched: before + data.searched })
          stop()
          add()
          if (!ENDS.includes(data.reason)) {
            this.show({ trouble: data.reason })
            return void this.pause(RETRY_MS).then(() => over || this.search(order, data.behind ?? behind, ended))
          }
          ended(data.behind)
          this.show({ busy: false, progress: null, searched: before + data.searched, more: data.behind !== null })
        },
      }),
    )
    this.giveUp = () => {
      over = true
      stop()
    }
  }

  // Returns what ends it; closing the list does that, too.
  protected ending(end: () => void): () => void {
    const stop = () => {
      this.stops.delete(stop)
      end()
    }
    this.stops.add(stop)
    return stop
  }

  // Adds what comes below.
  abstract more(): void

  // Adds what comes above, where the list begins within the topic.
  earlier() {}

  // Shows what has come meanwhile, where that stands on top.
  newest() {}

  // What is shown stays where it is.
  hold(held: boolean) {
    void held
  }

  close() {
    this.closed = true
    this.stops.forEach((stop) => stop())
  }
}
