// Builds the filter expression for a click on a JSON value. The end-to-end tests run the samples in test/clicks.json on a node.

const RESERVED = /^(and|or|not|contains|null|true|false)$/i
// The start of a string, without a partial escape sequence. The limit keeps the filter far below the node's 4096 bytes.
const STRING_START = /^"(?:\\u[dD][89abAB]..\\u....|\\u(?![dD][89abAB])....|\\[^u]|[^"\\]){0,200}/u

// `names` are the member names from the root to the value. Arrays between them need no step.
export function pathOf(names: string[]): string {
  return names.map((name) => (/^[a-z_][\w-]*$/i.test(name) && !RESERVED.test(name) ? name : `"${name.replace(/["\\]/g, '\\$&')}"`)).join('.')
}

function withFewestEscapes(json: string): string {
  try {
    return JSON.stringify(JSON.parse(json))
  } catch {
    return json // a truncated document has not been validated
  }
}

// `json` is the value's source text. Set `truncated` for the last token of a truncated document.
export function filterFor(path: string, json: string, truncated = false): string {
  const start = STRING_START.exec(json)?.[0]
  if (start !== undefined) return `${path} ${json === `${start}"` ? '=' : 'startswith'} ${withFewestEscapes(`${start}"`)}`
  if (json.startsWith('n')) return `${path} includes null` // `= null` would not match an array that also has other values
  return `${path} ${truncated ? 'startswith' : '='} ${json}`
}

export function addCondition(where: string, more: string): string {
  if (where === '' || where === more) return more
  // These forms are valid only around a whole expression.
  const inner = where.trim().replace(/;$/, '').replace(/^\$?\[\?(.*)\]$/, '$1')
  if (!/\bor\b|\|\|/i.test(inner)) return `${inner} and ${more}`
  return `${inner.replace(/^((?:where|return)\s+(?![\s=!<>]))?/i, '$1(')}) and ${more}`
}
