import { defineConfig } from 'vite'

// `npm run dev` serves the sources and forwards API requests to a node: ESC_NODE=http://127.0.0.1:9644.
const node = process.env['ESC_NODE'] ?? 'http://127.0.0.1:9644'
const proxied = { target: node, changeOrigin: true, headers: { Origin: node } }

export default defineConfig({
  base: './', // a proxy may serve the console under any path
  build: {
    target: 'es2022',
    assetsInlineLimit: 0,
    modulePreload: { polyfill: false },
  },
  server: { proxy: { '/api': proxied, '/stream': { ...proxied, ws: true }, '/v3': proxied } },
})
