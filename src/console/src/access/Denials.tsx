import { useCluster } from '../cluster/context'
import { count, time } from '../lib/format'
import { request } from '../lib/http'
import { DialogButton, FormDialog } from '../ui/Dialog'
import { Panel } from '../ui/Panel'
import { Restricted, useRestricted } from '../ui/Restricted'
import { Notice } from '../ui/Status'
import { Table, type Column } from '../ui/Table'
import { aclCommand, operationName, principalName, resourceName } from './acl'
import type { Acl, Denial } from './api'

function AllowButton({ denial, onChange }: { denial: Denial; onChange: () => void }) {
  const { rest } = useCluster()
  const { resource_type, resource_name, principal, operation } = denial
  const acl: Acl = { resource_type, resource_name, pattern_type: 'LITERAL', principal, host: '*', operation, permission: 'ALLOW' }
  return (
    <DialogButton label="Allow">
      <FormDialog
        title={`Allow this operation for ${principalName(denial)}`}
        command={aclCommand('allow', { ...acl, operations: [operation] })}
        onSubmit={() => request(`${rest}/acls`, 'POST', acl).then(onChange)}
      >
        <p>
          The new ACL allows {operationName(operation)} on {resourceName(denial)} from any host. A matching Deny ACL still takes precedence.
        </p>
      </FormDialog>
    </DialogButton>
  )
}

function keyOf({ principal, host, operation, resource_type, resource_name, refused }: Denial): string {
  return JSON.stringify([principal, host, operation, resource_type, resource_name, refused])
}

export function Denials({ editable }: { editable: boolean }) {
  const denials = useRestricted<{ refusals: Denial[]; dropped: number }>('/api/refusals')
  const columns: Column<Denial>[] = [
    { title: 'Principal', cell: principalName },
    { title: 'Resource', kind: 'long', cell: resourceName },
    { title: 'Operation', cell: (row) => `${operationName(row.operation)}${row.list_only ? ' (listing only)' : ''}` },
    { title: 'Host', cell: (row) => row.host },
    { title: 'Count', kind: 'numeric', cell: (row) => count(row.times) },
    { title: 'Last seen', cell: (row) => `${time(row.last_ms)}${row.refused ? '' : ' (not enforced)'}` },
  ]
  if (editable) columns.push({ title: 'Actions', kind: 'actions', cell: (row) => <AllowButton denial={row} onChange={denials.reload} /> })
  return (
    <Panel title="Denied requests">
      <Restricted resource={denials} what="denied requests">
        {({ refusals, dropped }) => (
          <>
            {dropped > 0 && <Notice tone="warn">This list is incomplete: {count(dropped)} entries were dropped. See the server logs.</Notice>}
            <Table label="Denied requests" columns={columns} rows={refusals} rowKey={keyOf} empty="No request has been denied since the nodes started." />
          </>
        )}
      </Restricted>
    </Panel>
  )
}
