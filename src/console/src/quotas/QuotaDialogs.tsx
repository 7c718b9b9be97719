import { useState } from 'react'

import { query, request } from '../lib/http'
import { Command } from '../ui/Command'
import { FormDialog } from '../ui/Dialog'
import { Checkbox, Field } from '../ui/Field'
import { LongName } from '../ui/LongName'
import { Disclosure } from '../ui/Panel'
import { Badge } from '../ui/Status'
import type { Entity, EntityType, Quota, QuotaKey, QuotaList } from './api'
import { DEFAULT_LABELS, displayLimit, entityKey, entityParts, isByteRate, keyLabel, limitText, parseLimit, quotaCommands, TYPE_LABELS } from './quota'

const ROWS_MAX = 200 // the API's largest page
const SCOPES = Object.entries({ user: 'A user', 'client-id': 'A client id', 'user client-id': 'A user with a client id', ip: 'An IP address' })

export function EntityName({ entity }: { entity: Entity }) {
  return entityParts(entity).map(([type, name], index) => (
    <span key={type}>
      {index > 0 && ' + '}
      {name === null ? (
        <Badge tone="info">{DEFAULT_LABELS[type]}</Badge>
      ) : (
        <>
          <span className="muted">{TYPE_LABELS[type]}</span>{' '}
          <strong>
            <LongName name={name || '""'} />
          </strong>
        </>
      )}
    </span>
  ))
}

function EntityFields({ entity, onChange }: { entity: Entity; onChange: (entity: Entity) => void }) {
  const parts = entityParts(entity)
  const setScope = (scope: string) => onChange(Object.fromEntries((scope.split(' ') as EntityType[]).map((type) => [type, type in entity ? entity[type] : ''])))
  return (
    <>
      <Field label="Applies to" value={parts.map(([type]) => type).join(' ')} onChange={setScope} options={SCOPES} />
      <div className="grid">
        {parts.map(([type, name]) => (
          <div key={type} className="field">
            <Field label={TYPE_LABELS[type]} value={name ?? '*'} onChange={(text) => onChange({ ...entity, [type]: text === '*' ? null : text })} />
            <Checkbox label={DEFAULT_LABELS[type]} checked={name === null} onChange={(checked) => onChange({ ...entity, [type]: checked ? null : '' })} />
          </div>
        ))}
      </div>
    </>
  )
}

// PUT replaces all limits of an entity, so creating a second quota would silently remove the first.
async function checkUnused(entity: Entity) {
  const filter = entity.user ?? entity['client-id'] ?? entity.ip ?? ''
  for (let offset = 0; ; offset += ROWS_MAX) {
    const { quotas, found } = await request<QuotaList>(`/api/quotas?${query({ filter, offset, limit: ROWS_MAX })}`)
    if (quotas.some((quota) => entityKey(quota.entity) === entityKey(entity))) throw new Error('This quota already exists. Change it in the list instead.')
    if (offset + ROWS_MAX >= found) return
  }
}

// Edits `quota`, or creates a quota if there is none.
export function EditQuota({ quota, keys, onChange }: { quota?: Quota; keys: QuotaKey[]; onChange: () => void }) {
  const [entity, setEntity] = useState(quota?.entity ?? { user: '' })
  const [texts, setTexts] = useState<Record<string, string>>({})
  const textOf = (key: QuotaKey) => texts[key.name] ?? limitText(key, quota?.values[key.name])
  const offered = keys.filter((key) => key.for_ip === 'ip' in entity)
  const filled = offered.filter((key) => textOf(key).trim() !== '')
  const values = Object.fromEntries(filled.map((key) => [key.name, parseLimit(key, textOf(key))]))
  const wrong = filled.find((key) => Number.isNaN(values[key.name]))
  const commands = quotaCommands({ entity, values }, quota?.values ?? {})
  const save = async () => {
    if (!quota) await checkUnused(entity)
    await request('/api/quotas', 'PUT', { entity, values })
    onChange()
  }
  return (
    <FormDialog
      title={quota ? 'Change the quota' : 'Create a quota'}
      ready={quota !== undefined || (filled.length > 0 && !Object.values(entity).includes(''))}
      invalid={wrong && `${keyLabel(wrong)}: enter ${isByteRate(wrong) ? 'a size per second, such as 5MB' : 'a number above 0'}, or leave the field empty.`}
      command={undefined}
      onSubmit={save}
    >
      {quota ? (
        <p>
          <EntityName entity={entity} />
        </p>
      ) : (
        <EntityFields entity={entity} onChange={setEntity} />
      )}
      <div className="grid">
        {offered.map((key) => (
          <Field
            key={key.name}
            label={`${keyLabel(key)} (${key.unit})`}
            value={textOf(key)}
            onChange={(text) => setTexts({ ...texts, [key.name]: text })}
            placeholder={isByteRate(key) ? 'Not set; for example 5MB' : 'Not set'}
            hint={`${key.explanation}${values[key.name] ? `: ${displayLimit(key, values[key.name])}` : ''}.`}
          />
        ))}
      </div>
      <div hidden={wrong !== undefined || commands.length === 0}>
        <Disclosure summary="Equivalent command">
          {commands.map((args) => (
            <Command key={args[1]} args={args} />
          ))}
        </Disclosure>
      </div>
    </FormDialog>
  )
}

export function DeleteQuota({ quota: { entity, values }, onChange }: { quota: Quota; onChange: () => void }) {
  const empty = { entity, values: {} }
  return (
    <FormDialog title="Delete the quota" command={quotaCommands(empty, values)[0]} onSubmit={() => request('/api/quotas', 'PUT', empty).then(onChange)}>
      <p>
        <EntityName entity={entity} />
      </p>
      <p>The next most specific quota then applies to these clients. If there is none, they are not throttled.</p>
    </FormDialog>
  )
}
