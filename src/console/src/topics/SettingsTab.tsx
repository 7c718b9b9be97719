import { useState } from 'react'

import { useCluster } from '../cluster/context'
import { MISSING } from '../lib/format'
import { request, segment } from '../lib/http'
import { useListView } from '../lib/route'
import { named } from '../lib/shell'
import { DialogButton, FormDialog } from '../ui/Dialog'
import { Checkbox, SearchBox } from '../ui/Field'
import { Panel } from '../ui/Panel'
import { Restricted, useRestricted } from '../ui/Restricted'
import { Empty } from '../ui/States'
import { Badge, Notice } from '../ui/Status'
import type { TopicSetting } from './api'
import { SettingField } from './SettingField'
import { byCategory, displayValue, inputText, keepsLess, parseValue } from './settings'
import { useFlag } from './useFlag'

const SOURCES: Record<string, string> = { file: 'From the configuration file', cluster: 'Set for the cluster', node: 'Set for this node' }

interface Props {
  topic: string
  setting: TopicSetting
  onChange: () => void
}

function ChangeSetting({ topic, setting, onChange, reset = false }: Props & { reset?: boolean }) {
  const { name } = setting
  const path = `${useCluster().rest}/topics/${segment(topic)}/configs/${segment(name)}`
  const [text, setText] = useState(reset ? '' : inputText(setting, setting.value))
  const { value, error } = parseValue(setting, text)
  const toDefault = value === undefined && !error
  const next = toDefault ? setting.default : value
  return (
    <FormDialog
      title={reset ? `Reset ${name} to the default` : `Change ${name}`}
      ready={!error}
      command={['topic', 'alter', ...(toDefault ? named(topic, '--default', name) : named(topic, '--set', `${name}=${value ?? 'VALUE'}`))]}
      onSubmit={() => (toDefault ? request(path, 'DELETE') : request(path, 'PUT', { value })).then(onChange)}
    >
      <p className="muted">{setting.explanation}.</p>
      {!reset && <SettingField setting={setting} label="Value" text={text} onChange={setText} />}
      <p>
        Current value: <strong>{displayValue(setting, setting.value)}</strong>.{setting.default !== null && ` Default: ${displayValue(setting, setting.default)}.`}
      </p>
      {next && keepsLess(name, setting.value, next) && <Notice tone="warn">This change can permanently delete existing records of {topic}.</Notice>}
    </FormDialog>
  )
}

function SettingRow({ policy, ...props }: Props & { policy: string }) {
  const { mayChange } = useCluster()
  const { setting } = props
  const text = displayValue(setting, setting.value)
  return (
    <tr className={setting.changed ? 'changed' : undefined}>
      <td>
        <code>{setting.name}</code> {setting.changed && <Badge tone="info">Changed</Badge>}{' '}
        {policy === 'compact' && setting.name.startsWith('retention.') && <Badge>No effect while the policy is compact</Badge>}
        <small>{setting.explanation}.</small>
      </td>
      <td>
        {setting.changed ? <strong>{text}</strong> : text}
        {text !== setting.value && <small className="mono">{setting.value}</small>}
      </td>
      <td className="default muted">
        {setting.default === null ? MISSING : displayValue(setting, setting.default)}
        <small>{SOURCES[setting.source]}</small>
      </td>
      {mayChange && (
        <td className="actions">
          {setting.changed && (
            <DialogButton label="Reset">
              <ChangeSetting {...props} reset />
            </DialogButton>
          )}
          <DialogButton label="Change">
            <ChangeSetting {...props} />
          </DialogButton>
        </td>
      )}
    </tr>
  )
}

function SettingsTable({ categories, ...props }: Omit<Props, 'setting'> & { categories: [string, TopicSetting[]][]; policy: string }) {
  const { mayChange } = useCluster()
  return (
    <div className="table topic-settings">
      <table aria-label="Settings">
        <thead>
          <tr>
            <th>Setting</th>
            <th>Value</th>
            <th>Default</th>
            {mayChange && <th className="actions">Actions</th>}
          </tr>
        </thead>
        {categories.map(([category, settings]) => (
          <tbody key={category}>
            <tr>
              <th scope="rowgroup" colSpan={mayChange ? 4 : 3}>
                {category}
              </th>
            </tr>
            {settings.map((setting) => (
              <SettingRow key={setting.name} setting={setting} {...props} />
            ))}
          </tbody>
        ))}
      </table>
    </div>
  )
}

export function SettingsTab({ topic }: { topic: string }) {
  const { filter, setFilter } = useListView()
  const onlyChanged = useFlag('changed')
  const showAll = useFlag('all')
  const resource = useRestricted<{ settings: TopicSetting[] }>(`/api/topics/${segment(topic)}/settings`)
  const settings = resource.value?.settings ?? []
  const changed = settings.filter((setting) => setting.changed)
  const listed = onlyChanged.checked ? changed : settings.filter((setting) => setting.has_effect || setting.changed || showAll.checked || filter)
  const policy = settings.find(({ name }) => name === 'cleanup.policy')?.value ?? ''
  const categories = byCategory(listed, filter)
  const empty = filter ? 'No setting matches the filter.' : 'All settings have their default values.'
  const tools = resource.value && (
    <>
      <SearchBox label="Filter settings" value={filter} onChange={setFilter} />
      <Checkbox label={`Only changed (${changed.length})`} {...onlyChanged} />
      <Checkbox label="Show ignored Kafka settings" {...showAll} />
    </>
  )
  return (
    <Panel tools={tools}>
      <Restricted resource={resource} what="the settings of this topic">
        {() => (categories.length === 0 ? <Empty title={empty} /> : <SettingsTable topic={topic} categories={categories} policy={policy} onChange={resource.reload} />)}
      </Restricted>
    </Panel>
  )
}
