import { equal } from 'node:assert/strict'
import { test } from 'node:test'

import { dump } from '../src/bytes/raw'

test('a hex dump shows offsets, bytes and characters', () => {
  equal(dump(new TextEncoder().encode('0123456789abcdef\0A')), [
    '0000  30 31 32 33 34 35 36 37  38 39 61 62 63 64 65 66  0123456789abcdef',
    `0010  00 41${' '.repeat(44)} .A`,
  ].join('\n'))
})
