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
  if (user.locked) return <span className="state bad">locked out</span>
  if (user.mechanisms.length === 0) return <span className="state warn">has no password</span>
  return <span className="state ok">may log in</span>
}

function ChangeUser({ user, state, done }: { user: User; state: ClusterState; done: () => void }) {
  const address = `/api/users/${part(user.name)}`
  const locks = !user.locked
  return (
    <div className="buttons">
      <Opener name={locks ? 'Lock' : 'Unlock'} danger={locks}>
        <Form
          title={locks ? `Lock ${user.name} out` : `Let ${user.name} in again`}
          command={esctl(state.kafka, 'user', 'alter', ...named(user.name, locks ? '--lock' : '--unlock'))}
          act={async () => {
            await ask(address, 'PATCH', { locked: locks })
            done()
          }}
        >
          <p>{locks ? 'All connections of the user end at once. Its password and its rights stay.' : 'The password is the one that it was.'}</p>
        </Form>
      </Opener>
      <Opener name="Delete" danger>
        <Form
          title={`Delete ${user.name}`}
          command={esctl(state.kafka, 'user', 'delete', ...named(user.name))}
          act={async () => {
            await ask(address, 'DELETE')
            done()
          }}
        >
          <p>All connections of the user end at once. Its rules stay, and count for who gets the name next.</p>
        </Form>
      </Opener>
    </div>
  )
}

const MODES: Record<string, string> = {
  off: 'Everybody may do everything',
  observe: 'Rules are only observed',
  on: 'Rules hold',
}

function Users({ state, user: own }: { state: ClusterState; user: string | null }) {
  const { filter, offset, find, go } = useListPlace()
  const { value: page, trouble, again } = usePolled<UserPage>(`/api/users?${query({ filter, offset, limit: LIMIT })}`, EVERY_MS)
  const columns: Column<User>[] = [
    { name: 'User', cell: (user) => (user.name === own ? `${user.name} (you)` : user.name) },
    { name: 'State', cell: stateOf },
    { name: 'Administers', cell: (user) => (user.administrator ? 'yes' : 'no') },
    { name: 'User groups', cell: (user) => user.groups.join(', ') },
    { name: 'Logs in by', cell: (user) => user.mechanisms.join(', ') },
  ]
  if (own !== null && state.may_change) columns.push({ name: 'Actions', cell: (user) => <ChangeUser user={user} state={state} done={again} /> })
  return (
    <>
      {page && (
        <dl className="figures">
          <Figure name="Rights" value={page.rights === null ? 'not known' : (MODES[page.rights] ?? page.rights)}>
            <code>kafka.rights</code>
          </Figure>
        </dl>
      )}
      <Card title={page ? several(page.total, 'user') : 'Users'} aside={<Field label="Filter by name" value={filter} set={find} />}>
        {trouble && <Trouble text={trouble} />}
        {page && <Table label="Users" columns={columns} rows={page.users} id={(user) => user.name} none={filter ? `No user has "${filter}" in its name.` : 'There are no users yet.'} />}
        {page && <Pager offset={offset} limit={LIMIT} found={page.found} go={go} />}
        <p className="quiet">Passwords are made in a shell, and shown once:</p>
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
const KINDS: Record<string, string> = { TOPIC: 'topic', GROUP: 'group', TRANSACTIONAL_ID: 'transactional id', CLUSTER: 'the cluster', DELEGATION_TOKEN: 'delegation token', USER: 'user' }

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
      title={`Take it back from ${userOf(line)}`}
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
      {command && <p className="quiet">The command also takes back a rule that says the opposite, if there is one.</p>}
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
      title="Allow something"
      ready={user !== '' && topic !== '' && (!needsGroup || group !== '')}
      command={esctl(state.kafka, 'acl', 'allow', user || 'USER', wish, '--topic', topic || 'TOPIC', ...(needsGroup ? ['--group', group || 'GROUP'] : []))}
      act={async () => {
        const data = [...rules('TOPIC', topic, operations.topic), ...rules('GROUP', group, operations.group)]
        await ask(`/v3/clusters/${part(state.cluster_id)}/acls:batch`, 'POST', { data })
        done()
      }}
    >
      <Field label="User" value={user} set={setUser} hint="* means all users, and Group:NAME the members of a user group." />
      <Field label="May" value={wish} set={setWish} choices={Object.keys(WISHES).map((each) => [each, each])} />
      <Field label="Topic" value={topic} set={setTopic} hint="team-* is every topic that begins so." />
      {needsGroup && <Field label="Consumer group" value={group} set={setGroup} hint="Likewise." />}
    </Form>
  )
}

function Rules({ state, user }: { state: ClusterState; user: string | null }) {
  const [order, setOrder] = useState('user')
  const { value, trouble, again } = usePolled<{ data: Rule[] }>(`/v3/clusters/${part(state.cluster_id)}/acls`, EVERY_MS)
  const who: Column<Line> = { name: 'User', cell: (line) => (userOf(line) === '*' ? 'everybody' : userOf(line)) }
  const what: Column<Line> = { name: 'On', cell: resourceOf }
  const columns: Column<Line>[] = [
    ...(order === 'user' ? [who, what] : [what, who]),
    { name: 'Rule', cell: (line) => (line.permission === 'DENY' ? <span className="state bad">may not</span> : 'may') },
    { name: 'Operations', cell: (line) => line.operations.map(wordOf).join(', ') },
    { name: 'From', cell: (line) => (line.host === '*' ? 'anywhere' : line.host) },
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
    ['user', 'by user'],
    ['resource', 'by topic or group'],
  ]
  return (
    <Card title="Rules" aside={<Field label="Order" value={order} set={setOrder} choices={choices} />}>
      {trouble && (value ? <Trouble text={trouble} /> : <p className="quiet">{sentence(trouble)}</p>)}
      {value && <Table label="Rules" columns={columns} rows={linesOf(value.data, order === 'user')} id={keyOf} none="There are no rules yet." />}
      {value && user !== null && state.may_change && (
        <div className="buttons">
          <Opener name="Allow something">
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
      title={`Allow it to ${userOf(lacked)}`}
      command={esctl(state.kafka, 'acl', 'allow', userOf(lacked), wordOf(operation), ...place)}
      act={async () => {
        const rule: Rule = { resource_type, resource_name, pattern_type: 'LITERAL', principal, host: '*', operation, permission: 'ALLOW' }
        await ask(`/v3/clusters/${part(state.cluster_id)}/acls`, 'POST', rule)
        done()
      }}
    >
      <p>A rule that denies it still wins.</p>
    </Form>
  )
}

function Refusals({ state, user }: { state: ClusterState; user: string | null }) {
  const { value, trouble, again } = usePolled<{ refusals: Refusal[]; dropped: number }>('/api/refusals', EVERY_MS)
  const columns: Column<Refusal>[] = [
    { name: 'User', cell: userOf },
    { name: 'Lacked', cell: (lacked) => `${wordOf(lacked.operation)}${lacked.list_only ? ' (only to list it)' : ''}` },
    { name: 'On', cell: (lacked) => resourceOf({ ...lacked, pattern_type: 'LITERAL' }) },
    { name: 'From', cell: (lacked) => lacked.host },
    { name: 'Times', cell: (lacked) => count(lacked.times), right: true },
    { name: 'Last', cell: (lacked) => `${moment(lacked.last_ms)}${lacked.refused ? '' : ', only observed'}` },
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
    <Card title="Who was refused">
      {trouble && <Trouble text={trouble} />}
      {value && value.dropped > 0 && <p>This list is incomplete: {count(value.dropped)} entries did not fit. See the server logs.</p>}
      {value && <Table label="Refusals" columns={columns} rows={value.refusals} id={id} none="Nobody has lacked a right since the nodes started." />}
    </Card>
  )
}

export function Access({ state, user }: { state: ClusterState | undefined; user: string | null }) {
  useTitle('Access')
  if (!state) return <p className="quiet">Asking the cluster.</p>
  return (
    <>
      <h1>Access</h1>
      <Users state={state} user={user} />
      <Rules state={state} user={user} />
      <Refusals state={state} user={user} />
    </>
  )
}
