import { useState } from 'react'

import { ask, part, query, type ClusterState, type TopicPage, type TopicRow } from './api'
import { usePolled } from './live'
import { Card, Command, Field, Form, Opener, Pager, SearchField, Table, Trouble, useTitle, type Column } from './parts'
import { amend, go, link, useListPlace, useRoute } from './route'
import { bytes, compact, count, esctl, named, several, word } from './text'
import { settingOf } from './typed'

const LIMIT = 50

function health(topic: TopicRow) {
  if (topic.without_leader > 0) return <span className="state bad">{topic.without_leader} without a leader</span>
  if (topic.behind > 0) return <span className="state warn">{topic.behind} under-replicated</span>
  return <span className="state ok">in sync</span>
}

// Partitions without a leader do not tell what they have.
function events(topic: TopicRow): string {
  return topic.without_leader === 0 ? compact(topic.events) : 'unknown'
}

const columns: Column<TopicRow>[] = [
  { name: 'Topic', cell: (topic) => <a href={link('topics', topic.name)}>{topic.name}</a>, sort: 'name' },
  { name: 'Partitions', cell: (topic) => count(topic.partitions), right: true, sort: 'partitions' },
  { name: 'Records', cell: events, right: true, sort: 'events' },
  { name: 'Records/s', cell: (topic) => (topic.events_per_second === null ? '' : compact(topic.events_per_second)), right: true, sort: 'events_per_second' },
  { name: 'Size', cell: (topic) => (topic.bytes === null ? '' : bytes(topic.bytes)), right: true, sort: 'bytes' },
  { name: 'Growth per day', cell: (topic) => (topic.bytes_per_day === null ? '' : bytes(topic.bytes_per_day)), right: true, sort: 'bytes_per_day' },
  { name: 'Replicas', cell: health },
]

function CreateTopic({ state }: { state: ClusterState }) {
  const [name, setName] = useState('')
  const [partitions, setPartitions] = useState('8')
  const [retention, setRetention] = useState('')
  const [window, setWindow] = useState('')
  const typed = { 'retention.ms': retention, 'dedup.window.ms': window }
  const configs = Object.entries(typed).filter(([, value]) => value !== '')
  return (
    <Form
      title="Create a topic"
      ready={name !== '' && Number(partitions) > 0}
      command={esctl(state.kafka, 'topic', 'create', ...named(name || 'NAME', '--partitions', partitions, ...configs.flatMap((config) => ['--config', config.join('=')])))}
      act={async () => {
        await ask(`/v3/clusters/${part(state.cluster_id)}/topics`, 'POST', {
          topic_name: name,
          partitions_count: Number(partitions),
          configs: configs.map(([key, value]) => ({ name: key, value: settingOf(key, value) })),
        })
        go('topics', name)
      }}
    >
      <Field label="Name" value={name} set={setName} />
      <Field label="Partitions" value={partitions} set={setPartitions} type="number" hint="You can add partitions later, but you cannot remove them." />
      <Field label="Retention time" value={retention} set={setRetention} hint="For example 7d or 12h. Leave empty for the default." />
      <Field
        label="Deduplication window"
        value={window}
        set={setWindow}
        choices={[
          ['', 'off'],
          ['1h', '1 hour'],
          ['1d', '1 day'],
        ]}
        hint="Records with the same event id are stored only once within this window."
      />
    </Form>
  )
}

// For whoever has nothing yet.
function FirstSteps({ kafka }: { kafka: string }) {
  return (
    <>
      <p>Set bootstrap.servers to {kafka} in your clients. This kcat command produces a record and creates its topic:</p>
      <Command line={`echo hello | kcat -P -b ${word(kafka)} -t first`} />
    </>
  )
}

export function Topics({ state }: { state: ClusterState | undefined }) {
  useTitle('Topics')
  const place = useListPlace('name')
  const filled = useRoute().parameters.get('filled') === 'true'
  const { filter, offset, sort } = place
  const { value: page, trouble } = usePolled<TopicPage>(`/api/topics?${query({ filter, offset, sort, filled: filled ? 'true' : '', limit: LIMIT })}`)
  return (
    <>
      <div className="heading">
        <h1>Topics</h1>
        {state?.may_change && (
          <Opener name="Create a topic">
            <CreateTopic state={state} />
          </Opener>
        )}
      </div>
      <Card
        title={page ? `${several(page.total, 'topic')}, ${several(page.partitions, 'partition')}` : 'Topics'}
        aside={
          <div className="fields">
            <label>
              <input type="checkbox" checked={filled} onChange={(event) => amend({ filled: event.target.checked ? 'true' : '', offset: undefined })} /> Hide empty topics
            </label>
            <SearchField label="Filter by name" value={filter} set={place.find} />
          </div>
        }
      >
        {trouble && <Trouble text={trouble} />}
        {page && (
          <Table label="Topics" columns={columns} rows={page.topics} id={(topic) => topic.name} none={filter || filled ? 'No topic matches the filter.' : 'There are no topics yet.'} place={place} />
        )}
        {page?.total === 0 && state && <FirstSteps kafka={state.kafka} />}
        {page && <Pager offset={offset} limit={LIMIT} found={page.found} go={place.go} />}
      </Card>
    </>
  )
}
