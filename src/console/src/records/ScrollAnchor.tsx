import { Component, type ReactNode } from 'react'

interface Anchor {
  row: Element
  top: number
}

// Keeps the first visible record in place when rows are added or removed above it.
// A live list is anchored only after the user scrolls down, so that new records appear at its top.
export class ScrollAnchor extends Component<{ table: HTMLTableElement | null; live: boolean; children: ReactNode }> {
  override getSnapshotBeforeUpdate(): Anchor | null {
    const { table, live } = this.props
    if (!table || (live && table.getBoundingClientRect().top >= 0)) return null
    const row = [...table.tBodies].find((each) => each.getBoundingClientRect().bottom > 0)
    return row ? { row, top: row.getBoundingClientRect().top } : null
  }

  override componentDidUpdate(_props: unknown, _state: unknown, anchor: Anchor | null) {
    if (anchor?.row.isConnected) window.scrollBy({ top: anchor.row.getBoundingClientRect().top - anchor.top, behavior: 'instant' })
  }

  override render() {
    return this.props.children
  }
}
