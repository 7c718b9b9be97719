// Lists records newest first. Live records are added at the top, or buffered while the list is held.
import { query } from '../lib/http'
import { follow } from '../lib/stream'
import type { KafkaRecord } from './api'
import { distinct, RecordList, isSearch, type ListState, type Selection } from './list'
import { startCursor, cursorAfter } from './cursor'
import { readable } from './record'

export const PER_SECOND = 50
const FOLLOWED = 200 // the list is trimmed to this length when live records are added
const RECORDS_MAX = 2000 // more would make the page slow
const WAITING_MAX = 500
const RETRY_MS = 1000
const CREDITS = 200
const ISOLATION = 'read_uncommitted' // as for pages, so that an open transaction does not block the stream

type Message =
  | { event: 'message'; id: string; data: KafkaRecord }
  | { event: 'skipped'; id: string; data: { events: number } }
  | { event: 'end'; id: string; data: { reason: string } }

export class NewestFirst extends RecordList {
  private before = '' // the cursor for older records
  private live = '' // the cursor of the live stream
  private waiting: KafkaRecord[] = [] // the newest first
  private missed = 0 // newer records that are neither listed nor buffered; showing them requires a reload
  private held = false
  private reloading = false
  private readonly ends = new Map<number, number>() // the end offset of each partition at the last reload
  private readonly schedule = this.batched(() => this.arrived())

  constructor(selection: Selection, onChange: (state: ListState) => void) {
    super(selection, onChange)
    void this.reload().then(() => this.follow())
  }

  // Replaces the list with the newest page.
  private async reload() {
    if (this.reloading) return
    this.reloading = true
    this.missed = 0 // records that the stream skips from now on may be newer than the page
    const searching = isSearch(this.selection)
    const page = await this.page(searching ? { limit: 1, key: '', text: '', where: '' } : {})
    this.reloading = false
    if (!page) return
    for (const position of page.after.split(',')) {
      const [partition = 0, offset = 0] = position.split(':').map(Number)
      this.ends.set(partition, offset)
    }
    this.live ||= page.after
    this.waiting = this.waiting.filter((record) => this.isNew(record))
    this.before = page.before ?? startCursor(page.after)
    this.update({ records: searching ? [] : page.events, waiting: this.waiting.length, more: page.before !== null, busy: searching, searched: 0, report: null })
    if (searching) this.continueSearch('')
    if (this.waiting.length + this.missed > 0) this.schedule()
  }

  private continueSearch(behind: string) {
    this.search('newest', behind, (rest) => {
      this.before = rest ?? [...this.ends.keys()].map((partition) => `${partition}:0`).join(',')
    })
  }

  private isNew({ partition, offset }: KafkaRecord): boolean {
    return offset >= (this.ends.get(partition) ?? 0)
  }

  private follow() {
    if (this.closed || this.live === '') return
    const address = () => `/stream/records?${query({ topic: this.selection.topic, ...this.filter, isolation: ISOLATION, per_second: PER_SECOND, after: this.live })}`
    const stop = this.onClose(
      follow<Message>(address, {
        credits: CREDITS,
        opened: () => this.state.error && this.update({ error: '' }),
        lost: (error) => this.update({ error }),
        message: ({ event, id, data }) => {
          if (event === 'end') {
            stop()
            return void this.restart()
          }
          if (event === 'skipped') {
            if (isSearch(this.selection)) this.update({ skipped: this.state.skipped + data.events })
            else this.missed += data.events
          } else {
            this.live = id
            if (this.isNew(data)) this.waiting.unshift(readable(data))
          }
          this.schedule()
        },
      }),
    )
  }

  // The topic was deleted, and may be created again.
  private async restart() {
    await this.pause(RETRY_MS)
    this.live = ''
    this.ends.clear()
    this.waiting = []
    await this.reload()
    this.follow()
  }

  private arrived() {
    if (this.waiting.length > WAITING_MAX) {
      this.missed += this.waiting.length
      this.waiting = []
    }
    if (!this.held) return this.newest()
    this.update({ waiting: this.waiting.length + this.missed })
  }

  override newest() {
    if (this.reloading) return // the reload adds the buffered records
    if (this.missed > 0) return void this.reload()
    const records = distinct([...this.waiting.sort((a, b) => b.timestamp - a.timestamp || b.offset - a.offset), ...this.state.records])
    const dropped = this.state.busy ? [] : records.splice(FOLLOWED)
    this.waiting = []
    this.before = cursorAfter(this.before, dropped)
    this.update({ records, waiting: 0, more: this.state.more || dropped.length > 0 })
  }

  override hold(held: boolean) {
    this.held = held
    if (!held && this.waiting.length + this.missed > 0) this.schedule()
  }

  override more() {
    if (this.state.busy || !this.state.more) return
    if (isSearch(this.selection)) this.continueSearch(this.before)
    else void this.loadOlder()
  }

  private async loadOlder() {
    this.update({ busy: true })
    const position = this.before
    const page = await this.page({ before: position })
    if (!page || position !== this.before) return // the list was reloaded during the request
    this.before = page.before ?? this.before
    const records = distinct([...this.state.records, ...page.events])
    const dropped = records.splice(0, Math.max(0, records.length - RECORDS_MAX))
    this.missed += dropped.length
    this.update({ records, busy: false, more: page.before !== null, waiting: this.waiting.length + this.missed })
  }
}
