/** The seeds that Grapevine invents fit a signed 32-bit integer, and follow from the run's seed. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { drawSeed, instanceSeed, seedAfter } from '../../src/envs/contract/seeds.ts'
import { seedFor } from '../../src/envs/identity/source.ts'
import { makeVectorEnv, registerEnv, savedRegistry } from '../../src/envs/registry.ts'
import { planRun } from '../../src/peer/joining/create.ts'
import { learnerSettings } from '../../src/peer/run/run.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { seededRandom } from '../../src/util/random.ts'
import { sampleOf } from '../../src/util/statistics.ts'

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
})

test('the instances of a run get hashes that leave room for an index, and no two get the same', (t) => {
  const seeds = crossing(t)
  const vector = makeVectorEnv(ID, 2_000)
  for (const seed of [actorSeed(1, 'a', false), drawSeed({ uint32: () => 2 ** 32 - 1 }), seedAfter(7, 1)]) {
    seeds.length = 0
    vector.reset(seed, new Float32Array(2_000))
    assert.equal(new Set(seeds).size, 2_000)
    assert.ok(Math.min(...seeds) >= 0 && Math.max(...seeds) + 2 ** 20 <= 2 ** 31)
    // The first draws of the README's generator. Those of independent seeds differ by a third on average, with a standard error of 0.006.
    const draws = seeds.map((one) => ((one * 75 + 74) % 65_537) / 65_537)
    const { mean } = sampleOf(draws.slice(1).map((draw, i) => Math.abs(draw - draws[i]!)))
    assert.ok(Math.abs(mean - 1 / 3) < 0.025, `neighbours differ by ${mean}`)
  }
})

test('a seed that was given stays as it is, and so does that of a built-in environment, which hashes it itself', () => {
  assert.deepEqual([instanceSeed(5), instanceSeed(seedFor('CartPole-v1', 2 ** 32 - 1))], [5, 2 ** 32 - 1])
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
  assert.deepEqual(told, [`Environment 1 of ${ID} threw "bad options" in reset with the seed 1234; it was recreated.`])
})
