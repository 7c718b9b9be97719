import { equal } from 'node:assert/strict'
import { test } from 'node:test'

import { absolutePosition, parseDuration, parseTime, parsePosition, parseSetting, parseSize, positionInput, positionArgument } from '../src/lib/parse'

test('durations accept common units', () => {
  equal(parseDuration('7d'), 604_800_000)
  equal(parseDuration('2 weeks'), 1_209_600_000)
  equal(parseDuration('1h 30min'), 5_400_000)
  equal(parseDuration('500ms'), 500)
  for (const wrong of ['', '7', 'd', '7 ducks', '7 constructor', '7d and more']) equal(parseDuration(wrong), undefined, wrong)
})

test('sizes accept decimal and binary units', () => {
  equal(parseSize('64MiB'), 67_108_864)
  equal(parseSize('10 GB'), 10_000_000_000)
  equal(parseSize('5G'), 5_368_709_120)
  equal(parseSize('many'), undefined)
})

test('only duration and size settings are converted', () => {
  equal(parseSetting('retention.ms', '7d'), '604800000')
  equal(parseSetting('retention.ms', '-1'), '-1')
  equal(parseSetting('segment.bytes', '1GiB'), '1073741824')
  equal(parseSetting('cleanup.policy', 'compact'), 'compact')
})

test('a time of day means its most recent occurrence', () => {
  const now = new Date(2026, 2, 10, 12, 0).getTime()
  equal(parseTime('11:30', now), new Date(2026, 2, 10, 11, 30).getTime())
  equal(parseTime('14:30', now), new Date(2026, 2, 9, 14, 30).getTime())
  equal(parseTime('yesterday 14:30:05.25', now), new Date(2026, 2, 9, 14, 30, 5, 250).getTime())
  equal(parseTime('2026-03-01', now), new Date(2026, 2, 1).getTime())
  equal(parseTime('2026-03-01T14:30:00Z', now), Date.UTC(2026, 2, 1, 14, 30))
  for (const wrong of ['25:00', '2026-02-30', 'tomorrow', '14:3']) equal(parseTime(wrong, now), undefined, wrong)
})

test('times are correct around midnight and daylight saving changes', () => {
  const now = new Date(2026, 2, 10, 0, 10).getTime()
  equal(parseTime('23:50', now), new Date(2026, 2, 9, 23, 50).getTime())
  equal(parseTime('yesterday 00:20', now), new Date(2026, 2, 9, 0, 20).getTime())
  for (const hour of [0, 1, 2, 3]) equal(parseTime(`2026-03-29T0${hour}:30:00Z`), Date.UTC(2026, 2, 29, hour, 30))
  equal(parseTime('00:05Z', Date.UTC(2026, 2, 10, 0, 10)), Date.UTC(2026, 2, 10, 0, 5))
})

test('a time survives the round trip through a link', () => {
  const moment = new Date(2026, 2, 10, 14, 30, 5, 250).getTime()
  equal(absolutePosition('2026-03-10 14:30:05.25'), `ms:${moment}`)
  equal(positionInput(`ms:${moment}`), '2026-03-10 14:30:05.250')
  equal(parseTime(positionInput(`ms:${moment}`)), moment)
  for (const place of ['', 'start', '6140', '2h']) equal(positionInput(absolutePosition(place)), place)
})

test('partial input is not reformatted', () => {
  equal(positionInput(absolutePosition('2026-03-10'), '2026-03-10'), '2026-03-10')
  equal(positionInput(absolutePosition('2026-03-10 14:30'), '2026-03-10'), '2026-03-10 14:30:00')
  equal(positionInput('6140', '2026-03-10'), '6140')
})

test('positions convert to the API format', () => {
  equal(parsePosition('6140'), '6140')
  equal(parsePosition('6,140'), '6140')
  equal(parsePosition('6,14'), undefined)
  equal(parsePosition('2h ago'), '7200000ms')
  equal(parsePosition('2026-03-01'), `ms:${new Date(2026, 2, 1).getTime()}`)
  equal(parsePosition('somewhere'), undefined)
  equal(positionArgument('2h ago'), '2h')
})
