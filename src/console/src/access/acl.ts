// Converts ACLs to table rows, display names and esctl arguments.
import type { Acl } from './api'

// ACLs that differ only in their operation share a row.
export interface AclRow extends Omit<Acl, 'operation'> {
  operations: string[]
}

type Resource = Pick<Acl, 'resource_type' | 'resource_name'> & { pattern_type?: string }

const OPTIONS: Record<string, string> = { TOPIC: '--topic', GROUP: '--group', TRANSACTIONAL_ID: '--transactional-id' }

export function aclKey({ principal, resource_type, resource_name, pattern_type, host, permission }: Omit<Acl, 'operation'>): string {
  return JSON.stringify([principal, resource_name, resource_type, pattern_type, host, permission])
}

export function aclRows(acls: Acl[]): AclRow[] {
  const rows = new Map<string, AclRow>()
  for (const { operation, ...acl } of acls) {
    const row = rows.get(aclKey(acl)) ?? { ...acl, operations: [] }
    row.operations.push(operation)
    rows.set(aclKey(acl), row)
  }
  return [...rows].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, row]) => row)
}

// As in esctl, a name without a type is a user. The prefix stays if the rest would read as another principal.
export const principalName = ({ principal }: { principal: string }) => principal.replace(/^User:(?!User:|Group:)/, '')
export const parsePrincipal = (name: string) => (/^(User|Group):/.test(name) ? name : `User:${name}`)
export const operationName = (operation: string) => operation.toLowerCase().replaceAll('_', '-')

const pattern = (resource: Resource) => resource.resource_name + (resource.pattern_type === 'PREFIXED' ? '*' : '')

export function resourceName(resource: Resource): string {
  const type = resource.resource_type.toLowerCase().replace('_', ' ').replace('group', 'consumer group')
  return type === 'cluster' ? type : `${type} ${pattern(resource)}`
}

// A user name with a leading hyphen gets its prefix, so that esctl does not parse it as an option.
export function aclArguments(verb: string, principal: string, operations: string, options: string[]): string[] {
  return ['acl', verb, principal.startsWith('-') ? `User:${principal}` : principal, operations, ...options]
}

// Returns undefined if esctl has no option for the ACL's resource type or principal type.
export function aclCommand(verb: 'allow' | 'remove', row: AclRow): string[] | undefined {
  const option = OPTIONS[row.resource_type]
  if (!/^(User|Group):/.test(row.principal) || (!option && row.resource_type !== 'CLUSTER')) return undefined
  if (row.pattern_type === 'LITERAL' && /.\*$/.test(row.resource_name)) return undefined // esctl would read the name as a prefix
  const resource = option ? [option, pattern(row)] : ['--cluster']
  const host = row.host === '*' ? [] : ['--host', row.host]
  return aclArguments(verb, principalName(row), row.operations.map(operationName).join(','), [...resource, ...host])
}
