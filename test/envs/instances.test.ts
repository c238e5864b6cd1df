/** Instances of custom environments in this thread: their indices, their closing, and what a rehearsal finds. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withIndex } from '../../src/envs/contract/options/indexed.ts'
import { optionsHere } from '../../src/envs/identity/arguments/arguments.ts'
import { readLiteral } from '../../src/envs/identity/arguments/literals.ts'
import { usedFor } from '../../src/envs/identity/role.ts'
import { makeEnv, makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { clausesOf, differencesOf } from '../../src/envs/rehearsal/fit/fit.ts'
import { examine } from '../../src/platform/node/preflight/trying.ts'
import { findingsOf, rehearsed } from '../support/rehearsal.ts'
import { planOverPreset } from '../support/task-plan.ts'

/** Shows what `see` gives of the episode's step, within bounds of 0 and 1. */
function walk(see: (step: number) => number, length = 10, close?: () => void) {
  let steps = 0
  return {
    observationSpace: { kind: 'box', shape: [1], low: 0, high: 1 },
    actionSpace: { kind: 'discrete', n: 2 },
    reset() {
      steps = 0
      return { observation: [see(0)] }
    },
    step: (action: number) => ({ observation: [see(++steps)], reward: action, terminated: steps === length, truncated: false }),
    ...(close === undefined ? {} : { close }),
  } as const
}

/** No two of its instances can have the same port; returns those that are bound. */
function registerListener(id: string): Set<unknown> {
  const bound = new Set<unknown>()
  registerEnv(id, ({ port }) => {
    if (bound.has(port)) throw new Error('EADDRINUSE')
    bound.add(port)
    return walk(
      (step) => step / 10,
      10,
      () => assert.ok(bound.delete(port)),
    )
  })
  return bound
}

const checked = (id: string, instances = 8) =>
  examine(id, { path: id, options: {}, enter: () => undefined, nowMs: () => performance.now() }, instances)

test('{index} alone becomes a number, and digits in text, lists and maps', () => {
  const options = { port: '{index+5000}', folder: 'run-{index}', both: readLiteral('{"ports": [{index+1}, 2]}'), other: '{name}' }
  assert.deepEqual(withIndex(options, 3), { port: 5003, folder: 'run-3', both: { ports: [4, 2] }, other: '{name}' })
  assert.equal(readLiteral('{index+5000}'), '{index+5000}')
})

test('open instances have different indices, and a closed one frees its own', () => {
  const bound = registerListener('Test/Ports-v0')
  const options = { port: '{index+5000}' }
  const training = makeVectorEnv('Test/Ports-v0', 3, options)
  const evaluation = makeEnv('Test/Ports-v0', options)
  assert.deepEqual([...bound], [5000, 5001, 5002, 5003])
  training.close()
  training.close()
  const next = makeEnv('Test/Ports-v0', options)
  assert.deepEqual([...bound], [5003, 5000])
  for (const one of [evaluation, next]) one.close()
  assert.equal(bound.size, 0)
})

test('{role} says what an instance is for', () => {
  const [id, options] = ['Test/Roles-v0', { port: '{role}/{index}' }]
  const bound = registerListener(id)
  const uses = [usedFor(id, options, { role: 'train' }), usedFor(id, options, { role: 'eval' }), options]
  const made = uses.map((own) => makeVectorEnv(id, 1, own))
  assert.deepEqual([...bound], ['train/0', 'eval/1', 'check/2'])
  for (const one of made) one.close()
  assert.deepEqual(readLiteral('[{role}, 1]'), ['{role}', 1])
})

test('a peer may choose another offset and nothing else', () => {
  const stated = { id: 'Test/Ports-v0', version: '1', options: { port: '{index+5000}', level: 2 } }
  assert.deepEqual(optionsHere(stated, { port: '{index+6000}' }), { port: '{index+6000}', level: 2 })
  assert.deepEqual(clausesOf(differencesOf(stated, { ...stated, options: { port: '{index+6000}', level: '{index}' } })), [
    'option env.level is "{index}" here and was 2 in training',
  ])
})

test('where a second instance cannot be created, the first is closed and the way out is named', () => {
  const bound = registerListener('Test/Port-v0')
  assert.throws(() => makeVectorEnv('Test/Port-v0', 2), {
    message: /another instance threw "EADDRINUSE".*--set environments=1.*\{index\+5000\}/,
  })
  assert.equal(bound.size, 0)
  assert.match(checked('Test/Port-v0').problems.join(), /--set environments=1/)
  assert.deepEqual(checked('Test/Port-v0', 1).problems, [])
  assert.equal(bound.size, 0)
})

test('an instance whose close throws keeps no other from closing', () => {
  let closed = 0
  registerEnv('Test/BadClose-v0', () =>
    walk(
      () => 0,
      10,
      () => assert.fail(`close ${++closed}`),
    ),
  )
  const vector = makeVectorEnv('Test/BadClose-v0', 3, { maxEpisodeSteps: 5 })
  closed = 0
  assert.throws(() => vector.close(), /close 1/)
  assert.equal(closed, 3)
})

test('instances that share a world are found, and chance without a seed is not taken for that', async () => {
  let position = 0
  registerEnv('Test/World-v0', () => walk((step) => (position = step === 0 ? 0 : position + 0.01)))
  registerEnv('Test/Chance-v0', () => walk(Math.random))
  registerEnv('Test/Sound-v0', () => walk((step) => step / 10))
  const found = []
  for (const id of ['Test/World-v0', 'Test/Chance-v0', 'Test/Sound-v0']) found.push((await rehearsed(id)).sharing)
  assert.deepEqual(found, ['exclusive', 'unproven', 'independent'])
  assert.deepEqual(checked('Test/World-v0', 1).problems, [])
})

test('copies that play the same sequence of episodes are found, and deterministic or seeded ones are not', async () => {
  type See = (step: number, episode: number, seed: number) => number
  const cases: readonly [string, boolean, number, See][] = [
    ['List', true, 10, (_, episode) => episode % 2],
    ['Late', true, 10, (step, episode) => (step === 9 ? (episode % 5) / 5 : 0)],
    ['Long', true, 5_000, (_, episode) => (episode % 3) / 3],
    ['Same', false, 10, (step) => step / 10],
    ['First', false, 10, (_, episode) => (episode === 1 ? 1 : 0)],
    ['Seeded', false, 10, (step, episode, seed) => (step === 0 ? 0 : (episode + seed) % 2)],
  ]
  for (const [name, expected, length, see] of cases) {
    registerEnv(`Twins/${name}-v0`, () => {
      let [episode, seed] = [0, 0]
      const inner = walk((step) => see(step, episode, seed), length)
      return {
        ...inner,
        reset(given) {
          if (episode++ === 0) seed = given?.seed ?? 0
          return inner.reset()
        },
      }
    })
    const { identical, sharing } = await rehearsed(`Twins/${name}-v0`)
    assert.deepEqual([identical, sharing], [expected, 'independent'], name)
  }
})

test('observations far outside bounds of 0 and 1 are normalised; slightly outside is one note', () => {
  registerEnv('Test/Price-v0', () => walk((step) => 5_000 + step))
  registerEnv('Test/Overshoot-v0', () => walk((step) => step * 0.105))
  const normalises = (environment: string) =>
    planOverPreset({
      algorithm: 'ppo',
      environment,
      environmentOptions: {},
      hyperparameters: {},
      survey: findingsOf(environment),
    }).wrappers.some(({ id }) => id === 'normaliseObservations')
  assert.deepEqual(['Test/Price-v0', 'Test/Overshoot-v0'].map(normalises), [true, false])
  assert.deepEqual(checked('Test/Price-v0').problems, [
    'reset() returned an observation outside observationSpace: element 0 is 5000, outside 0 to 1.',
  ])
  const { problems, advice } = checked('Test/Overshoot-v0')
  assert.deepEqual(
    [problems, advice],
    [[], ['Observations lie slightly outside their bounds (element 0 is 1.05, outside 0 to 1); widen the bounds.']],
  )
})

test('a long episode is played to its end, and no limit is made up for an endless one', () => {
  registerEnv('Test/Long-v0', () => walk((step) => step / 2_300, 2_300))
  registerEnv('Test/Endless-v0', () => walk((step) => (step % 2) / 2, -1))
  const { seen, advice } = checked('Test/Long-v0')
  assert.deepEqual([seen?.lengthMean, advice], [2_300, []])
  assert.match(checked('Test/Endless-v0').advice!.join(), /^No episode ended in [\d,]+ random steps.*env\.maxEpisodeSteps=N\.$/)
})

/** The last of 50 steps pays for a goal, which `holder` keeps. `draw` gives the goal of each later episode from the one before. */
function registerGoal(id: string, holder: () => { goal: number }, draw = (goal: number) => goal + 1): void {
  registerEnv(id, () => {
    const world = holder()
    let [steps, goal] = [0, 0]
    return {
      observationSpace: { kind: 'box', shape: [1], low: -1e3, high: 1e3 },
      actionSpace: { kind: 'discrete', n: 2 },
      reset({ seed }: { seed?: number } = {}) {
        steps = 0
        world.goal = goal = seed ?? draw(goal)
        return { observation: [goal % 1e3] }
      },
      step: () => ({
        observation: [++steps],
        reward: Number(steps === 50 && world.goal === goal),
        terminated: steps === 50,
        truncated: false,
      }),
    } as const
  })
}

test("shared state is found although it shows only in an episode's last reward, and its look-alikes share a thread", async () => {
  const world = { goal: 0 }
  let draws = 0
  registerGoal('Test/SharedGoal-v0', () => world)
  registerGoal('Test/OwnGoal-v0', () => ({ goal: 0 }))
  // Only its first episode follows from the seed.
  registerGoal(
    'Test/UnseededGoal-v0',
    () => ({ goal: 0 }),
    () => ++draws,
  )
  const found = []
  for (const kind of ['Shared', 'Own', 'Unseeded']) found.push((await rehearsed(`Test/${kind}Goal-v0`)).sharing)
  assert.deepEqual(found, ['exclusive', 'independent', 'independent'])
  assert.equal(findingsOf('Test/OwnGoal-v0').endsSoon, undefined)
})
