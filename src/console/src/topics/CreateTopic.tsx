import { useState, type ReactNode } from 'react'

import { useCluster } from '../cluster/context'
import { usePolled } from '../lib/hooks'
import { request } from '../lib/http'
import { navigate } from '../lib/route'
import { named } from '../lib/shell'
import { FormDialog } from '../ui/Dialog'
import { Field, SearchBox } from '../ui/Field'
import { Disclosure } from '../ui/Panel'
import { Loaded } from '../ui/States'
import type { Setting } from './api'
import { SettingField } from './SettingField'
import { byCategory, parseValue } from './settings'

const POLL_MS = 30_000
const MAIN: Record<string, string> = { 'cleanup.policy': 'Cleanup policy', 'retention.ms': 'Retention time', 'retention.bytes': 'Retention size per partition' }
const POLICIES: Record<string, string> = {
  delete: 'Old records are deleted when either retention limit is reached.',
  compact: 'The latest record of each key is kept. The retention limits do not apply.',
  'compact,delete': 'The latest record of each key is kept until either retention limit is reached.',
}

function MoreSettings({ settings, changed, field }: { settings: Setting[]; changed: number; field: (setting: Setting) => ReactNode }) {
  const [filter, setFilter] = useState('')
  const categories = byCategory(settings, filter)
  return (
    <Disclosure summary={changed > 0 ? `More settings (${changed} changed)` : 'More settings'}>
      {/* Enter in the filter must not create the topic. */}
      <div onKeyDown={(event) => event.key === 'Enter' && event.preventDefault()}>
        <SearchBox label="Filter settings" value={filter} onChange={setFilter} />
      </div>
      {categories.length === 0 && <p className="muted">No other setting matches the filter.</p>}
      {categories.map(([category, members]) => (
        <div key={category} className="stack setting-category">
          <h3>{category}</h3>
          {members.map((setting) => (
            <div key={setting.name} className="explained">
              {field(setting)}
              <small>{setting.explanation}.</small>
            </div>
          ))}
        </div>
      ))}
    </Disclosure>
  )
}

export function CreateTopic() {
  const { rest } = useCluster()
  const resource = usePolled<{ settings: Setting[] }>('/api/topic-settings', POLL_MS)
  const [typedName, setName] = useState('')
  const [partitions, setPartitions] = useState('8')
  const [texts, setTexts] = useState<Record<string, string>>({})
  const name = typedName.trim()
  const settings = resource.value?.settings ?? []
  const parsed = settings.map((setting) => ({ name: setting.name, ...parseValue(setting, texts[setting.name] ?? '') }))
  const configs = parsed.filter(({ value }) => value !== undefined)
  const wrong = parsed.find(({ error }) => error)?.name
  const nameError = /^[\w.-]{0,249}$/.test(name) ? undefined : 'A topic name has up to 249 ASCII letters, digits, periods, underscores and hyphens.'
  const options = configs.flatMap((config) => ['--config', `${config.name}=${config.value}`])
  const policy = settings.find((setting) => setting.name === 'cleanup.policy')
  const field = (setting: Setting) => {
    const key = setting.name
    return <SettingField key={key} setting={setting} label={MAIN[key] ?? key} text={texts[key] ?? ''} onChange={(text) => setTexts({ ...texts, [key]: text })} />
  }
  const isFolded = (setting: { name: string }) => !MAIN[setting.name]
  return (
    <FormDialog
      title="Create a topic"
      ready={name !== '' && Number(partitions) > 0}
      invalid={nameError ?? (wrong && `Correct the value of ${wrong}.`)}
      command={['topic', 'create', ...named(name || 'NAME', '--partitions', partitions, ...options)]}
      onSubmit={() => request(`${rest}/topics`, 'POST', { topic_name: name, partitions_count: Number(partitions), configs }).then(() => navigate('topics', name))}
    >
      <div className="grid">
        <Field label="Name" value={typedName} onChange={setName} />
        <Field label="Partitions" value={partitions} onChange={setPartitions} type="number" hint="The count can grow, but not shrink." />
      </div>
      <Loaded resource={resource}>
        {() => (
          <>
            {policy && (
              <div className="explained">
                {field(policy)}
                <small>{POLICIES[texts[policy.name] || (policy.default ?? '')]}</small>
              </div>
            )}
            <div className="grid">{settings.filter((setting) => !isFolded(setting) && setting !== policy).map(field)}</div>
            <MoreSettings settings={settings.filter(isFolded)} changed={configs.filter(isFolded).length} field={field} />
          </>
        )}
      </Loaded>
    </FormDialog>
  )
}
