/** Agents that enter and leave, masks in every form, and refusals, in Python. Skipped, and said so, where python3 lacks Gymnasium; never in CI. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { chooseTask } from '../../../src/envs/python/tasks/choose.ts'
import { makeEnv, makeVectorEnv } from '../../../src/envs/registry.ts'
import { checkEnvironment } from '../../../src/envs/rehearsal/check/check.ts'
import { agentsContract, randomEpisodes } from '../../contract/agents.ts'
import { assertCrew } from '../../contract/roles.ts'
import { buffers, withoutGymnasium } from './support.ts'

const idOf = (file: string, options: Readonly<Record<string, unknown>>) => chooseTask(join(import.meta.dirname, file), options).id
const episodesOf = (file: string, given: Readonly<Record<string, unknown>>) => randomEpisodes(idOf(file, given), { ...given, processes: 1 })

describe('PettingZoo', { skip: withoutGymnasium() }, () => {
  agentsContract(({ masked, ...rest }) => {
    const options = { ...rest, ...(masked ? { masks: 'info' } : {}), processes: 1 }
    return { id: idOf('shifts.py', options), options }
  })

  test('an environment may have one agent', () => {
    const options = { spans: [[0, 10]], masks: 'info' }
    assert.deepEqual(episodesOf('shifts.py', options), ['10 in 10'])
    assert.deepEqual(
      checkEnvironment(() => makeEnv(idOf('shifts.py', options), options), 25),
      [],
    )
  })

  test('masks come from observations, from a method, or only with an agent that enters late', () => {
    for (const masks of ['observation', 'method', 'late'])
      assert.deepEqual(
        episodesOf('shifts.py', {
          spans: [
            [5, 10],
            [0, 10],
          ],
          masks,
        }),
        ['7.5 in 10'],
        masks,
      )
  })

  test('agents with different spaces are padded as those of a module are, also where they step one after another', () => {
    assertCrew(makeVectorEnv(idOf('crew.py', {}), 1))
  })

  test('an id that its registry lacks is not taken for a misspelt one of Gymnasium', () => {
    assert.throws(() => chooseTask('gym:tictactoe_v1', {}), {
      code: 'unknown_environment',
      message: /did you mean gym:classic\/tictactoe-v3/,
    })
  })
})

describe('masks and rewards of Gymnasium', { skip: withoutGymnasium() }, () => {
  for (const [form, place] of [
    ['dict', 'info'],
    ['dict', 'observation'],
    ['box', 'info'],
    ['box', 'method'],
    ['nothing', 'info'],
    ['nothing', 'steps'],
    ['bits', 'observation'],
  ]) {
    test(`no forbidden action is taken with the mask "${form}" from the ${place}`, () => {
      assert.deepEqual(episodesOf('masked.py', { form, place }), ['10 in 10'])
    })
  }

  test('a reward of several numbers is called that', (context) => {
    const options = { form: 'bits', place: 'info', reward: [1, -1] }
    const told: string[] = []
    const vector = makeVectorEnv(idOf('masked.py', options), 1, options, { first: 0, tell: (message) => told.push(message) })
    context.after(() => vector.close())
    const out = buffers(1, 1)
    vector.reset(0, out.observations)
    vector.step(Float32Array.of(0, 0, 1), out)
    assert.match(told[0]!, /step that returned a reward of 2 numbers where one is needed/)
  })
})
