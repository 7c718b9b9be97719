import { ArrowUp, Inbox, Pause, Play, SearchX } from 'lucide-react'
import { useCallback, useState } from 'react'

import { useCluster } from '../cluster/context'
import { count, plural } from '../lib/format'
import { parsePosition } from '../lib/parse'
import { Button } from '../ui/Button'
import { Panel } from '../ui/Panel'
import { Empty, Loading } from '../ui/States'
import { ErrorNotice, Meter, Notice } from '../ui/Status'
import { recordId } from './cursor'
import { statusText } from './describe'
import { addCondition } from './json'
import { isSearch, type ListState } from './list'
import type { ProduceProps } from './Produce'
import { RecordFilters } from './RecordFilters'
import { RecordHeader, RecordRow } from './RecordRow'
import './records.css'
import { RecordTools } from './RecordTools'
import { reportText } from './report'
import { ScrollAnchor } from './ScrollAnchor'
import { useReading, useRecordList } from './useRecordList'
import { useRecordView, type RecordView } from './useRecordView'

interface ListProps {
  view: RecordView
  paused: boolean
  setPaused: (paused: boolean) => void
}

const LIKE_A_FILTER = /[\w"'\]]\s*([=!<>]=|[=<>]|:\s*\S)|\s(in \(|like|contains|is null|is not null|between)/i

// A live match shows that the filter was understood after all.
function filterError({ records, report }: ListState): string {
  return records.length === 0 ? (report?.filter_error ?? '') : ''
}

function StatusBar({ view, state, paused, setPaused, reading }: ListProps & { state: ListState; reading: boolean }) {
  const { stale } = useCluster()
  const { selection, linked } = view
  const { records, error, progress, skipped, waiting } = state
  const held = selection.from === '' && (paused || reading)
  const pause = `Live updates are paused${paused ? '' : ' while you read'}.${waiting > 0 ? ' New records are available.' : ''}`
  const report = reportText(state.report ?? {})
  const missing = linked && records.length > 0 && !records.some((record) => recordId(record) === linked)
  return (
    <>
      <div className="record-status toolbar row">
        {progress && <Meter percent={100 * progress.share} />}
        <small className="grow" role="status">
          {stale || error ? 'Not updating' : filterError(state) ? 'Check the filter.' : held ? pause : statusText(selection, state)}
        </small>
        <Button variant="ghost" icon={paused ? Play : Pause} aria-label={paused ? 'Resume' : 'Pause'} onClick={() => setPaused(!paused)}>
          <span>{paused ? 'Resume' : 'Pause'}</span>
        </Button>
        <RecordTools view={view} records={records} />
      </div>
      {!stale && <ErrorNotice error={error || filterError(state)} />}
      {report && <Notice tone="warn">{report}</Notice>}
      {missing && <Notice>Record {linked} no longer exists. The list starts at the next record.</Notice>}
      {skipped > 0 && <Notice>Skipped {plural(skipped, 'record')} because too many arrived at once.</Notice>}
    </>
  )
}

function Placeholder({ view, state }: { view: RecordView; state: ListState }) {
  if (state.records.length > 0 || state.error || filterError(state)) return null
  if (state.busy && !state.more) return <Loading />
  if (!isSearch(view.selection)) return <Empty icon={Inbox} title="No records" />
  const { text, where } = view.selection
  if (where || !LIKE_A_FILTER.test(text)) return <Empty icon={SearchX} title="No matching records" />
  return (
    <Empty icon={SearchX} title="No record contains this text. It looks like a filter expression.">
      <Button onClick={() => view.update({ text: '', where: text })}>Use as filter</Button>
    </Empty>
  )
}

function RecordTable({ topic, onProduced, ...props }: ListProps & ProduceProps) {
  const { selection, linked, fields, update } = props.view
  const live = selection.from === ''
  const [list, state] = useRecordList(selection)
  const { table, setTable, held, expanded, hasExpanded, toggle, noteActivity } = useReading(list, state, props.paused, linked)
  const onFilter = useCallback((condition: string) => update({ where: addCondition(selection.where, condition) }), [update, selection.where])
  const rowProps = { topic, fields, onFilter, onProduced, onToggle: toggle }
  const showNewest = () => {
    window.scrollTo(0, 0)
    list?.newest()
  }
  return (
    <>
      <StatusBar {...props} state={state} reading={hasExpanded} />
      {state.earlier && (
        <Button variant="ghost" className="load-more" disabled={state.busy} onClick={() => list?.earlier()}>
          Older records
        </Button>
      )}
      <div className="newer">
        {held && state.waiting > 0 && (
          <Button variant="primary" icon={ArrowUp} onClick={showNewest}>
            {count(state.waiting)} newer
          </Button>
        )}
      </div>
      <ScrollAnchor table={table} live={live}>
        <table className="records" ref={setTable} aria-label="Records" onFocus={noteActivity} onMouseMove={noteActivity}>
          {state.records.length > 0 && <RecordHeader fields={fields} />}
          {state.records.map((record) => (
            <RecordRow key={recordId(record)} record={record} expanded={expanded.includes(recordId(record))} {...rowProps} />
          ))}
        </table>
      </ScrollAnchor>
      <Placeholder view={props.view} state={state} />
      {state.more && state.records.length > 0 && (
        <Button variant="ghost" className="load-more" disabled={state.busy} onClick={() => list?.more()}>
          {live ? 'Older records' : 'Newer records'}
        </Button>
      )}
    </>
  )
}

// A change of `generation` means that the topic was created again, and restarts the list.
export function RecordsTab({ generation, ...props }: ProduceProps & { generation: number }) {
  const view = useRecordView(props.topic)
  const [paused, setPaused] = useState(false)
  return (
    <Panel>
      <RecordFilters view={view} onClear={() => setPaused(false)} />
      {view.from === '' || parsePosition(view.from) !== undefined ? (
        <RecordTable key={JSON.stringify([view.selection, generation])} view={view} paused={paused} setPaused={setPaused} {...props} />
      ) : (
        <ErrorNotice error={`"${view.from}" is not a valid position. Enter start, an offset, a time (14:30, 2026-03-01 14:30) or an age (2h).`} />
      )}
    </Panel>
  )
}
