import { useCluster } from '../cluster/context'
import { named } from '../lib/shell'
import { Command } from '../ui/Command'
import { Panel } from '../ui/Panel'

const EXAMPLE_TOPIC = 'greetings'

// The first steps in a cluster without records. `topic` is an existing topic, if there is one.
export function FirstRecord({ topic }: { topic: string | undefined }) {
  const name = topic ?? EXAMPLE_TOPIC
  const { user, bootstrap } = useCluster()
  return (
    <Panel title="Produce your first record" tools={<small>Kafka clients connect to {bootstrap}</small>}>
      <div className="first-record stack padded">
        {topic === undefined && <Command args={['topic', 'create', name]} />}
        <Command args={['topic', 'produce', ...named(name, '--value', 'hello')]} />
        <Command args={['topic', 'consume', ...named(name)]} />
        {user !== null && (
          <small>
            To authenticate, add <code>--command-config FILE</code> with your Kafka client properties.
          </small>
        )}
      </div>
    </Panel>
  )
}
