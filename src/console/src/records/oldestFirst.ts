// Lists records from a position, oldest first. At the end of the topic it polls for new records.
import { distinct, RecordList, isSearch, type ListState, type Selection } from './list'
import { cursorBefore, startCursor, cursorAfter } from './cursor'

const RECORDS_MAX = 2000 // more would make the page slow
const POLL_MS = 1000

export class OldestFirst extends RecordList {
  private before = ''
  private after = ''
  private ended = false // the last request reached the end of the topic

  constructor(selection: Selection, onChange: (state: ListState) => void) {
    super(selection, onChange)
    if (isSearch(selection)) this.continueSearch('')
    else void this.begin()
  }

  private async begin() {
    const page = await this.page({ at: this.selection.from })
    if (!page) return
    this.before = page.before ?? startCursor(page.after)
    this.after = page.after
    this.update({ records: page.events.reverse(), earlier: page.before !== null, more: true, busy: false })
  }

  private continueSearch(behind: string) {
    this.search('oldest', behind, (rest) => {
      this.after = rest ?? ''
    })
  }

  override more() {
    if (this.state.busy || !this.state.more) return
    if (isSearch(this.selection)) this.continueSearch(this.after)
    else void this.loadLater()
  }

  private async loadLater() {
    this.update({ busy: true })
    if (this.ended) await this.pause(POLL_MS)
    const page = await this.page({ after: this.after })
    if (!page) return
    this.after = page.after
    this.ended = page.events.length === 0
    const records = distinct([...this.state.records, ...page.events.reverse()])
    const dropped = records.splice(0, Math.max(0, records.length - RECORDS_MAX))
    this.before = cursorAfter(this.before, dropped)
    this.update({ records, busy: false, earlier: this.state.earlier || dropped.length > 0 })
  }

  override earlier() {
    if (!this.state.busy && this.state.earlier) void this.loadEarlier()
  }

  private async loadEarlier() {
    this.update({ busy: true })
    const page = await this.page({ before: this.before })
    if (!page) return
    const records = distinct([...page.events.reverse(), ...this.state.records])
    const dropped = records.splice(RECORDS_MAX)
    this.before = page.before ?? startCursor(page.after)
    this.after = cursorBefore(this.after, dropped)
    this.update({ records, busy: false, earlier: page.before !== null })
  }
}
