import { useState } from 'react'

import { useCluster } from '../cluster/context'
import { bytes, duration, MISSING } from '../lib/format'
import { usePolled } from '../lib/hooks'
import { request, segment } from '../lib/http'
import { parseSetting } from '../lib/parse'
import { named } from '../lib/shell'
import { DialogButton, FormDialog } from '../ui/Dialog'
import { Field } from '../ui/Field'
import { Panel } from '../ui/Panel'
import { Loaded } from '../ui/States'
import { Badge } from '../ui/Status'
import { Table, type Column } from '../ui/Table'
import type { Setting } from './api'

const POLL_MS = 10_000

const SOURCES: Record<string, string> = {
  DYNAMIC_TOPIC_CONFIG: 'This topic',
  DYNAMIC_BROKER_CONFIG: 'This node',
  DYNAMIC_DEFAULT_BROKER_CONFIG: 'All nodes',
  STATIC_BROKER_CONFIG: 'Configuration file',
  DEFAULT_CONFIG: 'Default',
}

const isOverride = (setting: Setting) => setting.source === 'DYNAMIC_TOPIC_CONFIG'
const sourceOf = (setting: Setting) => SOURCES[setting.source] ?? setting.source

interface ActionProps {
  topic: string
  path: string
  setting: Setting
  onChange: () => void
}

function ChangeSetting({ topic, path, setting, onChange }: ActionProps) {
  const [value, setValue] = useState(setting.value ?? '')
  const examples = setting.name.endsWith('.ms') ? '7d, 12h, 90min' : setting.name.endsWith('.bytes') ? '64MiB, 10GB' : undefined
  return (
    <FormDialog
      title={`Change ${setting.name}`}
      command={['topic', 'alter', ...named(topic, '--set', `${setting.name}=${value}`)]}
      onSubmit={() => request(path, 'PUT', { value: parseSetting(setting.name, value) }).then(onChange)}
    >
      <Field label="Value" value={value} onChange={setValue} hint={examples && `A number, with or without a unit: ${examples}.`} />
    </FormDialog>
  )
}

function Actions(props: ActionProps) {
  const { topic, path, setting, onChange } = props
  return (
    <>
      {isOverride(setting) && (
        <DialogButton label="Reset">
          <FormDialog
            title={`Reset ${setting.name} to the default`}
            command={['topic', 'alter', ...named(topic, '--delete', setting.name)]}
            onSubmit={() => request(path, 'DELETE').then(onChange)}
          >
            <p>The current value is {setting.value}.</p>
          </FormDialog>
        </DialogButton>
      )}
      <DialogButton label="Change">
        <ChangeSetting {...props} />
      </DialogButton>
    </>
  )
}

// Shows a duration or size with its unit, followed by the raw value.
function Value({ name, value }: Setting) {
  const number = Number(value)
  const format = name.endsWith('.ms') ? duration : name.endsWith('.bytes') ? bytes : undefined
  if (!format || !value || Number.isNaN(number)) return value || MISSING
  return (
    <>
      {number < 0 || number >= Number.MAX_SAFE_INTEGER ? 'No limit' : format(number)} <code className="muted">({value})</code>
    </>
  )
}

export function SettingsTab({ topic }: { topic: string }) {
  const { rest, mayChange } = useCluster()
  const path = `${rest}/topics/${segment(topic)}/configs`
  const settings = usePolled<{ data: Setting[] }>(path, POLL_MS)
  const columns: Column<Setting>[] = [
    { title: 'Setting', sort: (row) => row.name, cell: (row) => <code>{row.name}</code> },
    { title: 'Value', kind: 'long', cell: (row) => <Value {...row} /> },
    { title: 'Source', sort: sourceOf, cell: (row) => <Badge tone={isOverride(row) ? 'info' : 'neutral'}>{sourceOf(row)}</Badge> },
  ]
  if (mayChange) {
    const cell = (row: Setting) => !row.is_read_only && <Actions topic={topic} path={`${path}/${segment(row.name)}`} setting={row} onChange={settings.reload} />
    columns.push({ title: 'Actions', kind: 'actions', cell })
  }
  const overridesFirst = (rows: Setting[]) => [...rows].sort((a, b) => Number(isOverride(b)) - Number(isOverride(a)))
  return (
    <Panel>
      <Loaded resource={settings}>
        {({ data }) => <Table label="Settings" columns={columns} rows={overridesFirst(data)} rowKey={(row) => row.name} empty="There are no settings." />}
      </Loaded>
    </Panel>
  )
}
