import { X } from 'lucide-react'
import { useState } from 'react'

import { useCluster } from '../cluster/context'
import { IconButton } from '../ui/Button'
import { Command } from '../ui/Command'
import { Panel } from '../ui/Panel'

const TOPIC = 'greetings'

// The first steps in a cluster without records. They stay after the first record, because the user still needs the last command.
export function FirstRecord({ isEmpty }: { isEmpty: boolean }) {
  const { user, bootstrap } = useCluster()
  const [visible, setVisible] = useState<boolean>()
  if (isEmpty && visible === undefined) setVisible(true)
  if (!visible) return null
  return (
    <div className="first-record">
      <Panel title="Produce your first record" tools={<IconButton icon={X} label="Dismiss" onClick={() => setVisible(false)} />}>
        <div className="stack padded">
          <Command args={['topic', 'create', TOPIC]} />
          <Command args={['topic', 'produce', TOPIC, '--value', 'hello']} />
          <Command args={['topic', 'consume', TOPIC]} />
          <small>
            Kafka clients connect to {bootstrap}.{user !== null && ' To authenticate, pass your client properties to esctl with --command-config FILE.'}
          </small>
        </div>
      </Panel>
    </div>
  )
}
