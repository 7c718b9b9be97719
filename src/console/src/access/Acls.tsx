import { Plus } from 'lucide-react'
import { useState } from 'react'

import { useCluster } from '../cluster/context'
import { sentence } from '../lib/format'
import { query, request } from '../lib/http'
import { DialogButton, FormDialog } from '../ui/Dialog'
import { Field } from '../ui/Field'
import { Panel } from '../ui/Panel'
import { useRestricted } from '../ui/Restricted'
import { Empty, Loaded } from '../ui/States'
import { Badge } from '../ui/Status'
import { Table, type Column } from '../ui/Table'
import { aclArguments, aclCommand, aclKey, aclRows, operationName, parsePrincipal, principalName, resourceName, type AclRow } from './acl'
import type { Acl } from './api'

// The topic operations behind esctl's shorthands. `consume` also needs READ on a consumer group.
const PRESETS: Record<string, string[]> = { consume: ['READ'], produce: ['WRITE', 'CREATE'], describe: ['DESCRIBE'], all: ['ALL'] }
const PATTERN_HINT = 'A name, or a prefix such as team-*'

function AddAcl({ onChange }: { onChange: () => void }) {
  const { rest } = useCluster()
  const [user, setUser] = useState('')
  const [preset, setPreset] = useState('consume')
  const [topic, setTopic] = useState('')
  const [group, setGroup] = useState('')
  const needsGroup = preset === 'consume'
  const allow = (resource_type: string, name: string, operation: string): Acl => {
    const isPrefix = name.length > 1 && name.endsWith('*')
    const resource = { resource_type, resource_name: isPrefix ? name.slice(0, -1) : name, pattern_type: isPrefix ? 'PREFIXED' : 'LITERAL' }
    return { ...resource, principal: parsePrincipal(user), host: '*', operation, permission: 'ALLOW' }
  }
  const data = (PRESETS[preset] ?? []).map((operation) => allow('TOPIC', topic, operation))
  if (needsGroup) data.push(allow('GROUP', group, 'READ'))
  return (
    <FormDialog
      title="Add ACL"
      ready={user !== '' && topic !== '' && (!needsGroup || group !== '')}
      command={aclArguments('allow', user || 'USER', preset, ['--topic', topic || 'TOPIC', ...(needsGroup ? ['--group', group || 'GROUP'] : [])])}
      onSubmit={() => request(`${rest}/acls:batch`, 'POST', { data }).then(onChange)}
    >
      <Field label="User" value={user} onChange={setUser} hint="* means all users, and Group:NAME the members of a user group." />
      <Field label="Operation" value={preset} onChange={setPreset} options={Object.keys(PRESETS)} />
      <Field label="Topic" value={topic} onChange={setTopic} hint={PATTERN_HINT} />
      {needsGroup && <Field label="Consumer group" value={group} onChange={setGroup} hint={PATTERN_HINT} />}
    </FormDialog>
  )
}

function RemoveButton({ row, onChange }: { row: AclRow; onChange: () => void }) {
  const { rest } = useCluster()
  const { resource_type, resource_name, pattern_type, principal, host, permission, operations } = row
  const command = aclCommand('remove', row)
  const remove = async () => {
    for (const operation of operations) {
      await request(`${rest}/acls?${query({ resource_type, resource_name, pattern_type, principal, host, operation, permission })}`, 'DELETE')
    }
    onChange()
  }
  return (
    <DialogButton label="Remove" danger>
      <FormDialog title={`Remove ACLs of ${principalName(row)}`} command={command} onSubmit={remove}>
        <p>
          {operations.map(operationName).join(', ')}: {resourceName(row)}
        </p>
        {command && <p className="muted">The esctl command removes both the Allow and the Deny ACLs that match.</p>}
      </FormDialog>
    </DialogButton>
  )
}

export function Acls({ editable }: { editable: boolean }) {
  const acls = useRestricted<{ data: Acl[] }>(`${useCluster().rest}/acls`)
  const columns: Column<AclRow>[] = [
    { title: 'Principal', sort: principalName, cell: (row) => (principalName(row) === '*' ? 'All users' : principalName(row)) },
    { title: 'Resource', kind: 'long', sort: (row) => row.resource_name, cell: resourceName },
    { title: 'Permission', cell: (row) => (row.permission === 'DENY' ? <Badge tone="bad">Deny</Badge> : <Badge tone="ok">Allow</Badge>) },
    { title: 'Operations', cell: (row) => row.operations.map(operationName).join(', ') },
    { title: 'Host', cell: (row) => (row.host === '*' ? 'Any' : row.host) },
  ]
  if (editable) columns.push({ title: 'Actions', kind: 'actions', cell: (row) => <RemoveButton row={row} onChange={acls.reload} /> })
  const add = editable && acls.value && (
    <DialogButton label="Add ACL" icon={Plus}>
      <AddAcl onChange={acls.reload} />
    </DialogButton>
  )
  // The request fails while ACLs are disabled, which is a normal state.
  return (
    <Panel title="ACLs" tools={add}>
      {acls.error && !acls.value ? (
        <Empty title={sentence(acls.error)} />
      ) : (
        <Loaded resource={acls}>{({ data }) => <Table label="ACLs" columns={columns} rows={aclRows(data)} rowKey={aclKey} empty="There are no ACLs yet." />}</Loaded>
      )}
    </Panel>
  )
}
