/** Runs of a pickled environment between version 0.2.0, whose digest covers less, and this one. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { dataCovered, withCurrentDigest } from '../../src/envs/identity/files/upgrade-versions.ts'
import { nameTask } from '../../src/envs/identity/python-names.ts'
import { findEnvironment } from '../../src/envs/registry.ts'
import { scratchFolder } from '../support/scratch.ts'

const [OLD, NEW] = ['a'.repeat(16), 'b'.repeat(16)]

function pickled(digest: string) {
  const file = join(scratchFolder(), 'Shop-env.py')
  writeFileSync(file, `# grapevine-digest: ${digest.repeat(4)}\n# contents: ${digest.repeat(4)}\n# released: ${OLD.repeat(4)}\n`)
  return findEnvironment(nameTask({ file, version: `./Shop-env.py ${digest}` }))
}

test('only a run of 0.2.0 is compared by the digest of 0.2.0', () => {
  const here = pickled(NEW)
  const stated = (digest: string) =>
    ({ id: here.id, options: {}, version: `./Shop-env.py ${digest}+12`, files: { digests: [['Shop-env.py', digest]] } }) as const
  assert.deepEqual(withCurrentDigest(stated(OLD), here), stated(NEW))
  for (const run of [stated('c'.repeat(16)), { ...stated(OLD), coversData: 'same' as const }])
    assert.deepEqual(withCurrentDigest(run, here), run)
})

test('a new run says whether the digests differ', () => {
  assert.deepEqual([dataCovered(pickled(OLD)), dataCovered(pickled(NEW))], [{ coversData: 'same' }, { coversData: 'more' }])
})
