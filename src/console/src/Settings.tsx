// The settings of a topic, those first that somebody has set.
import { useState } from 'react'

import { ask, part, type Cluster, type Setting } from './api'
import { usePolled } from './live'
import { Card, Field, Form, Opener, Table, Trouble, type Column } from './parts'
import { esctl, inWords, named } from './text'
import { settingOf } from './typed'

interface Options {
  name: string
  cluster: Cluster
  setting: Setting
  done: () => void
}

function addressOf({ name, cluster, setting }: Options): string {
  return `/v3/clusters/${part(cluster.cluster_id)}/topics/${part(name)}/configs/${part(setting.name)}`
}

function ChangeSetting(options: Options) {
  const { name, cluster, setting, done } = options
  const [value, setValue] = useState(setting.value ?? '')
  const unit = /\.ms$/.test(setting.name) ? '7d, 12h, 90min' : /\.bytes$/.test(setting.name) ? '64MiB, 10GB' : undefined
  return (
    <Form
      title={`Change ${setting.name}`}
      command={esctl(cluster.kafka, 'topic', 'alter', ...named(name, '--set', `${setting.name}=${value}`))}
      act={async () => {
        await ask(addressOf(options), 'PUT', { value: settingOf(setting.name, value) })
        done()
      }}
    >
      <Field label="Value" value={value} set={setValue} {...(unit && { hint: `A number, with or without a unit: ${unit}.` })} />
    </Form>
  )
}

function DropSetting(options: Options) {
  const { name, cluster, setting, done } = options
  return (
    <Form
      title={`Reset ${setting.name} to the default`}
      command={esctl(cluster.kafka, 'topic', 'alter', ...named(name, '--delete', setting.name))}
      act={async () => {
        await ask(addressOf(options), 'DELETE')
        done()
      }}
    >
      <p>The current value is {setting.value}.</p>
    </Form>
  )
}

const OWN = 'DYNAMIC_TOPIC_CONFIG'

const SET_BY: Record<string, string> = {
  [OWN]: 'this topic',
  DYNAMIC_BROKER_CONFIG: 'this node',
  DYNAMIC_DEFAULT_BROKER_CONFIG: 'all nodes',
  STATIC_BROKER_CONFIG: 'configuration file',
  DEFAULT_CONFIG: 'default',
}

function valueOf({ name, value }: Setting) {
  const words = inWords(name, value ?? '')
  return (
    <>
      {value} {words && <small>{words}</small>}
    </>
  )
}

export function Settings({ name, cluster }: { name: string; cluster: Cluster }) {
  const { value, trouble, again } = usePolled<{ data: Setting[] }>(`/v3/clusters/${part(cluster.cluster_id)}/topics/${part(name)}/configs`, 10_000)
  const columns: Column<Setting>[] = [
    { name: 'Setting', cell: (setting) => <code>{setting.name}</code>, by: (setting) => setting.name },
    { name: 'Value', cell: valueOf },
    { name: 'Source', cell: (setting) => SET_BY[setting.source] ?? setting.source, by: (setting) => SET_BY[setting.source] ?? setting.source },
  ]
  if (cluster.may_change) {
    const change = (setting: Setting) => (
      <div className="buttons">
        <Opener name="Change">
          <ChangeSetting name={name} cluster={cluster} setting={setting} done={again} />
        </Opener>
        {setting.source === OWN && (
          <Opener name="Reset">
            <DropSetting name={name} cluster={cluster} setting={setting} done={again} />
          </Opener>
        )}
      </div>
    )
    columns.push({ name: 'Actions', cell: (setting) => (setting.is_read_only ? '' : change(setting)) })
  }
  const rows = value && [...value.data].sort((one, other) => Number(other.source === OWN) - Number(one.source === OWN))
  return (
    <Card title="Settings">
      {trouble && <Trouble text={trouble} />}
      {rows && <Table label="Settings" columns={columns} rows={rows} id={(setting) => setting.name} none="There are no settings." />}
    </Card>
  )
}
