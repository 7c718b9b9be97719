// What can be done with a topic, each with its line for a shell.
import { useEffect, useState } from 'react'

import { ask, part, type Cluster, type Emptying } from './api'
import { Field, Form, Opener } from './parts'
import { go } from './route'
import { esctl, named, several } from './text'
import { placeOf, wordOfPlace } from './typed'

interface Options {
  name: string
  partitions: number
  cluster: Cluster
  done: () => void
}

function AddPartitions({ name, partitions, cluster, done }: Options) {
  const [wanted, setWanted] = useState(String(partitions + 1))
  return (
    <Form
      title={`Add partitions to ${name}`}
      ready={Number(wanted) > partitions}
      command={esctl(cluster.kafka, 'topic', 'alter', ...named(name, '--partitions', wanted))}
      act={async () => {
        await ask(`/v3/clusters/${part(cluster.cluster_id)}/topics/${part(name)}`, 'PATCH', { partitions_count: Number(wanted) })
        done()
      }}
    >
      <p>More partitions allow more parallel consumers. Existing keys may map to different partitions, and the count cannot be reduced later.</p>
      <Field label="Partitions" value={wanted} set={setWanted} type="number" />
    </Form>
  )
}

function CopyTopic({ name, partitions, cluster }: Options) {
  const [copy, setCopy] = useState('')
  const [wanted, setWanted] = useState(String(partitions))
  const other = wanted === String(partitions) ? [] : ['--partitions', wanted]
  return (
    <Form
      title={`Clone topic ${name}`}
      ready={copy !== '' && Number(wanted) > 0}
      command={esctl(cluster.kafka, 'topic', 'create', ...named(copy || 'NAME', '--like', name, ...other))}
      act={async () => {
        await ask(`/api/topics/${part(name)}/copy`, 'POST', { name: copy, partitions: Number(wanted) })
        go('topics', copy)
      }}
    >
      <p>The new topic has the same settings. Records are not copied.</p>
      <Field label="Name" value={copy} set={setCopy} />
      <Field label="Partitions" value={wanted} set={setWanted} type="number" />
    </Form>
  )
}

// How many events would go; nothing while that is not known.
function useEmptying(name: string, before: string | undefined): { found?: Emptying; trouble?: string } {
  const [answer, setAnswer] = useState<{ before: string; found?: Emptying; trouble?: string }>()
  useEffect(() => {
    if (before === undefined) return
    let ended = false
    ask<Emptying>(`/api/topics/${part(name)}/empty`, 'POST', { before }).then(
      (found) => ended || setAnswer({ before, found }),
      (error: Error) => ended || setAnswer({ before, trouble: error.message }),
    )
    return () => {
      ended = true
    }
  }, [name, before])
  return answer && answer.before === before ? answer : {}
}

function EmptyTopic({ name, cluster, done }: Options) {
  const [until, setUntil] = useState('end')
  const [typed, setTyped] = useState('')
  const before = placeOf(until)
  const { found, trouble = '' } = useEmptying(name, before)
  return (
    <Form
      title={`Delete records from ${name}`}
      ready={typed === name && found !== undefined}
      wrong={before === undefined ? 'Enter end, an offset, a time (14:30, 2026-03-01 14:30) or an age (2h).' : trouble}
      command={esctl(cluster.kafka, 'topic', 'delete-records', ...named(name, ...(until === 'end' ? [] : ['--before', wordOfPlace(until)]), '--execute'))}
      act={async () => {
        await ask(`/api/topics/${part(name)}/empty`, 'POST', { before, execute: true })
        done()
      }}
    >
      <Field label="Delete records before" value={until} set={setUntil} proposed={['end', '1d', '7d', 'yesterday 00:00']} hint="Enter end to delete all records. The topic is kept." />
      <p role="status">{found ? `${several(found.events, 'record')} will be deleted. This cannot be undone.` : 'Counting records...'}</p>
      <Field label="Type the topic name to confirm" value={typed} set={setTyped} />
    </Form>
  )
}

function DeleteTopic({ name, cluster }: Options) {
  const [typed, setTyped] = useState('')
  return (
    <Form
      title={`Delete topic ${name} and all its records`}
      ready={typed === name}
      command={esctl(cluster.kafka, 'topic', 'delete', ...named(name))}
      act={async () => {
        await ask(`/v3/clusters/${part(cluster.cluster_id)}/topics/${part(name)}`, 'DELETE')
        go('topics')
      }}
    >
      <p>This cannot be undone.</p>
      <Field label="Type the topic name to confirm" value={typed} set={setTyped} />
    </Form>
  )
}

export function TopicActions(options: Options) {
  return (
    <div className="buttons">
      <Opener name="Add partitions">
        <AddPartitions {...options} />
      </Opener>
      <Opener name="Clone topic">
        <CopyTopic {...options} />
      </Opener>
      <Opener name="Delete records" danger>
        <EmptyTopic {...options} />
      </Opener>
      <Opener name="Delete topic" danger>
        <DeleteTopic {...options} />
      </Opener>
    </div>
  )
}
