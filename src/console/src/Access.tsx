// Who may come in, and who may do what.
import { useState } from 'react'

import { ask, part, query, type ClusterState, type Refusal, type Rule, type User, type UserPage } from './api'
import { usePolled } from './live'
import { Card, Command, Field, Figure, Form, Opener, Pager, Table, Trouble, useTitle, type Column } from './parts'
import { useListPlace } from './route'
import { count, esctl, moment, named, sentence, several } from './text'

const LIMIT = 50
const EVERY_MS = 10_000

// --- users ---

function stateOf(user: User) {
  if (user.locked) return <span className="state bad">locked</span>
  if (user.mechanisms.length === 0) return <span className="state warn">no password</span>
  return <span className="state ok">active</span>
}

function ChangeUser({ user, state, done }: { user: User; state: ClusterState; done: () => void }) {
  const address = `/api/users/${part(user.name)}`
  const locks = !user.locked
  return (
    <div className="buttons">
      <Opener name={locks ? 'Lock' : 'Unlock'} danger={locks}>
        <Form
          title={locks ? `Lock user ${user.name}` : `Unlock user ${user.name}`}
          command={esctl(state.kafka, 'user', 'alter', ...named(user.name, locks ? '--lock' : '--unlock'))}
          act={async () => {
            await ask(address, 'PATCH', { locked: locks })
            done()
          }}
        >
          <p>{locks ? 'All connections of this user are closed immediately. The password and ACLs are kept.' : 'The user can authenticate again with the same password.'}</p>
        </Form>
      </Opener>
      <Opener name="Delete" danger>
        <Form
          title={`Delete user ${user.name}`}
          command={esctl(state.kafka, 'user', 'delete', ...named(user.name))}
          act={async () => {
            await ask(address, 'DELETE')
            done()
          }}
        >
          <p>All connections of this user are closed immediately. The ACLs are kept and apply to any new user with the same name.</p>
        </Form>
      </Opener>
    </div>
  )
}

const MODES: Record<string, string> = {
  off: 'Disabled',
  observe: 'Observe only',
  on: 'Enforced',
}

function Users({ state, user: own }: { state: ClusterState; user: string | null }) {
  const { filter, offset, find, go } = useListPlace()
  const { value: page, trouble, again } = usePolled<UserPage>(`/api/users?${query({ filter, offset, limit: LIMIT })}`, EVERY_MS)
  const columns: Column<User>[] = [
    { name: 'User', cell: (user) => (user.name === own ? `${user.name} (you)` : user.name) },
    { name: 'State', cell: stateOf },
    { name: 'Administrator', cell: (user) => (user.administrator ? 'yes' : 'no') },
    { name: 'User groups', cell: (user) => user.groups.join(', ') },
    { name: 'SASL mechanisms', cell: (user) => user.mechanisms.join(', ') },
  ]
  if (own !== null && state.may_change) columns.push({ name: 'Actions', cell: (user) => <ChangeUser user={user} state={state} done={again} /> })
  return (
    <>
      {page && (
        <dl className="figures">
          <Figure name="ACLs" value={page.rights === null ? 'unknown' : (MODES[page.rights] ?? page.rights)}>
            <code>kafka.authorization</code>
          </Figure>
        </dl>
      )}
      <Card title={page ? several(page.total, 'user') : 'Users'} aside={<Field label="Filter by name" value={filter} set={find} />}>
        {trouble && <Trouble text={trouble} />}
        {page && <Table label="Users" columns={columns} rows={page.users} id={(user) => user.name} none={filter ? `No user name contains "${filter}".` : 'There are no users yet.'} />}
        {page && <Pager offset={offset} limit={LIMIT} found={page.found} go={go} />}
        <p className="quiet">Use esctl to create a user or change a password. A generated password is shown only once.</p>
        <Command line={esctl(state.kafka, 'user', 'create', 'NAME', '--generate')} />
        <Command line={esctl(state.kafka, 'user', 'password', 'NAME', '--generate')} />
      </Card>
    </>
  )
}

// --- rules ---

// Rules that differ in their operation only are one line.
interface Line extends Omit<Rule, 'operation'> {
  operations: string[]
}

const OPTIONS: Record<string, string> = { TOPIC: '--topic', GROUP: '--group', TRANSACTIONAL_ID: '--transactional-id' }
const KINDS: Record<string, string> = { TOPIC: 'topic', GROUP: 'consumer group', TRANSACTIONAL_ID: 'transactional id', CLUSTER: 'cluster', DELEGATION_TOKEN: 'delegation token', USER: 'user' }

function keyOf({ principal, resource_type, resource_name, pattern_type, host, permission }: Omit<Rule, 'operation'>): string {
  return JSON.stringify([principal, resource_type, resource_name, pattern_type, host, permission])
}

function linesOf(rules: Rule[], byUser: boolean): Line[] {
  const lines = new Map<string, Line>()
  for (const { operation, ...rule } of rules) {
    const line: Line = lines.get(keyOf(rule)) ?? { ...rule, operations: [] }
    line.operations.push(operation)
    lines.set(keyOf(rule), line)
  }
  const place = (line: Line) => (byUser ? [line.principal, line.resource_name] : [line.resource_name, line.principal]).join('\n')
  return [...lines.values()].sort((one, other) => (place(one) < place(other) ? -1 : 1))
}

// As in esctl, a name without a type is a user. The prefix stays if the rest would read as another principal.
const userOf = (rule: { principal: string }) => rule.principal.replace(/^User:(?!User:|Group:)/, '')
const principalOf = (name: string) => (/^(User|Group):/.test(name) ? name : `User:${name}`)
const wordOf = (operation: string) => operation.toLowerCase().replaceAll('_', '-')

interface Named {
  resource_type: string
  resource_name: string
  pattern_type: string
}
const nameOf = (line: Named) => (line.pattern_type === 'PREFIXED' ? `${line.resource_name}*` : line.resource_name)

function resourceOf(line: Named): string {
  const kind = KINDS[line.resource_type] ?? line.resource_type
  return line.resource_type === 'CLUSTER' ? kind : `${kind} ${nameOf(line)}`
}

// The result is empty if esctl has no option for the ACL's resource type or principal type.
export function removeCommand(line: Line, kafka: string): string {
  const option = OPTIONS[line.resource_type]
  if (!/^(User|Group):/.test(line.principal) || (!option && line.resource_type !== 'CLUSTER')) return ''
  const place = option ? [option, nameOf(line)] : ['--cluster']
  const from = line.host === '*' ? [] : ['--host', line.host]
  return esctl(kafka, 'acl', 'remove', userOf(line), line.operations.map(wordOf).join(','), ...place, ...from)
}

function RemoveRule({ line, state, done }: { line: Line; state: ClusterState; done: () => void }) {
  const { resource_type, resource_name, pattern_type, principal, host, permission } = line
  const command = removeCommand(line, state.kafka)
  return (
    <Form
      title={`Remove ACLs of ${userOf(line)}`}
      command={command}
      act={async () => {
        for (const operation of line.operations) {
          const rule = query({ resource_type, resource_name, pattern_type, principal, host, operation, permission })
          await ask(`/v3/clusters/${part(state.cluster_id)}/acls?${rule}`, 'DELETE')
        }
        done()
      }}
    >
      <p>
        {line.operations.map(wordOf).join(', ')}: {resourceOf(line)}
      </p>
      {command && <p className="quiet">The command below removes both the Allow and the Deny ACLs that match.</p>}
    </Form>
  )
}

// What each word of esctl means for a topic and for a group.
interface Wish {
  topic: string[]
  group: string[]
}
const WISHES: Record<string, Wish> = {
  consume: { topic: ['READ'], group: ['READ'] },
  produce: { topic: ['WRITE', 'CREATE'], group: [] },
  describe: { topic: ['DESCRIBE'], group: [] },
  all: { topic: ['ALL'], group: [] },
}

function AllowWish({ state, done }: { state: ClusterState; done: () => void }) {
  const [user, setUser] = useState('')
  const [wish, setWish] = useState('consume')
  const [topic, setTopic] = useState('')
  const [group, setGroup] = useState('')
  const operations: Wish = WISHES[wish] ?? { topic: [], group: [] }
  const needsGroup = operations.group.length > 0
  const rules = (resource_type: string, name: string, each: string[]): Rule[] => {
    const isPrefix = name.length > 1 && name.endsWith('*')
    const resource = { resource_type, resource_name: isPrefix ? name.slice(0, -1) : name, pattern_type: isPrefix ? 'PREFIXED' : 'LITERAL' }
    return each.map((operation) => ({ ...resource, principal: principalOf(user), host: '*', operation, permission: 'ALLOW' }))
  }
  return (
    <Form
      title="Add ACL"
      ready={user !== '' && topic !== '' && (!needsGroup || group !== '')}
      command={esctl(state.kafka, 'acl', 'allow', user || 'USER', wish, '--topic', topic || 'TOPIC', ...(needsGroup ? ['--group', group || 'GROUP'] : []))}
      act={async () => {
        const data = [...rules('TOPIC', topic, operations.topic), ...rules('GROUP', group, operations.group)]
        await ask(`/v3/clusters/${part(state.cluster_id)}/acls:batch`, 'POST', { data })
        done()
      }}
    >
      <Field label="User" value={user} set={setUser} hint="* means all users, and Group:NAME the members of a user group." />
      <Field label="Operation" value={wish} set={setWish} choices={Object.keys(WISHES).map((each) => [each, each])} />
      <Field label="Topic" value={topic} set={setTopic} hint="A name, or a prefix such as team-*" />
      {needsGroup && <Field label="Consumer group" value={group} set={setGroup} hint="A name, or a prefix such as team-*" />}
    </Form>
  )
}

function Rules({ state, user }: { state: ClusterState; user: string | null }) {
  const [order, setOrder] = useState('user')
  const { value, trouble, again } = usePolled<{ data: Rule[] }>(`/v3/clusters/${part(state.cluster_id)}/acls`, EVERY_MS)
  const who: Column<Line> = { name: 'Principal', cell: (line) => (userOf(line) === '*' ? 'all users' : userOf(line)) }
  const what: Column<Line> = { name: 'Resource', cell: resourceOf }
  const columns: Column<Line>[] = [
    ...(order === 'user' ? [who, what] : [what, who]),
    { name: 'Permission', cell: (line) => (line.permission === 'DENY' ? <span className="state bad">Deny</span> : 'Allow') },
    { name: 'Operations', cell: (line) => line.operations.map(wordOf).join(', ') },
    { name: 'Host', cell: (line) => (line.host === '*' ? 'any' : line.host) },
  ]
  if (user !== null && state.may_change) {
    const remove = (line: Line) => (
      <Opener name="Remove" danger>
        <RemoveRule line={line} state={state} done={again} />
      </Opener>
    )
    columns.push({ name: 'Actions', cell: remove })
  }
  const choices: [string, string][] = [
    ['user', 'Principal'],
    ['resource', 'Resource'],
  ]
  return (
    <Card title="ACLs" aside={<Field label="Sort by" value={order} set={setOrder} choices={choices} />}>
      {trouble && (value ? <Trouble text={trouble} /> : <p className="quiet">{sentence(trouble)}</p>)}
      {value && <Table label="ACLs" columns={columns} rows={linesOf(value.data, order === 'user')} id={keyOf} none="There are no ACLs yet." />}
      {value && user !== null && state.may_change && (
        <div className="buttons">
          <Opener name="Add ACL">
            <AllowWish state={state} done={again} />
          </Opener>
        </div>
      )}
    </Card>
  )
}

// --- who was refused ---

function AllowRefused({ lacked, state, done }: { lacked: Refusal; state: ClusterState; done: () => void }) {
  const { resource_type, resource_name, principal, operation } = lacked
  const option = OPTIONS[resource_type]
  const place = option ? [option, resource_name] : ['--cluster']
  return (
    <Form
      title={`Allow this operation for ${userOf(lacked)}`}
      command={esctl(state.kafka, 'acl', 'allow', userOf(lacked), wordOf(operation), ...place)}
      act={async () => {
        const rule: Rule = { resource_type, resource_name, pattern_type: 'LITERAL', principal, host: '*', operation, permission: 'ALLOW' }
        await ask(`/v3/clusters/${part(state.cluster_id)}/acls`, 'POST', rule)
        done()
      }}
    >
      <p>A matching Deny ACL still takes precedence.</p>
    </Form>
  )
}

function Refusals({ state, user }: { state: ClusterState; user: string | null }) {
  const { value, trouble, again } = usePolled<{ refusals: Refusal[]; dropped: number }>('/api/refusals', EVERY_MS)
  const columns: Column<Refusal>[] = [
    { name: 'Principal', cell: userOf },
    { name: 'Operation', cell: (lacked) => `${wordOf(lacked.operation)}${lacked.list_only ? ' (listing only)' : ''}` },
    { name: 'Resource', cell: (lacked) => resourceOf({ ...lacked, pattern_type: 'LITERAL' }) },
    { name: 'Host', cell: (lacked) => lacked.host },
    { name: 'Count', cell: (lacked) => count(lacked.times), right: true },
    { name: 'Last seen', cell: (lacked) => `${moment(lacked.last_ms)}${lacked.refused ? '' : ' (not enforced)'}` },
  ]
  if (user !== null && state.may_change) {
    const allow = (lacked: Refusal) => (
      <Opener name="Allow">
        <AllowRefused lacked={lacked} state={state} done={again} />
      </Opener>
    )
    columns.push({ name: 'Actions', cell: allow })
  }
  const id = ({ principal, host, operation, resource_type, resource_name, refused }: Refusal) =>
    JSON.stringify([principal, host, operation, resource_type, resource_name, refused])
  return (
    <Card title="Denied requests">
      {trouble && <Trouble text={trouble} />}
      {value && value.dropped > 0 && <p>This list is incomplete: {count(value.dropped)} entries were dropped. See the server logs.</p>}
      {value && <Table label="Denied requests" columns={columns} rows={value.refusals} id={id} none="No request has been denied since the nodes started." />}
    </Card>
  )
}

export function Access({ state, user }: { state: ClusterState | undefined; user: string | null }) {
  useTitle('Access')
  if (!state) return <p className="quiet">Loading...</p>
  return (
    <>
      <h1>Access</h1>
      <Users state={state} user={user} />
      <Rules state={state} user={user} />
      <Refusals state={state} user={user} />
    </>
  )
}
