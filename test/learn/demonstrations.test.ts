/** Demonstrations: what is refused, what is cloned, the critic's warm-up, and their rows in off-policy batches. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { spacesOf, withReplayed } from '../../src/daemon/demonstrations.ts'
import { createEngine } from '../../src/engines/create.ts'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import { makeEnv } from '../../src/envs/registry.ts'
import { DemonstratedRows } from '../../src/learn/algorithms/demonstrated-rows.ts'
import { withDemonstrations } from '../../src/learn/defaults/demonstrated.ts'
import { clonePolicy } from '../../src/learn/demonstrations/clone.ts'
import { itemGuesses, shuffledCopies } from '../../src/learn/demonstrations/items.ts'
import { readEpisodes, type Spaces } from '../../src/learn/demonstrations/read.ts'
import { wrapEpisodes } from '../../src/learn/demonstrations/wrapped.ts'
import { evaluatorFor } from '../../src/learn/evaluate/replica-evaluation.ts'
import { createLearner } from '../../src/learn/learner.ts'
import type { LearnerCore } from '../../src/learn/learner-core.ts'
import { presetNetwork } from '../../src/learn/presets.ts'
import { replayBatch } from '../../src/learn/replay/replay.ts'
import type { GroupState, Part } from '../../src/ports/group.ts'
import type { LearnerSettings } from '../../src/ports/learner-settings.ts'
import { seededRandom } from '../../src/util/random.ts'
import { finished, observationsOf, type Player, recorded } from '../support/demonstrations.ts'
import { presetSettings } from '../support/preset-settings.ts'
import { assertClose } from './helpers.ts'
import { parametersOf } from './toy.ts'

type Lists = Readonly<Record<string, readonly (number | number[])[] | undefined>>

const SPACES: Spaces = { observationSpace: boxSpace([1], 0, 9), actionSpace: { kind: 'discrete', n: 2 }, masked: true }
const BOUNDED: Spaces = { ...SPACES, actionSpace: boxSpace([1], 0, 4), masked: false }

/** One step that terminates, and two that do not. */
const FILE: Lists = { observations: [1, 2, 3, 4, 5], actions: [0, 1, 0], rewards: [1, 2, 4], terminations: [1, 0, 0] }
const rowsOf = (text: string) => text.split(' ').map((row) => [...row].map(Number))

function read(changes: Lists = {}, spaces = SPACES, observationBytes = 4) {
  const arrays = Object.entries({ ...FILE, ...changes }).flatMap(([name, rows]) =>
    rows ? [[name, () => ({ shape: [rows.length, [rows[0]].flat().length], data: rows.flat() })] as const] : [],
  )
  return readEpisodes(new Map(arrays), spaces, observationBytes)
}

function small(id: string, environment: string, hyperparameters = {}, memory = {}): LearnerSettings {
  const wrappers = [{ id: 'normaliseObservations', options: {} }]
  const network = presetNetwork(
    id,
    { torso: [{ kind: 'dense', units: 8, activation: 'tanh' }], head: [], ...memory },
    environment,
    {},
    wrappers,
  )
  return presetSettings(id, environment, { wrappers, network, algorithm: { id, hyperparameters, horizonSteps: 1_000 } })
}

test('a final observation follows its episode, is in next_observations, or repeats the one before', () => {
  const seen = (changes: Lists) => read(changes).map((episode) => `${observationsOf(episode, 1)} ${episode.terminated}`)
  assert.deepEqual(seen({}), ['1,2 true', '3,4,5 false'])
  assert.deepEqual(seen({ observations: [1, 3, 4], next_observations: [2, 4, 5] }), ['1,2 true', '3,4,5 false'])
  assert.deepEqual(seen({ observations: [1, 3, 4], terminations: undefined, timeouts: [0, 1, 0] }), ['1,3,3 false', '4,4 false'])
})

test('a refusal names episode and step', () => {
  const cases: [Lists, RegExp, Spaces?][] = [
    [{ observations: [1, 2, 3, Number.NaN, 5] }, /episode 1, step 1, "observations" has NaN/],
    [{ rewards: [1, Infinity, 0] }, /episode 1, step 0, "rewards" has Infinity/],
    [{ actions: [0, 1, 2] }, /episode 1, step 1, "actions" has 2, outside its space of the whole numbers from 0 to 1/],
    [{ actions: [0.5, 1, 1] }, /episode 0, step 0, "actions" has 0.5, outside/],
    [{ actions: [0, 4, 4.1] }, /episode 1, step 1, "actions" has 4.1, outside its space from 0 to 4/, BOUNDED],
    [{ action_masks: rowsOf('10 00 01 01 11') }, /episode 1, step 1, the action mask forbids/],
    [{ terminations: [1, Number.NaN, 0] }, /episode 1, step 0, "terminations" is NaN/],
    [{ observations: rowsOf('12 34 56') }, /episode 0, step 0 on, "observations" has the shape \[2\] where this environment has \[1\]/],
    [{ observations: [1, 2] }, /"observations" has 2 rows; give one for each of the 3 actions, or 5/],
    [{ terminations: undefined }, /no array "terminations" or "dones" that says where episodes end, only observations, actions, rewards/],
    [{ actions: [] }, /there is no episode/],
  ]
  for (const [changes, expected, spaces] of cases) assert.throws(() => read(changes, spaces), expected)
  assert.throws(() => read({}, SPACES, 4e8), /the observations take .*, over the limit/)
  assert.throws(() => withReplayed(small('apex', 'CartPole-v1'), read(), SPACES), /add the array "action_masks"/)
  assert.throws(
    () => spacesOf({ ...small('ppo', 'CartPole-v1'), environment: { id: 'ConnectFour-v0', options: {} } }),
    /not supported with/,
  )
})

test('episodes pass the wrappers, scaled by the statistics of all', () => {
  const wrappers = ['normaliseObservations', 'frameStack', 'rescaleAction', 'clipRewards'].map((id) => ({
    id,
    options: id === 'frameStack' ? { frames: 2 } : {},
  }))
  const { episodes, normalisers } = wrapEpisodes(read({}, BOUNDED), BOUNDED, { ...small('ppo', 'CartPole-v1'), wrappers })
  assert.deepEqual([normalisers[0]!.count, ...normalisers[0]!.mean], [5, 3])
  assertClose(
    observationsOf(episodes[1]!, 2),
    [0, 0, 0, 1, 1, 2].map((apart) => apart / Math.SQRT2),
  )
  assert.deepEqual([...episodes[1]!.actions, ...episodes[1]!.rewards], [-0.5, -1, 1, 1])
})

test('a shuffled item keeps its values, its flag and its action', () => {
  const spaces: Spaces = { ...SPACES, observationSpace: boxSpace([7], 0, 9), actionSpace: { kind: 'discrete', n: 3 } }
  const episodes = read(
    { observations: rowsOf('1234567 1234567 1234567'), actions: [1, 1, 1], action_masks: rowsOf('010 010 010') },
    spaces,
  )
  const guesses = itemGuesses(spaces, episodes)
  assert.deepEqual(guesses, [rowsOf('01 23 45'), rowsOf('03 14 25')])
  const copies = shuffledCopies(episodes, 7, guesses[0]!, seededRandom(1))
    .slice(0, 60)
    .map((copy) => ({ ...copy, observations: observationsOf(copy, 7) }))
  for (const {
    observations,
    actions: [action = 0],
    masks,
  } of copies)
    assert.deepEqual([...observations.subarray(2 * action, 2 * action + 2), observations[6], masks!.indexOf(1)], [3, 4, 7, action])
  assert.equal(new Set(copies.map(({ observations }) => String(observations.subarray(0, 7)))).size, 6)
})

const swing: Player = ([, velocity]) => (velocity! < 0 ? 0 : 2)
const throttle: Player = ([, velocity]) => Float32Array.of(velocity! < 0 ? -1 : 1)

for (const [name, settings, player, least] of [
  ['recurrent', small('ppo', 'MountainCar-v0', {}, { memory: 8 }), swing, -150],
  ['Gaussian', small('ppo', 'MountainCarContinuous-v0'), throttle, 85],
  ['dueling', small('apex', 'MountainCar-v0'), swing, -150],
  ['squashed', small('sac', 'MountainCarContinuous-v0'), throttle, 85],
] as const) {
  test(`a cloned ${name} policy reaches the flag`, async () => {
    const episodes = recorded(makeEnv(settings.environment.id), player, 4, 1)
    const engine = await createEngine('wasm', { deterministic: true })
    const initial = parametersOf(await createLearner(settings))
    const replica = finished(clonePolicy({ episodes, spaces: spacesOf(settings), settings, engine, initial }))
    const { mean } = (await evaluatorFor(settings)).evaluate(replica, { episodes: 10, deterministic: true, seed: 50 })
    assert.ok(mean > least, `${mean}`)
  })
}

/** The first part of the name of each slice that `work` changes. */
function changedBy(learner: LearnerCore, work: () => void): string[] {
  const before = parametersOf(learner)
  work()
  const isChanged = parametersOf(learner).map((value, i) => Number(value !== before[i]))
  const changed = learner.description.slices.filter(({ offset, length }) => isChanged.subarray(offset, offset + length).includes(1))
  return [...new Set(changed.map(({ name }) => name.split('/')[0]!))].sort()
}

/** One iteration of two members with equal shares; both must end with the same digest. */
function iterateInGroup(members: readonly LearnerCore[]): void {
  let answers = members.map(({ member }, rank) => member!.answer({ kind: 'begin', scheduleAt: 0, share: 0.5, rank })!)
  while ('part' in answers[0]!) {
    const [a, b] = answers.map((answer) => (answer as { part: Part }).part) as [Part, Part]
    const total = {
      weight: a.weight + b.weight,
      sums: a.sums.map((sum, i) => sum + b.sums[i]!),
      values: a.values.map((value, i) => (value + b.values[i]!) / 2),
    }
    answers = members.map(({ member }) => member!.answer({ kind: 'continue', total })!)
  }
  assert.deepEqual(answers[0], answers[1])
}

test("PPO's warm-up moves only the critic, and ends at the same step for a resumed member and a newcomer", async () => {
  const settings = small('ppo', 'Pendulum-v1', { environments: 2, rolloutLength: 32, epochs: 2, adaptiveKl: 0.01, criticWarmupSteps: 100 })
  const first = await createLearner(settings)
  const resumed = await createLearner(settings)
  const newcomer = await createLearner({ ...settings, actorSeed: 9 })
  assert.deepEqual(
    changedBy(first, () => first.update()),
    ['value'],
  )
  resumed.restoreState(first.saveState({ replay: false }))
  newcomer.member!.answer({ kind: 'load', ...(resumed.member!.answer({ kind: 'save' }) as { state: GroupState }) })
  const next = () => changedBy(newcomer, () => iterateInGroup([resumed, newcomer]))
  assert.deepEqual([next(), next()], [['value'], ['dense1', 'logStd', 'mean', 'value']])
})

test("SAC's actor waits for the critics, also beside shared replay", async () => {
  const own = { learningStarts: 10, criticWarmupSteps: 10, batchSize: 8, demonstrationShare: 0.25 }
  const settings = { ...small('sac', 'MountainCarContinuous-v0', own), experienceShare: 1 }
  const learner = await createLearner(
    withReplayed(settings, recorded(makeEnv(settings.environment.id), throttle, 1, 1), spacesOf(settings)),
  )
  const until = (steps: number) =>
    changedBy(learner, () => {
      while (learner.steps < steps) learner.update()
    })
  assert.deepEqual([until(20), until(21)], [['critics'], ['critics', 'dense1', 'logStd', 'mean']])
})

test('the last rows of a batch are demonstrated n-step transitions, whose actions are pulled ahead of allowed ones', () => {
  const batch = replayBatch(64, 1, 2)
  const settings = withReplayed({ ...small('apex', 'CartPole-v1'), wrappers: [] }, read({ action_masks: rowsOf('10 11 11 11 11') }), SPACES)
  const rows = DemonstratedRows.of(settings, batch, { demonstrationShare: 0.25, nStep: 2, gamma: 0.5 })!
  rows.sample(seededRandom(1))
  const pulls = (steps: number) => {
    const dQ = new Float32Array(128).fill(1)
    rows.imitateChoices(new Float32Array(128), new Float32Array(64).fill(1), dQ, steps)
    return batch.actions.map((action, i) => Math.sign(1 - dQ[2 * i + action]!))
  }
  const columns = [batch.observations, batch.actions, batch.rewards, batch.discounts, batch.nextObservations, pulls(0), pulls(500)]
  const texts = Array.from(batch.slots, (_, i) => columns.map((column) => column[i]).join(' '))
  assert.deepEqual(new Set(texts.slice(0, 48)), new Set(['0 0 0 0 0 0 0']))
  assert.deepEqual(new Set(texts.slice(48)), new Set(['1 0 1 0 1 0 0', '3 1 4 0.25 5 1 0', '4 0 4 0.5 5 1 0']))
})

test('demonstrations set what the algorithm has and the user did not give', () => {
  const set = (algorithm: string, given: string[] = []) => {
    const { criticWarmupSteps, demonstrationShare } = withDemonstrations(
      {},
      { algorithm, given, isCloned: true },
      { horizonSteps: 200_000 },
    )
    return `${criticWarmupSteps ?? '-'} ${demonstrationShare ?? '-'}`
  }
  assert.deepEqual(
    [set('ppo'), set('sac'), set('apex'), set('a2c'), set('ppo', ['criticWarmupSteps'])],
    ['20000 -', '3000 0.25', '- 0.25', '- -', '0 -'],
  )
})
