// Lists the settings that a reverse proxy in front of the node lacks.
import { Fragment, useState } from 'react'

import { usePolled } from '../lib/hooks'
import { query } from '../lib/http'
import { useTransport } from '../lib/stream'
import { CodeLine } from '../ui/Command'
import { Field } from '../ui/Field'
import { Panel } from '../ui/Panel'
import type { ProxyReport } from './api'

const POLL_MS = 60_000
const NODE_CONFIG = 'escd.toml' // the key of a line that applies with any proxy

// Only the browser can detect buffering.
const BUFFERING: ProxyReport['left_out'][number] = {
  what: 'buffering',
  effect: 'The proxy buffers responses, so the console polls for updates every second.',
  lines: { nginx: 'proxy_buffering off;' },
}

export function ProxyWarnings() {
  const [selected, setSelected] = useState('')
  const transport = useTransport()
  const page = window.location.href.replace(/[?#].*$/, '')
  const { value } = usePolled<ProxyReport>(`/api/proxy?${query({ page, websocket: String(transport === 'socket') })}`, POLL_MS)
  const missing = [...(value?.left_out ?? []), ...(transport === 'polling' ? [BUFFERING] : [])]
  const products = [...new Set(missing.flatMap(({ lines }) => Object.keys(lines)))].filter((key) => key !== NODE_CONFIG)
  const product = selected || (products[0] ?? '')
  if (missing.length === 0) return null
  return (
    <Panel
      title="The reverse proxy configuration is incomplete"
      tools={products.length > 1 && <Field inline label="Configuration for" value={product} onChange={setSelected} options={products} />}
    >
      <div className="stack padded">
        {missing.map(({ what, effect, lines }) => {
          const line = lines[product] ?? lines[NODE_CONFIG]
          return (
            <Fragment key={what}>
              <p>{effect}</p>
              {line && <CodeLine text={line} />}
            </Fragment>
          )
        })}
        <p className="muted">For complete nginx, Apache, Caddy and Traefik configurations, see "Behind a proxy" in docs/reference/http-api.md.</p>
      </div>
    </Panel>
  )
}
