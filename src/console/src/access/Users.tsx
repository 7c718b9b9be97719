import { useCluster } from '../cluster/context'
import { MISSING } from '../lib/format'
import type { Polled } from '../lib/hooks'
import { request, segment } from '../lib/http'
import type { ListView } from '../lib/route'
import { named } from '../lib/shell'
import { Command, CommandMenu } from '../ui/Command'
import { DialogButton, FormDialog } from '../ui/Dialog'
import { SearchBox } from '../ui/Field'
import { Panel } from '../ui/Panel'
import { Restricted } from '../ui/Restricted'
import { Badge } from '../ui/Status'
import { Table, type Column } from '../ui/Table'
import type { User, UserList } from './api'

const DISCONNECTS = 'All connections of this user are closed immediately.'

function stateOf(user: User) {
  if (user.locked) return <Badge tone="bad">Locked</Badge>
  return user.mechanisms.length === 0 ? <Badge tone="warn">No password</Badge> : <Badge tone="ok">Active</Badge>
}

function Actions({ user: { name, locked }, onChange }: { user: User; onChange: () => void }) {
  const path = `/api/users/${segment(name)}`
  const verb = locked ? 'Unlock' : 'Lock'
  return (
    <>
      <DialogButton label={verb} danger={!locked}>
        <FormDialog
          title={`${verb} user ${name}`}
          command={['user', 'alter', ...named(name, locked ? '--unlock' : '--lock')]}
          onSubmit={() => request(path, 'PATCH', { locked: !locked }).then(onChange)}
        >
          <p>{locked ? 'The user can authenticate again with the same password.' : `${DISCONNECTS} The password and ACLs are kept.`}</p>
        </FormDialog>
      </DialogButton>
      <DialogButton label="Delete" danger>
        <FormDialog title={`Delete user ${name}`} command={['user', 'delete', ...named(name)]} onSubmit={() => request(path, 'DELETE').then(onChange)}>
          <p>{DISCONNECTS} The ACLs are kept and apply to any new user with the same name.</p>
        </FormDialog>
      </DialogButton>
    </>
  )
}

export function Users({ resource, view, editable }: { resource: Polled<UserList>; view: ListView; editable: boolean }) {
  const { user: self } = useCluster()
  const columns: Column<User>[] = [
    { title: 'User', cell: ({ name }) => (name === self ? `${name} (you)` : name) },
    { title: 'State', cell: stateOf },
    { title: 'Administrator', cell: (user) => (user.administrator ? 'Yes' : 'No') },
    { title: 'SASL mechanisms', kind: 'long', cell: (user) => user.mechanisms.join(', ') || MISSING },
    { title: 'User groups', cell: (user) => user.groups.join(', ') || MISSING },
  ]
  if (editable) columns.push({ title: 'Actions', kind: 'actions', cell: (user) => <Actions user={user} onChange={resource.reload} /> })
  const tools = (
    <>
      <SearchBox label="Filter by name" value={view.filter} onChange={view.setFilter} />
      <CommandMenu label="Create a user">
        <p>Use esctl to create a user or change a password. A generated password is shown only once.</p>
        <Command args={['user', 'create', 'NAME', '--generate']} />
        <Command args={['user', 'password', 'NAME', '--generate']} />
      </CommandMenu>
    </>
  )
  const empty = view.filter ? `No user name contains "${view.filter}".` : 'There are no users yet.'
  return (
    <Panel title="Users" tools={tools}>
      <Restricted resource={resource} what="users">
        {({ users, found }) => <Table label="Users" columns={columns} rows={users} rowKey={({ name }) => name} empty={empty} server={{ view, total: found }} />}
      </Restricted>
    </Panel>
  )
}
