export interface User {
  name: string
  administrator: boolean
  locked: boolean
  mechanisms: string[] // empty if the user has no password
  groups: string[]
}

export interface UserList {
  total: number
  found: number
  users: User[]
  rights: string | null // the authorization mode (off, observe or on), or null if the user may not read it
}

export interface Denial {
  principal: string
  host: string
  operation: string
  resource_type: string
  resource_name: string
  refused: boolean // false if ACLs are only observed
  list_only?: boolean // the request would succeed, but its response would omit the resource
  times: number
  last_ms: number
}

// An ACL in the format of REST v3.
export interface Acl {
  resource_type: string
  resource_name: string
  pattern_type: string
  principal: string
  host: string
  operation: string
  permission: string
}
