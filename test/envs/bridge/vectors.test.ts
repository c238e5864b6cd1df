/** A file's vector environment through the bridge. test/python/test_vectors.py compares the transitions of every kind of vector. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { allocateBuffers } from '../../../src/envs/contract/buffers.ts'
import { RunningEpisodes } from '../../../src/envs/contract/running-episodes.ts'
import { chooseTask } from '../../../src/envs/python/tasks/choose.ts'
import { makeEnv, makeVectorEnv } from '../../../src/envs/registry.ts'
import { withoutGymnasium } from './support.ts'

type Options = Readonly<Record<string, unknown>>

const idOf = (options: Options) => chooseTask(join(import.meta.dirname, '../../python/vectors.py'), options).id

const EPISODES = 5

/** The return, length and last info of the first episodes in each of four rows, and the number of steps that only reset a row. */
function played(options: Options) {
  const vector = makeVectorEnv(idOf(options), 4, options)
  try {
    const out = allocateBuffers(vector)
    const episodes: unknown[][] = [[], [], [], []]
    const running = new RunningEpisodes(4, (row, ...episode) => episodes[row]!.push(episode))
    let idle = 0
    vector.reset(3, out.observations)
    while (episodes.some(({ length }) => length < EPISODES)) {
      vector.step(new Int32Array(4).fill(2), out)
      running.add(out.rewards, out.terminated, out.truncated, vector.team, (row) => ({ steps: Number(vector.finalInfo!(row)!.steps) }))
      idle += vector.team?.absent.filter(Boolean).length ?? 0
    }
    return { episodes: episodes.map((own) => own.slice(0, EPISODES)), idle }
  } finally {
    vector.close()
  }
}

describe('vector environments in Python', { skip: withoutGymnasium() }, () => {
  test('a step that only resets belongs to no episode, and one row serves as a single environment', (context) => {
    const options = { kind: 'wrapped NextStep' }
    const { episodes, idle } = played(options)
    assert.ok(idle > 0)
    assert.deepEqual(played({ kind: 'async NextStep', processes: 2 }), { episodes, idle: 0 })

    const single = makeEnv(idOf(options), options)
    context.after(() => single.close())
    for (const [episode, expected] of episodes[0]!.entries()) {
      single.reset(episode === 0 ? { seed: 3 } : {})
      let last = single.step(2)
      while (!last.terminated && !last.truncated) last = single.step(2)
      const steps = last.observation[0]! - 1
      assert.deepEqual([2 * steps, steps, { steps: last.info.steps }], expected)
    }
  })
})
