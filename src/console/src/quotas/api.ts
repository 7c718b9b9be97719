export type EntityType = 'user' | 'client-id' | 'ip'

export type Entity = Partial<Record<EntityType, string | null>> // null selects the default

export interface Quota {
  entity: Entity
  values: Record<string, number>
}

export interface QuotaKey {
  name: string
  unit: string
  explanation: string
  for_ip: boolean
}

export interface QuotaList {
  total: number
  found: number
  quotas: Quota[]
  keys: QuotaKey[]
}
