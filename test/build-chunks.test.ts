import assert from 'node:assert/strict'
import { test } from 'node:test'
import { loadedBefore } from '../scripts/build-chunks.ts'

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
