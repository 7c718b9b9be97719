import { ChevronLeft, ChevronRight } from 'lucide-react'
import { useEffect } from 'react'

import { count } from '../lib/format'
import { IconButton } from './Button'

export const PAGE_SIZE = 50

export function Pager({ label, offset, total, onChange }: { label: string; offset: number; total: number; onChange: (offset: number) => void }) {
  const last = Math.max(0, Math.ceil(total / PAGE_SIZE) - 1) * PAGE_SIZE
  useEffect(() => {
    if (offset > last) onChange(last) // the list has become shorter
  }, [offset, last, onChange])
  if (total <= PAGE_SIZE) return null
  return (
    <nav className="pager row" aria-label={`Pages of ${label}`}>
      <small>
        {count(offset + 1)} to {count(Math.min(offset + PAGE_SIZE, total))} of {count(total)}
      </small>
      <IconButton icon={ChevronLeft} label="Previous" disabled={offset === 0} onClick={() => onChange(Math.max(0, offset - PAGE_SIZE))} />
      <IconButton icon={ChevronRight} label="Next" disabled={offset + PAGE_SIZE >= total} onClick={() => onChange(offset + PAGE_SIZE)} />
    </nav>
  )
}
