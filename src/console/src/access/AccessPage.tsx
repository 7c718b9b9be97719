import { useCluster } from '../cluster/context'
import { query } from '../lib/http'
import { useListView } from '../lib/route'
import { PageHeader } from '../ui/Page'
import { PAGE_SIZE } from '../ui/Pager'
import { useRestricted } from '../ui/Restricted'
import { Badge, Notice, type Tone } from '../ui/Status'
import { Acls } from './Acls'
import type { UserList } from './api'
import { Denials } from './Denials'
import { Users } from './Users'

const MODES: Record<string, [Tone, string]> = { off: ['neutral', 'disabled'], observe: ['warn', 'observe only'], on: ['ok', 'enforced'] }

export function AccessPage() {
  const { rest, user, mayChange } = useCluster()
  const view = useListView()
  const users = useRestricted<UserList>(`/api/users?${query({ filter: view.filter, offset: view.offset, limit: PAGE_SIZE })}`)
  const [tone, mode] = MODES[users.value?.rights ?? ''] ?? []
  const editable = user !== null && mayChange
  return (
    <>
      <PageHeader title="Access" detail={tone && <Badge tone={tone}>ACLs: {mode}</Badge>} />
      {users.value?.rights === 'off' && (
        <Notice tone="warn">
          Any client that can connect may read and write every topic. To restrict clients, create users and ACLs, and set <code>kafka.authorization</code> to{' '}
          <code>on</code>.
        </Notice>
      )}
      <Users resource={users} view={view} editable={editable} />
      {rest && <Acls editable={editable} />}
      <Denials editable={editable} />
    </>
  )
}
