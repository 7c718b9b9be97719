import { defineConfig } from 'vite'

// `npm run dev` serves the sources and forwards API requests to a node: ESC_NODE=http://127.0.0.1:9644.
const node = process.env['ESC_NODE'] ?? 'http://127.0.0.1:9644'
const proxied = { target: node, changeOrigin: true, headers: { Origin: node } }

export default defineConfig({
  base: './', // a proxy may serve the console under any path
  esbuild: { jsx: 'automatic' },
  build: {
    target: 'es2022',
    assetsInlineLimit: 0,
    modulePreload: { polyfill: false },
    // The "use client" directives of lucide-react apply only to server rendering.
    rollupOptions: { onwarn: (warning, warn) => warning.code === 'MODULE_LEVEL_DIRECTIVE' || warn(warning) },
  },
  server: { proxy: { '/api': proxied, '/stream': { ...proxied, ws: true }, '/v3': proxied } },
})
