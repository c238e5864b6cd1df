/** Settings past a limit are refused by a message that names the limit. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LineCounter } from 'yaml'
import { parseBounded } from '../../src/session/bounded-yaml.ts'
import { readAssignments, readName } from '../../src/settings/readers.ts'

const parse = (text: string) => parseBounded(text, { lineCounter: new LineCounter(), merge: true })
const lines = (count: number, line: (i: number) => string) => Array.from({ length: count }, (_, i) => line(i)).join('\n')
const nested = (levels: number) => `${'['.repeat(levels)}1${']'.repeat(levels)}`

test('a text past a limit is refused', () => {
  const doubling = (first: string) => `a0: &a0 ${first}\n${lines(25, (i) => `a${i + 1}: &a${i + 1} [*a${i}, *a${i}]`)}`
  for (const [text, message] of [
    [nested(33), /limit of 32 levels/],
    ['['.repeat(1e6), /limit of 32 levels/],
    ['- '.repeat(5e5), /limit of 32 levels/],
    [`a: &a ${nested(20)}\nb: ${nested(20).replace('1', '*a')}`, /limit of 32 levels/],
    [`set:\n${lines(1_001, (i) => `  k${i}: 1`)}`, /set has more keys than the limit of 1,000/],
    ['-\n'.repeat(5e5), /limit of 50,000/],
    [doubling('1'), /limit of 50,000/],
    [doubling('x'.repeat(1e5)), /limit of 4,194,304/],
    [`- &a 1\n${lines(1_001, () => '- *a')}`, /aliases than the limit of 1,000/],
    ['set:\n  policy_kwargs: &a\n    net_arch: *a', /policy_kwargs contains itself through the alias \*a in line 3/],
    ['set: &a\n  <<: *a', /set contains itself/],
    ['a: 1\nb: 2\na: 3', /the key a in line 3 is there twice/],
  ] as const)
    assert.throws(() => parse(text), message)
})

test('a text at a limit is read', () => {
  for (const text of [nested(32), lines(32, (i) => `${' '.repeat(i)}a:`), lines(1_000, (i) => `k${i}: 1`), 'a: &a [&a 1, *a]'])
    assert.deepEqual(parse(text).errors, [])
})

test('a value of set is refused where it nests too deep, as text or by containing itself', () => {
  const loop: Record<string, unknown> = {}
  loop.net_arch = loop
  for (const [name, value] of Object.entries({ policy_kwargs: loop, 'env.map': '['.repeat(1e5) }))
    assert.deepEqual(readAssignments({ [name]: value }), { fault: `nests maps and lists deeper than the limit of 32 levels in ${name}` })
})

test('an invisible character in a name is named', () => {
  assert.match(JSON.stringify(readName('a\u200db')), /invisible joiner \(U\+200D\)/)
  assert.match(JSON.stringify(readName('a\u200b')), /invisible character U\+200B/)
})
