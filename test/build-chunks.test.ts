import assert from 'node:assert/strict'
import { resolve } from 'node:path'
import { test } from 'node:test'
import { loadedBefore, withoutRepeatedImports } from '../scripts/build-chunks.ts'

function importing(now: readonly string[], later: readonly string[] = []) {
  const imports = [
    ...now.map((path) => ({ path, kind: 'import-statement' as const })),
    ...later.map((path) => ({ path, kind: 'dynamic-import' as const })),
  ]
  return { bytes: 0, imports }
}

test('the target of an import() counts only on what every way to it has loaded', () => {
  const inputs = {
    command: importing(['flags', 'registry', 'node:fs'], ['daemon']),
    thread: importing(['registry']),
    flags: importing([]),
    registry: importing([], ['algorithm']),
    daemon: importing(['registry']),
    algorithm: importing(['registry'], ['actor']),
    actor: importing([]),
  }
  const found = [...loadedBefore(inputs, ['command', 'thread'])].map(([target, modules]) => [target, [...modules].sort()])
  assert.deepEqual(Object.fromEntries(found), {
    daemon: ['command', 'flags', 'registry'],
    algorithm: ['registry'],
    actor: ['algorithm', 'registry'],
  })
})

test('an import without names goes only if an earlier import has loaded its file', () => {
  const files = {
    'main.js':
      'import"./s/c.js";import{a}from"./s/a.js";\nimport"./s/b.js";import"./s/d.js";import{d}from"./s/d.js";f(`import"./s/a.js";`);',
    'other.js': 'import"./s/b.js";import"./s/a.js";',
    's/a.js': 'import{b}from"./b.js";import"./c.js";',
    's/b.js': 'import"./d.js";',
  }
  const shortened = withoutRepeatedImports(new Map(Object.entries(files).map(([name, text]) => [resolve(name), text])))
  assert.deepEqual(
    [...shortened.values()],
    ['import"./s/c.js";import{a}from"./s/a.js";import{d}from"./s/d.js";f(`import"./s/a.js";`);', ...Object.values(files).slice(1)],
  )
})
