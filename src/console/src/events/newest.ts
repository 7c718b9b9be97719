// The newest events first. Older ones come below as one scrolls. Those that arrive meanwhile are on top, or wait while the list is read.
import { query, type EventRecord } from '../api'
import { follow } from '../stream'
import { distinct, List, searches, type Shown, type Wish } from './listing'
import { beginOf, behindAll } from './position'
import { readable } from './record'

export const PER_SECOND = 50
const FOLLOWED = 200 // in a list that nobody reads further down
const RECORDS_MAX = 2000 // more would make the page slow
const WAITING_MAX = 500
const RETRY_MS = 1000
const CREDITS = 200
const ISOLATION = 'read_uncommitted' // as pages: an open transaction holds nothing back

type Message =
  | { event: 'message'; id: string; data: EventRecord }
  | { event: 'skipped'; id: string; data: { events: number } }
  | { event: 'end'; id: string; data: { reason: string } }

export class Newest extends List {
  private before = '' // where older ones are
  private live = '' // where the live stream is
  private waiting: EventRecord[] = [] // the newest first
  private missed = 0 // newer ones that are neither shown nor wait: the list has to begin anew to show the newest
  private held = false
  private renewing = false
  private readonly ends = new Map<number, number>() // of what a page has had
  private readonly soon = this.together(() => this.arrived())

  constructor(wish: Wish, tell: (shown: Shown) => void) {
    super(wish, tell)
    void this.renew().then(() => this.follow())
  }

  // Begins with the newest events of all.
  private async renew() {
    if (this.renewing) return
    this.renewing = true
    this.missed = 0 // what is passed over from here on may be newer than the page
    const looks = searches(this.wish)
    const page = await this.page(looks ? { limit: 1, key: '', text: '', where: '' } : {})
    this.renewing = false
    if (!page) return
    for (const place of page.after.split(',')) {
      const [partition = 0, offset = 0] = place.split(':').map(Number)
      this.ends.set(partition, offset)
    }
    this.live ||= page.after
    this.waiting = this.waiting.filter((record) => this.isNew(record))
    this.before = page.before ?? beginOf(page.after)
    this.show({ records: looks ? [] : page.events, waiting: this.waiting.length, more: page.before !== null, busy: looks, searched: 0 })
    if (looks) this.further('')
    if (this.waiting.length + this.missed > 0) this.soon()
  }

  private further(behind: string) {
    this.search('newest', behind, (rest) => {
      this.before = rest ?? [...this.ends.keys()].map((partition) => `${partition}:0`).join(',')
    })
  }

  private isNew({ partition, offset }: EventRecord): boolean {
    return offset >= (this.ends.get(partition) ?? 0)
  }

  private follow() {
    if (this.closed || this.live === '') return
    const address = () => `/stream/records?${query({ topic: this.wish.topic, ...this.filter, isolation: ISOLATION, per_second: PER_SECOND, after: this.live })}`
    const stop = this.ending(
      follow<Message>(address, {
        credits: CREDITS,
        opened: () => this.shown.trouble && this.show({ trouble: '' }),
        lost: (trouble) => this.show({ trouble }),
        message: ({ event, id, data }) => {
          if (event === 'end') {
            stop()
            return void this.anew()
          }
          if (event === 'skipped') {
            if (searches(this.wish)) this.show({ passed: this.shown.passed + data.events })
            else this.missed += data.events
          } else {
            this.live = id
            if (this.isNew(data)) this.waiting.unshift(readable(data))
          }
          this.soon()
        },
      }),
    )
  }

  // The topic is gone. Perhaps somebody makes it anew.
  private async anew() {
    await this.pause(RETRY_MS)
    this.live = ''
    this.ends.clear()
    this.waiting = []
    await this.renew()
    this.follow()
  }

  private arrived() {
    if (this.waiting.length > WAITING_MAX) {
      this.missed += this.waiting.length
      this.waiting = []
    }
    if (!this.held) return this.newest()
    this.show({ waiting: this.waiting.length + this.missed })
  }

  override newest() {
    if (this.renewing) return // what waits is shown when the page is there
    if (this.missed > 0) return void this.renew()
    const records = distinct([...this.waiting.sort((a, b) => b.timestamp - a.timestamp || b.offset - a.offset), ...this.shown.records])
    const left = this.shown.busy ? [] : records.splice(FOLLOWED)
    this.waiting = []
    this.before = behindAll(this.before, left)
    this.show({ records, waiting: 0, more: this.shown.more || left.length > 0 })
  }

  override hold(held: boolean) {
    this.held = held
    if (!held && this.waiting.length + this.missed > 0) this.soon()
  }

  override more() {
    if (this.shown.busy || !this.shown.more) return
    if (searches(this.wish)) this.further(this.before)
    else void this.older()
  }

  private async older() {
    this.show({ busy: true })
    const place = this.before
    const page = await this.page({ before: place })
    if (!page || place !== this.before) return // the list has begun anew meanwhile
    this.before = page.before ?? this.before
    const records = distinct([...this.shown.records, ...page.events])
    const left = records.splice(0, Math.max(0, records.length - RECORDS_MAX))
    this.missed += left.length
    this.show({ records, busy: false, more: page.before !== null, waiting: this.waiting.length + this.missed })
  }
}
