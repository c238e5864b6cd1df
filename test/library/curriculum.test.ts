/** A new instance, as after a resume, is brought to the level that the calls of `envMethod` had reached. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { noteAttributes } from '../../src/envs/host/notes.ts'
import { ATTRIBUTES_FILE } from '../../src/envs/identity/attributes.ts'
import { followingAttributes } from '../../src/envs/loading/attributes.ts'
import { Curriculum } from '../../src/library/train/curriculum.ts'
import { scratchFolder } from '../support/scratch.ts'

/** The arguments that a new instance's method gets, after a callback has called it with 1 to `calls`. */
async function replayed(calls: number): Promise<number[]> {
  const [path, notes] = [join(scratchFolder(), 'attributes.json'), scratchFolder()]
  noteAttributes(notes, ['raise()'])
  const curriculum = new Curriculum(path, notes)
  await curriculum.around(() => {
    for (let call = 1; call <= calls; call++) curriculum.call('raise', [call])
  })
  const got: number[] = []
  const make = followingAttributes(() => ({ raise: (by: number) => got.push(by), reset: () => undefined }))
  make({ [ATTRIBUTES_FILE]: path }).reset()
  return got
}

test('calls that build on each other are repeated in order, and a chore of every callback only once', async () => {
  assert.deepEqual(await replayed(3), [1, 2, 3])
  assert.equal((await replayed(100)).length, 100)
  assert.deepEqual(await replayed(102), [102])
})
