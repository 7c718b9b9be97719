// A JSON tokenizer for display. Unlike JSON.parse, it keeps all digits of a number and accepts truncated text.
import { filterFor, pathOf } from '../bytes/filter'

export { addCondition } from '../bytes/filter'

export interface Token {
  text: string
  type?: 'key' | 'string' | 'number' | 'literal' // absent for punctuation and white space
  path?: string // set for scalar values, as in "customer.name"; array indexes are omitted
  last?: boolean // a scalar is the last token only if the text is truncated
}

const TOKENS = /"(?:\\.|[^"\\])*"?|[{}[\],:]|[^\s{}[\],:"]+/g

function nameOf(token: string): string {
  try {
    return JSON.parse(token) as string
  } catch {
    return token.slice(1)
  }
}

function typeOf(scalar: string) {
  return scalar.startsWith('"') ? 'string' : /^[-\d]/.test(scalar) ? 'number' : 'literal'
}

// Returns the tokens with their original white space.
export function highlight(json: string): Token[] {
  const parts = json.split(/("(?:\\.|[^"\\])*"?|[^\s{}[\],:"]+)/)
  return parts.map((text, index) => (index % 2 === 0 ? { text } : { text, type: /^\s*:/.test(parts[index + 1] ?? '') ? 'key' : typeOf(text) }))
}

// Returns the tokens with line breaks and indentation.
export function tokenize(json: string): Token[] {
  const all: Token[] = []
  const parents: { name?: string }[] = [] // arrays have no name
  let last = ''
  for (const token of json.match(TOKENS) ?? []) {
    const closes = token === '}' || token === ']'
    const opened = last === '{' || last === '['
    if (closes) parents.pop()
    if (last === ',' || (opened !== closes && (opened || closes))) all.push({ text: `\n${'  '.repeat(parents.length)}` })
    const inner = parents.at(-1)
    if (token === ':') all.push({ text: ': ' })
    else if (closes || /^[{[,]$/.test(token)) all.push({ text: token })
    else if (inner?.name !== undefined && last !== ':') {
      inner.name = nameOf(token)
      all.push({ text: token, type: 'key' })
    } else all.push({ text: token, type: typeOf(token), path: pathOf(parents.flatMap(({ name }) => name ?? [])) })
    if (token === '{') parents.push({ name: '' })
    if (token === '[') parents.push({})
    last = token
  }
  const final = all.at(-1)
  if (final?.path) final.last = true
  return all
}

export function isJson(text: string, truncated = false): boolean {
  if (!/^\s*[[{]/.test(text)) return false
  if (truncated) return true
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}

export function plain(json: string): string {
  return json.startsWith('"') ? nameOf(json) : json
}

// Joins all values of a field. A field inside an array can have several.
export function field(all: Token[], path: string): string {
  return all
    .filter((token) => token.path === path)
    .map((token) => plain(token.text))
    .join(', ')
}

// Returns the filter expression that matches this value.
export function condition({ path = '', text, last }: Token): string {
  return filterFor(path, text, last)
}
