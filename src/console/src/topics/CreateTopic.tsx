import { useState } from 'react'

import { useCluster } from '../cluster/context'
import { request } from '../lib/http'
import { parseSetting } from '../lib/parse'
import { navigate } from '../lib/route'
import { named } from '../lib/shell'
import { FormDialog } from '../ui/Dialog'
import { Field } from '../ui/Field'

const DEDUP_WINDOWS: [string, string][] = [
  ['', 'Off'],
  ['1h', '1 hour'],
  ['1d', '1 day'],
]

export function CreateTopic() {
  const { rest } = useCluster()
  const [name, setName] = useState('')
  const [partitions, setPartitions] = useState('8')
  const [retention, setRetention] = useState('')
  const [dedup, setDedup] = useState('')
  const settings = Object.entries({ 'retention.ms': retention, 'dedup.window.ms': dedup }).filter(([, value]) => value !== '')
  const options = settings.flatMap((setting) => ['--config', setting.join('=')])
  const create = async () => {
    const configs = settings.map(([key, value]) => ({ name: key, value: parseSetting(key, value) }))
    await request(`${rest}/topics`, 'POST', { topic_name: name, partitions_count: Number(partitions), configs })
    navigate('topics', name)
  }
  return (
    <FormDialog
      title="Create a topic"
      ready={name !== '' && Number(partitions) > 0}
      command={['topic', 'create', ...named(name || 'NAME', '--partitions', partitions, ...options)]}
      onSubmit={create}
    >
      <Field label="Name" value={name} onChange={setName} />
      <div className="grid">
        <Field label="Partitions" value={partitions} onChange={setPartitions} type="number" hint="The count can grow, but not shrink." />
        <Field label="Retention time" value={retention} onChange={setRetention} placeholder="Default" hint="For example 7d or 12h" />
      </div>
      <Field label="Deduplication window" value={dedup} onChange={setDedup} options={DEDUP_WINDOWS} hint="Each event id is stored only once within this window." />
    </FormDialog>
  )
}
