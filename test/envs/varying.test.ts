import assert from 'node:assert/strict'
import { test } from 'node:test'
import { allocateBuffers } from '../../src/envs/contract/buffers.ts'
import { readRange } from '../../src/envs/contract/options/ranges.ts'
import { optionsHere } from '../../src/envs/identity/arguments/arguments.ts'
import { makeEnv, makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { resolveSettings } from '../../src/settings/settings.ts'

/** Shows what it was made with and the seed of its episode; an episode has one step. */
const made: Readonly<Record<string, unknown>>[] = []
registerEnv('Test/Varying-v0', (options) => {
  made.push(options)
  const shown = (seed = 0) => [options.length as number, options.steps as number, seed % 1_000]
  return {
    observationSpace: { kind: 'box', shape: [options.size === 2 ? 4 : 3], low: 0, high: 1_000 },
    actionSpace: { kind: 'discrete', n: 2 },
    reset: ({ seed }) => ({ observation: shown(seed) }),
    step: () => ({ observation: shown(), reward: 1, terminated: true, truncated: false }),
  }
})

test('a range is read from its ends, and is one of whole numbers where they are written so', () => {
  assert.deepEqual(readRange('0.4..0.9'), { drawnFrom: 0.4, drawnTo: 0.9 })
  assert.deepEqual(readRange('9..-3'), { drawnFrom: -3, drawnTo: 9, whole: true })
  assert.deepEqual(readRange('1.0..5'), { drawnFrom: 1, drawnTo: 5 })
  assert.deepEqual(readRange('0.5..1e3'), { drawnFrom: 0.5, drawnTo: 1_000 })
  for (const text of ['1', '1..', 'a..b', '../x', '1...2', '1..2..3']) assert.equal(readRange(text), null, text)
})

test('each episode has an environment of its own, drawn from the seed of its row', () => {
  const options = { length: { drawnFrom: 0.5, drawnTo: 1.5 }, steps: { drawnFrom: 1, drawnTo: 3, whole: true }, other: 'x' }
  const play = (seed: number): Float32Array[] => {
    const vector = makeVectorEnv('Test/Varying-v0', 2, options)
    const out = allocateBuffers(vector)
    vector.reset(seed, out.observations)
    return Array.from({ length: 100 }, () => {
      const seen = out.observations.slice()
      vector.step(Int32Array.of(0, 0), out)
      return seen
    })
  }
  const episodes = play(1)
  assert.deepEqual(play(1), episodes)
  assert.deepEqual(
    play(2).map((seen) => seen.subarray(0, 3)),
    episodes.map((seen) => seen.subarray(3)),
  )
  const lengths = episodes.map(([length]) => length!)
  assert.equal(new Set(lengths).size, 100)
  assert.ok(Math.min(...lengths) >= 0.5 && Math.min(...lengths) < 0.6 && Math.max(...lengths) <= 1.5 && Math.max(...lengths) > 1.4)
  assert.deepEqual([...new Set(episodes.map(([, steps]) => steps!))].sort(), [1, 2, 3])
  assert.ok(new Set(episodes.map(([, , seed]) => seed)).size > 80)
  assert.equal(made.at(-1)!.other, 'x')
})

test('built-in environments take ranges within their bounds, and none that changes what is seen', () => {
  const long = { length: { drawnFrom: 1, drawnTo: 2, whole: true } }
  const environment = makeEnv('CartPole-v1', long)
  environment.reset({ seed: 1 })
  // The longer the pole, the slower it turns under the same push; whole lengths would give two numbers at most.
  const turns = Array.from({ length: 20 }, () => {
    const { observation } = environment.reset()
    return Math.fround(environment.step(1).observation[3]! - observation[3]!)
  })
  assert.ok(new Set(turns).size > 15)
  assert.throws(() => makeEnv('CartPole-v1', { length: { drawnFrom: 1, drawnTo: 900 } }), {
    message: 'Option "length" of CartPole-v1 must be from 0.01 to 100, but it is 900.',
  })
  assert.throws(() => makeEnv('Test/Varying-v0', { size: { drawnFrom: 1, drawnTo: 2, whole: true } }), {
    code: 'option',
    message: 'What can be seen or done changes with size, so it cannot be sampled again for each episode; give one number.',
  })
})

test('a founder puts a range into the manifest; who joins may have one of its own, and nothing else', () => {
  const resolve = (command: 'start' | 'join', set: readonly string[]) =>
    resolveSettings({ command, addresses: command === 'join' ? ['127.0.0.1:4001'] : [], flags: { set }, file: null, randomSeed: 1 })
  const { run } = resolve('start', ['env.length=0.4..0.9'])
  const length = { drawnFrom: 0.4, drawnTo: 0.9 }
  assert.deepEqual('newRun' in run && run.newRun.environmentOptions, { length })
  const { environmentOptions } = resolve('join', ['env.length=0.9..1.2'])
  const manifest = { id: 'CartPole-v1', version: '1', options: { length, gravity: 5 } }
  assert.deepEqual(optionsHere(manifest, environmentOptions), { length: { drawnFrom: 0.9, drawnTo: 1.2 }, gravity: 5 })
  assert.deepEqual(optionsHere(manifest, resolve('join', ['env.length=0.9']).environmentOptions), manifest.options)
})
