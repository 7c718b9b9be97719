// An OpenID provider on loopback. The argument is a JSON file with its port, certificate, clients and accounts.
import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:https'
import Provider from 'oidc-provider'

const { port, certificate, key, clients, accounts, options } = JSON.parse(readFileSync(process.argv[2], 'utf8'))
const signingKey = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ format: 'jwk' })

const provider = new Provider(`https://localhost:${port}`, {
  clients,
  jwks: { keys: [{ ...signingKey, kid: randomUUID() }] },
  cookies: { keys: [randomUUID()] },
  pkce: { required: () => true },
  claims: { profile: ['preferred_username', 'access'] },
  findAccount: (_, id) => ({ accountId: id, claims: () => ({ sub: id, preferred_username: id, access: { groups: accounts[id] } }) }),
  extraTokenClaims: (_, token) => ({ preferred_username: token.clientId, access: { groups: accounts[token.clientId] } }),
  features: {
    clientCredentials: { enabled: true },
    resourceIndicators: { getResourceServerInfo: () => ({ scope: '', audience: 'events', accessTokenFormat: 'jwt' }) },
  },
  ...options,
})

// The built-in pages would make the browser load a font from the internet.
provider.use(async (context, next) => {
  await next()
  if (typeof context.body === 'string') context.body = context.body.replace(/@import url\([^)]*\);/g, '')
})

createServer({ cert: readFileSync(certificate), key: readFileSync(key) }, provider.callback()).listen(port, '127.0.0.1')
