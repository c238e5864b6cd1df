/** The seeds that Grapevine invents fit a signed 32-bit integer, and follow from the run's seed. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { makeVectorEnv, registerEnv, savedRegistry } from '../../src/envs/registry.ts'
import { drawSeed, seedAfter, seedFor } from '../../src/envs/seeds.ts'
import { planRun } from '../../src/peer/joining/create.ts'
import { learnerSettings } from '../../src/peer/run/run.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { seededRandom } from '../../src/util/random.ts'

const ID = 'Test/Crossing-v0'

/** Registers an environment that notes its seeds, and refuses those for which `refuses` holds. */
function crossing(t: { after(undo: () => void): void }, refuses = (_: number) => false): number[] {
  const restore = savedRegistry()
  t.after(() => restore(ID))
  const seeds: number[] = []
  registerEnv(ID, () => ({
    observationSpace: { kind: 'box', low: -1, high: 1, shape: [1] },
    actionSpace: { kind: 'discrete', n: 2 },
    reset({ seed }: { seed?: number } = {}) {
      if (seed !== undefined && seeds.push(seed) && refuses(seed)) throw new Error('bad options')
      return { observation: [0] }
    },
    step: () => ({ observation: [0], reward: 0, terminated: true, truncated: false }),
  }))
  return seeds
}

function actorSeed(seed: number, self: string, joined: boolean, resumedSteps?: number): number {
  const settings = resolveSettings({ command: 'start', addresses: [], flags: { env: ID, seed }, file: null, randomSeed: 1 })
  assert.ok('newRun' in settings.run)
  return learnerSettings(planRun(settings.run.newRun, seededRandom(0), self, settings), settings, self, joined, resumedSteps).actorSeed
}

test("a creator's seed follows from the run's alone, and joiners and resumed peers get others", (t) => {
  crossing(t)
  assert.equal(actorSeed(1, 'a', false), actorSeed(1, 'b', false))
  const all = [1, 2, 3].flatMap((seed) => [
    actorSeed(seed, 'a', false),
    actorSeed(seed, 'a', false, 2_048),
    actorSeed(seed, 'b', true),
    actorSeed(seed, 'c', true),
  ])
  assert.equal(new Set(all).size, 12)
  assert.ok(Math.max(...all) < 2 ** 31)
})

test('a seed leaves room for the index of every row, and only a built-in environment takes any', () => {
  assert.deepEqual([seedFor(ID, 5), seedFor(ID, 2 ** 31 - 1), seedFor('CartPole-v1', 2 ** 32 - 1)], [5, 2 ** 20 - 1, 2 ** 32 - 1])
  assert.equal(drawSeed({ uint32: () => 2 ** 32 - 1 }), 2 ** 20 - 1)
  for (let faults = 1; faults < 20; faults++) assert.ok(seedAfter(7, faults) + 2 ** 20 <= 2 ** 31)
})

test('ranges and trials seed each episode below 2^31', (t) => {
  const seeds = crossing(t)
  for (const options of [{ size: { drawnFrom: 0, drawnTo: 1 } }, { trialEpisodes: 2 }]) {
    const vector = makeVectorEnv(ID, 16, options)
    seeds.length = 0
    vector.reset(1, new Float32Array(16 * vector.observationSpace.low.length))
    vector.close()
    assert.ok(seeds.length >= 16 && Math.max(...seeds) < 2 ** 31 && Math.max(...seeds) > 2 ** 29)
  }
})

test('an error in reset names its seed', (t) => {
  crossing(t, (seed) => seed === 1_234)
  const told: string[] = []
  const vector = makeVectorEnv(ID, 2, {}, { first: 0, tell: (message) => told.push(message) })
  vector.reset(1_233, new Float32Array(2))
  vector.close()
  assert.deepEqual(told, [`Environment 1 of ${ID} was recreated: bad options in reset with the seed 1234.`])
})
