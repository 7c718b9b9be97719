import { ListFilter, X } from 'lucide-react'
import { useState } from 'react'

import { absolutePosition, positionInput } from '../lib/parse'
import { Button, IconButton } from '../ui/Button'
import { FilterField, SearchBox } from '../ui/Field'
import type { RecordView } from './useRecordView'

const POSITIONS = ['start', '10min', '1h', '1d', '14:30', 'yesterday 14:30']

// On a phone, a button reveals the fields other than the text search.
export function RecordFilters({ view: { selection, from, update }, onClear }: { view: RecordView; onClear: () => void }) {
  const [open, setOpen] = useState(false)
  const [typedFrom, setTypedFrom] = useState('')
  const active = [from, selection.partition, selection.key, selection.where].filter(Boolean).length
  const bind = (name: 'partition' | 'key' | 'text' | 'where') => ({ value: selection[name], onChange: (value: string) => update({ [name]: value }) })
  const setFrom = (text: string) => {
    setTypedFrom(text)
    update({ from: absolutePosition(text) })
  }
  const clear = () => {
    update({ from: '', partition: '', key: '', text: '', where: '' })
    onClear()
  }
  return (
    <div className={open ? 'record-filters toolbar row open' : 'record-filters toolbar row'} role="search">
      <SearchBox label="Contains text" {...bind('text')} />
      <Button icon={ListFilter} aria-expanded={open} onClick={() => setOpen(!open)}>
        Filters{active > 0 && ` (${active})`}
      </Button>
      <FilterField label="Filter" {...bind('where')} placeholder="e.g. field = value and other.field > 10" />
      <FilterField label="Key equals" {...bind('key')} placeholder="Any" />
      <FilterField label="Partition" {...bind('partition')} type="number" placeholder="All" />
      <FilterField label="From" value={positionInput(from, typedFrom)} onChange={setFrom} suggestions={POSITIONS} placeholder="Newest" />
      {(active > 0 || selection.text) && <IconButton icon={X} label="Clear filters" onClick={clear} />}
    </div>
  )
}
