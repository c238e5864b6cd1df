/** Signals that fill a small part of their bounds or have a large offset, each beside the environments that only look like that. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { layout } from '../../src/engines/layout/layout.ts'
import type { DeclaredSpace } from '../../src/envs/contract/declared.ts'
import { OFFSETS, subtractOffsets } from '../../src/envs/contract/options/offsets.ts'
import { makeEnv, registerEnv } from '../../src/envs/registry.ts'
import { addedOptions } from '../../src/envs/rehearsal/plays.ts'
import { usersPolicy } from '../../src/policies/forms/own-policy.ts'
import { policyFacts } from '../../src/policies/policy-facts.ts'
import { policyOf } from '../../src/policies/trained-policy.ts'
import { seededRandom } from '../../src/util/random.ts'
import { findingsOf } from '../support/rehearsal.ts'
import { planOverPreset } from '../support/task-plan.ts'

/** `drawn` is uniform in -1 to 1 and new at each step, `ofEpisode` at each reset. `walked` sums the actions as -1 and 1. */
type Observe = (state: { drawn: number; ofEpisode: number; step: number; walked: number }) => unknown

const box = (shape: number[], low = 0, high = 1): DeclaredSpace => ({ kind: 'box', shape, low, high })
const dict = (spaces: Record<string, DeclaredSpace>): DeclaredSpace => ({ kind: 'dict', spaces })
const open = (...shape: number[]) => box(shape, Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY)
const NORTH = 5_334_000.1

let registered = 0

function shows(observationSpace: DeclaredSpace, observe: Observe, steps = 10, members = {}): string {
  const id = `Signal${registered++}`
  registerEnv(id, {
    make() {
      let random = seededRandom(0, 'signal')
      let state = { ofEpisode: 0, step: 0, walked: 0 }
      const observation = () => observe({ ...state, drawn: 2 * random.uniform() - 1 })
      return {
        ...members,
        observationSpace,
        actionSpace: { kind: 'discrete', n: 2 },
        reset({ seed }) {
          if (seed !== undefined) random = seededRandom(seed, 'signal')
          state = { ofEpisode: 2 * random.uniform() - 1, step: 0, walked: 0 }
          return { observation: observation() }
        },
        step(action: number) {
          state = { ...state, step: state.step + 1, walked: state.walked + 2 * action - 1 }
          return { observation: observation(), reward: 0, terminated: state.step === steps, truncated: false }
        },
      }
    },
  })
  return id
}

function planOf(environment: string, more = {}) {
  const survey = findingsOf(environment)
  const environmentOptions = addedOptions(survey)
  return {
    environmentOptions,
    ...planOverPreset({ algorithm: 'ppo', environment, environmentOptions, hyperparameters: {}, survey, ...more }),
  }
}

/** The parts whose bounds are opened, and the number of values that the observation normaliser has. */
function normalised(id: string, more = {}): [unknown[], number] {
  const { wrappers, normaliserSizes } = planOf(id, more)
  const opened = wrappers.filter((wrapper) => wrapper.id === 'openBounds').map(({ options }) => options.part)
  return [opened, wrappers.some((wrapper) => wrapper.id === 'normaliseObservations') ? normaliserSizes.at(-1)! : 0]
}

const price = (drawn: number) => 0.6 + 0.002 * drawn

test('a narrow signal gets the plan that other bounds would give it', () => {
  const [unit, wide] = [0, -1].map((low) => planOf(shows(box([1], low), ({ drawn }) => [price(drawn)])))
  assert.deepEqual(unit!.wrappers, [{ id: 'openBounds', options: { part: 0 } }, ...wide!.wrappers])
  assert.deepEqual([unit!.network, unit!.hyperparameters], [wide!.network, wide!.hyperparameters])
})

test('a narrow signal is found however it is drawn', () => {
  const signals: Record<string, [Observe, number]> = {
    'once in a long episode': [({ ofEpisode }) => [price(ofEpisode)], 1_000],
    'near 0': [({ drawn }) => [1e-4 * (1 + drawn)], 10],
    'with two values': [({ drawn }) => [price(Math.sign(drawn))], 1_000],
    'as a count that cannot get far': [({ walked }) => [0.6 + 1e-4 * walked], 10],
  }
  for (const [name, [observe, steps]] of Object.entries(signals))
    assert.deepEqual(normalised(shows(box([1]), observe, steps)), [[0], 1], name)
})

test('beside a narrow signal, one-hot and image parts stay as they are', () => {
  const parts = dict({ day: { kind: 'discrete', n: 7 }, camera: box([8, 8], 0, 255), price: box([1]), speed: open(2) })
  const id = shows(parts, ({ drawn, step }) => ({
    day: step % 7,
    camera: Array(64).fill(20 * step),
    price: [price(drawn)],
    speed: [1, drawn],
  }))
  assert.deepEqual(normalised(id), [[2], 3])
  const rows = shows({ kind: 'sequence', space: box([2]) }, ({ drawn, step }) => Array(1 + (step % 3)).fill([price(drawn), step / 10]))
  assert.deepEqual(normalised(rows), [[0], 5])
})

test('flags, constants, slow counters and a quiet cell get no normaliser', () => {
  const sound: Record<string, string> = {
    'flags and a constant': shows(box([3]), ({ drawn }) => [Number(drawn > 0), Number(drawn > 0.99), 0.6]),
    'a wide value for each long episode': shows(box([1]), ({ ofEpisode }) => [0.5 + ofEpisode / 2], 150),
    'a clock': shows(box([1]), ({ step }) => [step / 10_000], 10_000),
    'a position that random actions hardly move': shows(box([1]), ({ walked }) => [0.5 + walked / 2_000], 1_000),
    'wear that differs between episodes': shows(box([1]), ({ ofEpisode, drawn }) => [0.2 + ofEpisode / 6 + drawn / 500], 1_000),
    'rounding errors': shows(box([1]), ({ drawn }) => [Math.fround(0.6 + 6e-8 * drawn)]),
    'a grid': shows(box([8, 8]), ({ drawn }) => Array.from({ length: 64 }, (_, i) => (i === 0 ? price(drawn) : Math.abs(drawn)))),
  }
  for (const [name, id] of Object.entries(sound)) assert.deepEqual(normalised(id), [[], 0], name)
})

test('a run that starts from a policy keeps its treatment of bounds', () => {
  const [narrow, filled] = [price, Math.abs].map((value) => shows(box([1]), ({ drawn }) => [value(drawn)])) as [string, string]
  assert.deepEqual(normalised(narrow, { source: planOf(filled) }), [[], 0])
  assert.deepEqual(normalised(filled, { source: planOf(narrow) }), [[0], 1])
})

/** The inputs that get an offset. */
const shifted = (id: string) => findingsOf(id).offsets?.map(([input]) => input)

test('an input with a large offset arrives with its signal', () => {
  const id = shows(box([2], 0, 6e6), ({ drawn, step }) => [drawn + 1, NORTH + 0.001 * step])
  const options = addedOptions(findingsOf(id))
  assert.deepEqual(options, { [OFFSETS]: [[1, 5_334_000]] })
  const environment = makeEnv(id, options)
  assert.equal(environment.reset({ seed: 1 }).observation[1], Math.fround(NORTH - 5_334_000))
  assert.equal(environment.step(0).observation[1], Math.fround(NORTH + 0.001 - 5_334_000))
  assert.deepEqual([...environment.observationSpace.low], [0, Number.NEGATIVE_INFINITY])
})

test('offsets are found for latitudes, times, episodes, tables and Sequences', () => {
  assert.deepEqual(shifted(shows(open(2), ({ drawn, step }) => [48.137154 + 1e-6 * drawn, 1.7e9 + step])), [0, 1])
  assert.deepEqual(shifted(shows(open(1), ({ ofEpisode }) => [NORTH + 0.1 * ofEpisode], 1_000)), [0])
  const table = findingsOf(shows(open(2, 2), ({ drawn }) => [NORTH + 0.1 * drawn, drawn, NORTH + 500 * drawn, drawn])).offsets!
  assert.deepEqual(
    table,
    [0, 2].map((input) => [input, table[0]![1]]),
  )
  const parts = dict({ rows: { kind: 'sequence', space: open(2) }, own: open(1) })
  assert.deepEqual(shifted(shows(parts, ({ drawn }) => ({ rows: [[drawn, NORTH + 0.1 * drawn]], own: [NORTH - 0.1 * drawn] }))), [1, 2])
})

test('large constants, large changes and values that were float32 already get no offset and no refusal', () => {
  const id = shows(open(5), ({ drawn, ofEpisode }) => [
    NORTH,
    9.81,
    NORTH + 1e4 * drawn,
    Math.fround(NORTH + drawn),
    NORTH * (2 + ofEpisode),
  ])
  const { offsets, rounded } = findingsOf(id)
  assert.deepEqual([offsets, rounded], [undefined, undefined])
})

test('a signal that no offset can keep is a finding', () => {
  const cities = shows(open(1), ({ drawn, ofEpisode }) => [(ofEpisode > 0 ? NORTH : 9e6) + 0.1 * drawn])
  assert.equal(findingsOf(cities).rounded?.why, 'far apart')
  const lane = shows(open(1), ({ drawn }) => [NORTH + 0.1 * drawn])
  assert.equal(findingsOf(lane, { [OFFSETS]: [] }).rounded?.why, 'inherited')
  assert.equal(findingsOf(lane, { [OFFSETS]: [[0, NORTH + 20]] }).rounded, undefined)
})

test('both goals get one offset, and computeReward gets them without it', () => {
  const given: number[] = []
  const computeReward = (achieved: number[], desired: number[]) => given.push(achieved[0]!, desired[0]!)
  const goals = dict({ achievedGoal: open(1), desiredGoal: open(1) })
  const id = shows(goals, ({ step, ofEpisode }) => ({ achievedGoal: [NORTH + 0.01 * step], desiredGoal: [NORTH + 9e3 * ofEpisode] }), 10, {
    computeReward,
  })
  const options = addedOptions(findingsOf(id))
  assert.deepEqual(
    options[OFFSETS],
    [0, 1].map((input) => [input, 5_334_000]),
  )
  makeEnv(id, options).computeRewards!(Float32Array.of(0.125, 0.0625), [new Uint8Array(0)])
  assert.deepEqual(given.slice(-2), [5_334_000.125, 5_334_000.0625])
})

test('offsets are subtracted from the rows of a Sequence that are present, however many there are', () => {
  const beyond = [[3, 13]]
  const row = Float64Array.of(7, 1, 11, 1, 0, 0, 0, 105)
  subtractOffsets(
    row,
    [
      [2, 10],
      [3, 100],
    ],
    [{ name: 'rows', from: 1, rows: 2, columns: 2 }],
    beyond,
  )
  assert.deepEqual([[...row], beyond], [[7, 1, 1, 1, 0, 0, 0, 5], [[3, 3]]])
})

test("a user's policy sees in flat and nested observations what training saw", () => {
  const id = shows(dict({ north: open(1), speed: open(1) }), ({ drawn }) => ({ north: [NORTH + 0.1 * drawn], speed: [drawn] }))
  const { environmentOptions: options, network } = planOf(id)
  const origin = { run: 'a', version: 1, steps: 1, returnMean: null }
  const facts = policyFacts({ environment: { id, options }, wrappers: [], algorithm: 'ppo', network, normalisers: [], ...origin })
  const file = { facts, parameters: Float32Array.from({ length: layout(network).parameterCount }, (_, i) => Math.sin(i) / 4) }
  const [trained, other] = [0.05, 0.06].map((north) => policyOf(file).value([NORTH + north - facts.offsets![0]![1], 0.5]))
  assert.notEqual(trained, other)
  assert.equal(usersPolicy(file).value({ north: [NORTH + 0.05], speed: [0.5] } as never), trained)
  assert.equal(usersPolicy(file, { forms: 'flat' }).value([NORTH + 0.05, 0.5]), trained)
})
