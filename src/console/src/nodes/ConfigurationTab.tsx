import { count, MISSING, plural } from '../lib/format'
import { matchesFilter } from '../lib/parse'
import { setParameters, useListView, useRoute } from '../lib/route'
import { Command, CommandMenu } from '../ui/Command'
import { Checkbox, SearchBox } from '../ui/Field'
import { Panel } from '../ui/Panel'
import { Badge } from '../ui/Status'
import { Table, type Column } from '../ui/Table'
import type { NodeSetting } from './api'

const SOURCES = { default: 'Default', file: 'File or profile', cluster: 'Cluster override', node: 'Node override' }

// A file or profile may repeat a default, which the API also reports as changed.
const isChanged = (setting: NodeSetting) => setting.changed && (setting.secret || setting.value !== setting.default)

const literal = (text: string | null) => (text ? <code>{text}</code> : <span className="muted">{text === null ? MISSING : 'Empty'}</span>)

function Name(setting: NodeSetting) {
  return (
    <>
      <code>{setting.name}</code>
      {isChanged(setting) && <Badge tone="info">Changed</Badge>}
      <small>{setting.explanation}</small>
    </>
  )
}

function Value(setting: NodeSetting) {
  if (setting.secret) return <span className="muted">Hidden</span>
  return (
    <>
      {literal(setting.value)}
      {isChanged(setting) && setting.default && <small>Default: {literal(setting.default)}</small>}
    </>
  )
}

function Source({ source, dynamic }: NodeSetting) {
  return (
    <>
      {SOURCES[source]}
      {dynamic && <small>Dynamic</small>}
    </>
  )
}

const columns: Column<NodeSetting>[] = [
  { title: 'Setting', cell: (setting) => <Name {...setting} /> },
  { title: 'Value', kind: 'long', cell: (setting) => <Value {...setting} /> },
  { title: 'Source', kind: 'long', cell: (setting) => <Source {...setting} /> },
]

export function ConfigurationTab({ id, settings }: { id: number; settings: NodeSetting[] }) {
  const { filter, setFilter } = useListView()
  const changedOnly = useRoute().parameters.get('changed') === 'true'
  const rows = settings
    .filter((setting) => (isChanged(setting) || !changedOnly) && matchesFilter(filter, [setting.name, setting.value ?? '', setting.explanation]))
    .sort((a, b) => Number(isChanged(b)) - Number(isChanged(a)) || a.name.localeCompare(b.name, 'en'))
  const tools = (
    <>
      <SearchBox label="Filter settings" value={filter} onChange={setFilter} />
      <Checkbox label="Only changed" checked={changedOnly} onChange={(checked) => setParameters({ changed: checked ? 'true' : undefined })} />
      <small className="setting-count">
        {plural(rows.length, 'setting')}, {count(rows.filter(isChanged).length)} changed
      </small>
      <CommandMenu>
        <p>List these settings:</p>
        <Command args={['config', 'show', '--all', '--node', String(id)]} />
        <p>Change a dynamic setting. For any other setting, edit escd.toml and restart the node.</p>
        <Command args={['config', 'set', 'KEY=VALUE', '--node', String(id)]} />
      </CommandMenu>
    </>
  )
  return (
    <Panel tools={tools}>
      <div className="node-settings">
        <Table key={filter} label="Settings" columns={columns} rows={rows} rowKey={({ name }) => name} empty="No setting matches the filter." />
      </div>
    </Panel>
  )
}
