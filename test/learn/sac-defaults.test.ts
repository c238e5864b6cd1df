/** What SAC fits to an environment: an action history where actions are hidden, the useful range of wide actions, and its first horizon. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { continuous, type Episode, episodic, type Random, readings } from '../../scripts/bench/small/task.ts'
import { withSurvey } from '../../src/daemon/surveyed.ts'
import { layout } from '../../src/engines/layout/layout.ts'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import type { BoxSpace } from '../../src/envs/contract/types.ts'
import { registerEnv } from '../../src/envs/registry.ts'
import { actionsIn } from '../../src/learn/defaults/history.ts'
import { inUnitsOf } from '../../src/learn/defaults/inherited-units.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { initialParameters } from '../../src/learn/networks/initialise.ts'
import { planTask } from '../../src/learn/task-plan.ts'
import { policyFacts } from '../../src/policies/policy-facts.ts'
import { policyOf } from '../../src/policies/trained-policy.ts'
import type { NewRun } from '../../src/settings/new-run.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { defaultSettings } from '../support/tank.ts'

let made = 0

async function runOf(actions: BoxSpace, begin: (random: Random) => Episode, flags: object = {}): Promise<NewRun> {
  const env = `Toy/Sac${++made}`
  registerEnv(env, { make: episodic(readings(1), actions, begin), maxEpisodeSteps: 20 })
  const start = { command: 'start', addresses: [], file: null, modules: [], randomSeed: 0 } as const
  const { run } = await withSurvey(resolveSettings({ ...start, flags: { env, algo: 'sac', ...flags } }))
  return (run as { newRun: NewRun }).newRun
}

/** The observation shows an action after it has been hidden for `delay` steps. */
const pipe = (delay: number) => (): Episode => {
  const actions = Array<number>(delay + 1).fill(0)
  return { look: () => [actions.at(-1 - delay)!], act: (action) => actions.push(action) }
}

const historyOf = async (begin: (random: Random) => Episode, flags?: object) =>
  actionsIn(planTask(await runOf(continuous(1), begin, flags)).wrappers)

test('SAC sees as many of its last actions as the environment hides, unless the user chooses', async () => {
  assert.deepEqual([await historyOf(pipe(1)), await historyOf(pipe(7))], [1, 7])
  // A single instance may be a real system, which gets no actions for such a check.
  assert.equal(await historyOf(pipe(7), { set: ['n_envs=1'] }), 0)
  assert.equal(await historyOf(pipe(7), { set: ['actionHistory=2'] }), 2)
  for (const flags of [{ set: ['actionHistory=0'] }, { algo: 'ppo' }, { preset: 'classic' }])
    assert.equal(await historyOf(pipe(7), flags), 0)
})

test('an action that only the critics see at once is hidden from the actor', async () => {
  const one = { kind: 'box', shape: [1], low: -1, high: 1 } as const
  registerEnv('Toy/SacQueue', () => {
    let queue = [0]
    const look = () => ({ sensor: [queue.at(-4) ?? 0], state: [queue.at(-1)!] })
    return {
      observationSpace: { kind: 'dict', spaces: { sensor: one, state: one } },
      actionSpace: one,
      reset() {
        queue = [0]
        return { observation: look() }
      },
      step: (action: Float32Array) => ({
        reward: queue.push(action[0]!),
        observation: look(),
        terminated: queue.length > 20,
        truncated: false,
      }),
    }
  })
  const withSets = (set: string[]) => historyOf(pipe(0), { env: 'Toy/SacQueue', set })
  assert.deepEqual([await withSets([]), await withSets(['criticOnly=state'])], [0, 3])
})

test('a policy stays a function of its observation if actions show at once, never show, or only seem to show through noise', async () => {
  const bandit = (random: Random): Episode => ({ look: () => [random()], act: (action) => action })
  let episodes = 0
  const unseeded = (): Episode => {
    let steps = 0
    episodes++
    return { look: () => [steps > 4 ? episodes : 0], act: () => steps++ }
  }
  for (const begin of [pipe(0), bandit, unseeded]) assert.equal(await historyOf(begin), 0)
})

/** The best action lies between 0 and `size`. */
const aiming =
  (size: number) =>
  (random: Random): Episode => ({
    look: () => [0],
    act: (action) => Math.exp(-((action / size - random()) ** 2)),
  })

for (const [low, high] of [
  [-100, 100],
  [0, 300],
] as const)
  test(`an untrained SAC explores the useful part of bounds from ${low} to ${high}, and can still act at a bound`, async () => {
    const run = await runOf(boxSpace([1], low, high), aiming(1))
    const plan = planTask(run)
    const origin = { algorithm: 'sac', run: '', version: 0, steps: 0, returnMean: null, environment: { id: run.environment, options: {} } }
    const wrappers = plan.wrappers.filter(({ id }) => id === 'rescaleAction')
    const facts = policyFacts({ ...origin, network: plan.network, wrappers, normalisers: [] })
    const parameters = initialParameters(plan.network, 1).slice(0, layout(facts.network).parameterCount)
    const policy = policyOf({ facts, parameters })
    const sizes = Array.from({ length: 200 }, () => Math.abs((policy.act([0]) as Float32Array)[0]!)).sort((a, b) => a - b)
    assert.ok(sizes[100]! > 0.2 && sizes[190]! < 6, `the median action is ${sizes[100]}, and one in twenty exceeds ${sizes[190]}`)
    parameters[layout(facts.network).slices.find(({ name }) => name === 'mean/bias')!.offset] = 20
    assert.deepEqual([...(policyOf({ facts, parameters }).act([0], { deterministic: true }) as Float32Array)], [high])
  })

test('honest bounds give no useful range, and fine-tuning for large actions widens the range and the noise', async () => {
  const [narrow, wide] = [await runOf(boxSpace([1], -100, 100), aiming(1)), await runOf(boxSpace([1], -100, 100), aiming(100))]
  const actionBounds = [[-100, 100]] as const
  const [ofNarrow, ofWide] = [narrow, wide].map((run) => ({ ...planTask(run), actionBounds }))
  assert.deepEqual([ofNarrow!.network.usefulRange?.[0]?.radius, ofWide!.network.usefulRange], [0.012, undefined])
  assert.deepEqual(planTask({ ...narrow, source: ofNarrow! }).network, ofNarrow!.network)
  assert.equal(planTask({ ...narrow, source: ofWide! }).network.usefulRange, undefined)
  const tuned = planTask({ ...wide, source: ofNarrow! })
  assert.equal(tuned.network.usefulRange, undefined)
  const bias = { shape: [1], data: Float32Array.of(Math.log(0.012)) }
  const weights = { tensors: { 'logStd/bias': bias, 'critics/q1/bias': bias }, normalisers: [], architecture: ofNarrow! }
  const { tensors } = inUnitsOf(weights, tuned, undefined)
  assert.deepEqual(Object.keys(tensors), ['logStd/bias'])
  assert.ok(Math.abs(tensors['logStd/bias']!.data[0]!) < 1e-6)
  assert.deepEqual(inUnitsOf(weights, ofNarrow!, undefined), weights)
})

test("SAC's horizon begins at a third of the mean episode length, within 25 steps and the full horizon", async () => {
  const horizonWith = async (maxEpisodeSteps: number) => {
    const id = `Toy/Sac${++made}`
    registerEnv(id, { make: episodic(readings(1), continuous(1), pipe(0)), maxEpisodeSteps })
    const learner = await createLearner(defaultSettings('sac', { id, options: {} }, 1e9, { gammaWarmupSteps: 1e9 }))
    while (learner.steps <= 1_800) learner.update()
    const gamma = learner.progress(false, null).statistics['train/gamma']!
    learner.dispose()
    return Math.round(1 / (1 - gamma))
  }
  assert.deepEqual([await horizonWith(30), await horizonWith(300), await horizonWith(5_000)], [25, 100, 333])
})
