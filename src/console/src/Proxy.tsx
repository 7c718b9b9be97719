// What a proxy between the browser and the node leaves out, and the line that is missing.
import { useState } from 'react'

import { query, type ProxyReport } from './api'
import { usePolled } from './live'
import { Card, Command, Field } from './parts'
import { useWay } from './stream'

const EVERY_MS = 60_000
const NODE = 'escd.toml' // a line for the node, whatever the proxy is

// Only the browser notices it.
const BUFFERS: ProxyReport['left_out'][number] = {
  what: 'buffering',
  effect: 'The proxy buffers responses, so the console polls for updates every second.',
  lines: { nginx: 'proxy_buffering off;' },
}

export function Proxy() {
  const [chosen, setChosen] = useState('')
  const way = useWay()
  const page = window.location.href.replace(/[?#].*$/, '')
  const { value } = usePolled<ProxyReport>(`/api/proxy?${query({ page, websocket: String(way === 'socket') })}`, EVERY_MS)
  const all = [...(value?.left_out ?? []), ...(way === 'asking' ? [BUFFERS] : [])]
  const kinds = [...new Set(all.flatMap(({ lines }) => Object.keys(lines)))].filter((kind) => kind !== NODE)
  const kind = chosen || (kinds[0] ?? '')
  if (all.length === 0) return null
  return (
    <Card
      title="The reverse proxy configuration is incomplete"
      aside={kinds.length > 1 && <Field label="Configuration for" value={kind} set={setChosen} choices={kinds.map((each) => [each, each])} />}
    >
      {all.map(({ what, effect, lines }) => {
        const line = lines[kind] ?? lines[NODE]
        return (
          <div key={what}>
            <p>{effect}</p>
            {line && <Command line={line} />}
          </div>
        )
      })}
      <p className="quiet">For complete nginx, Apache, Caddy and Traefik configurations, see "Behind a proxy" in docs/reference/http-api.md.</p>
    </Card>
  )
}
