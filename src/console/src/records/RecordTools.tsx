import { Columns3, Download } from 'lucide-react'
import { useMemo } from 'react'

import { useAction } from '../lib/hooks'
import { Button } from '../ui/Button'
import { Command, CommandMenu } from '../ui/Command'
import { Checkbox } from '../ui/Field'
import { Menu } from '../ui/Menu'
import { ErrorNotice } from '../ui/Status'
import type { KafkaRecord } from './api'
import { consumeCommand } from './describe'
import { saveCsv, saveJson } from './export'
import { isJson, tokenize } from './json'
import { isSearch } from './list'
import { loadComplete } from './record'
import type { RecordView } from './useRecordView'

const SAMPLED_RECORDS = 20
const FIELDS_MAX = 40

interface Props {
  view: RecordView
  records: KafkaRecord[]
}

function fieldsOf(records: KafkaRecord[]): string[] {
  const texts = records.slice(0, SAMPLED_RECORDS).flatMap(({ value }) => value?.decoded?.text ?? value?.text ?? []).filter((text) => isJson(text, true))
  const paths = texts.flatMap((text) => tokenize(text).flatMap(({ path }) => path || []))
  return [...new Set(paths)].filter((path) => !path.includes(',')).slice(0, FIELDS_MAX)
}

function ColumnMenu({ view: { fields, setFields }, records }: Props) {
  const available = useMemo(() => [...new Set([...fieldsOf(records), ...fields])], [fields, records])
  const select = (path: string, checked: boolean) => setFields(checked ? [...fields, path] : fields.filter((each) => each !== path))
  return (
    <Menu label="Columns" icon={Columns3} variant="ghost" disabled={available.length === 0}>
      {available.map((path) => (
        <Checkbox key={path} label={path} checked={fields.includes(path)} onChange={(checked) => select(path, checked)} />
      ))}
    </Menu>
  )
}

export function RecordTools({ view, records }: Props) {
  const { selection, from, linked } = view
  const { busy, error, run } = useAction()
  const save = async (write: typeof saveJson) => {
    const complete: KafkaRecord[] = []
    for (const record of records) complete.push(await loadComplete(selection.topic, record))
    write(selection.topic, complete)
  }
  return (
    <>
      <ColumnMenu view={view} records={records} />
      <Menu label="Export" icon={Download} variant="ghost" disabled={records.length === 0}>
        <Button disabled={busy} onClick={() => run(() => save(saveJson))}>
          Save as JSON
        </Button>
        <Button disabled={busy} onClick={() => run(() => save(saveCsv))}>
          Save as CSV
        </Button>
      </Menu>
      <CommandMenu>
        <Command args={consumeCommand(selection, from, linked !== '', records.some((record) => record.transaction))} />
        {isSearch(selection) && <small>The command does not apply the search.</small>}
      </CommandMenu>
      <ErrorNotice error={error && `The records could not be saved. ${error}`} />
    </>
  )
}
