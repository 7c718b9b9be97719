import { useCallback, useMemo } from 'react'

import { parsePosition } from '../lib/parse'
import { linkWith, setParameters, useRoute } from '../lib/route'
import type { Selection } from './list'

export interface RecordView {
  selection: Selection
  from: string // the start position as it appears in the URL
  linked: string // the id of the record that the URL names, if any
  fields: string[]
  setFields: (fields: string[]) => void
  update: (parameters: Record<string, string>) => void
}

// Reads the view from a route such as "topics/orders?text=paid" or "topics/orders/3/6140".
// The browser also remembers the selected fields for each topic.
export function useRecordView(topic: string): RecordView {
  const { parts, parameters } = useRoute()
  const [, , partition = '', offset = ''] = parts
  const linked = offset && /^\d+$/.test(partition) ? `${partition}:${offset}` : ''
  const get = (name: string) => parameters.get(name) ?? ''
  const from = linked ? offset : get('from')
  const position = useMemo(() => parsePosition(from) ?? from, [from])
  const storageKey = `columns ${topic}`
  const columns = parameters.get('columns') ?? localStorage.getItem(storageKey) ?? ''
  const fields = useMemo(() => columns.split(',').filter(Boolean), [columns])
  const update = useCallback(
    (changed: Record<string, string>) => {
      if (linked) window.location.hash = linkWith({ partition, from: offset, ...changed }, 'topics', topic)
      else setParameters(changed)
    },
    [linked, partition, offset, topic],
  )
  const setFields = (selected: string[]) => {
    if (selected.length > 0) localStorage.setItem(storageKey, selected.join(','))
    else localStorage.removeItem(storageKey)
    setParameters({ columns: selected.join(',') || ',' }) // an empty parameter would be omitted, and the URL might not change
  }
  const selection = { topic, from: position, partition: linked ? partition : get('partition'), key: get('key'), text: get('text'), where: get('where') }
  return { selection, from, linked, fields, setFields, update }
}
