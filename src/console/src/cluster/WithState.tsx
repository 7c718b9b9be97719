import { Lock } from 'lucide-react'
import type { ReactNode } from 'react'

import { link } from '../lib/route'
import { Panel } from '../ui/Panel'
import { Empty, Loading } from '../ui/States'
import type { ClusterState } from './api'
import { useConnection } from './context'

// Renders its children once the cluster state has arrived, if the user may see it.
export function WithState({ children }: { children: (state: ClusterState) => ReactNode }) {
  const { state } = useConnection()
  if (!state) return <Loading />
  if (!state.hidden) return children(state)
  return (
    <Panel>
      <Empty icon={Lock} title={state.sentence}>
        <p>
          You can still view your <a href={link('topics')}>topics</a> and <a href={link('groups')}>consumer groups</a>.
        </p>
      </Empty>
    </Panel>
  )
}
