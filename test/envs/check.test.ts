import assert from 'node:assert/strict'
import { test } from 'node:test'
import { make } from '../../scripts/examples/my-env.ts'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import type { Environment, StepResult } from '../../src/envs/contract/types.ts'
import { adaptEnvironment } from '../../src/envs/javascript/adapting/adapt.ts'
import { makeEnv } from '../../src/envs/registry.ts'
import { checkEnvironment } from '../../src/envs/rehearsal/check/check.ts'

test('good environments have no problems', () => {
  assert.deepEqual(
    checkEnvironment(() => adaptEnvironment(make(), 'Corridor')),
    [],
  )
  for (const id of ['CartPole-v1', 'Pendulum-v1', 'MinAtar/Seaquest-v0', 'Spread-v0', 'LunarLander-v3']) {
    assert.deepEqual(
      checkEnvironment(() => makeEnv(id)),
      [],
      id,
    )
  }
})

const good: StepResult = { observation: Float32Array.of(0.5), reward: 0, terminated: false, truncated: false, info: {} }

/** A trivial environment with some of it replaced. */
function broken(part: object): () => Environment {
  const made = () => ({
    observationSpace: boxSpace([1], 0, 1),
    actionSpace: { kind: 'discrete', n: 2 },
    reset: () => ({ observation: Float32Array.of(0), info: {} }),
    step: () => ({ ...good, observation: Float32Array.of(0.5) }),
    close() {},
    ...part,
  })
  return () => adaptEnvironment(made(), 'Test')
}

let shared = 0
let moves = 0
const again = Float32Array.of(0.5)
const cases: Record<string, [object, string]> = {
  'no step': [{ step: undefined }, 'What was made as "Test" is no environment: it has no method step().'],
  'no space': [
    { observationSpace: undefined },
    "observationSpace must be a space, such as { kind: 'discrete', n: 4 } or { kind: 'box', shape: [2], low: 0, high: 1 }.",
  ],
  'no actions': [{ actionSpace: { kind: 'discrete', n: 0 } }, 'actionSpace.n must be an integer of at least 1, but it is 0.'],
  'bounds crossed': [{ observationSpace: boxSpace([1], 1, 0) }, 'observationSpace has no values at element 0: low is 1, high is 0.'],
  'bounds of another size': [
    { observationSpace: { ...boxSpace([1], 0, 1), shape: [2] } },
    'observationSpace.low must be a number, or a list of 2, but it is a list of 1.',
  ],
  'bad shape': [
    { observationSpace: { ...boxSpace([1], 0, 1), shape: [0] } },
    'observationSpace.shape must be a list of integers of at least 1, but it is [0].',
  ],
  'reset throws': [
    {
      reset() {
        throw new Error('no disk')
      },
    },
    'reset() threw "no disk".',
  ],
  'no numbers': [
    { step: () => ({ ...good, observation: ['0.5'] }) },
    'The environment returned an observation that is not made of numbers, but its space has 1; correct one of them.',
  ],
  'not finite': [
    { step: () => ({ ...good, observation: Float32Array.of(Number.NaN) }) },
    "Element 0 of the environment's observation is NaN, not a finite number.",
  ],
  'out of bounds': [
    { step: () => ({ ...good, observation: Float32Array.of(2) }) },
    'step() returned an observation outside observationSpace: element 0 is 2, outside 0 to 1.',
  ],
  'wrong length': [
    { reset: () => ({ observation: new Float32Array(3), info: {} }) },
    'The environment returned an observation of 3 numbers, but its space has 1; correct one of them.',
  ],
  'same array': [
    { step: () => ({ ...good, observation: again }) },
    'step() returned the very array that it returned before; return a new one each time.',
  ],
  'no reward': [
    { step: () => ({ ...good, observation: Float32Array.of(0.5), reward: undefined }) },
    'The environment returned the reward undefined, not a finite number; correct its step().',
  ],
  'a promise': [
    { step: async () => good },
    'step() returned a promise, which cannot be awaited here. Training awaits an environment that returns promises from its first calls on; if this one does so only sometimes, declare step() async.',
  ],
  'a promise that lacks its await': [
    { step: () => ({ ...good, terminated: Promise.resolve(false) }) },
    'step() returned a promise as its terminated; declare step() async, and await that value.',
  ],
  'a forbidden move': [
    {
      step() {
        if (moves++ > 0) throw new Error('cell 4 is taken')
        return { ...good }
      },
    },
    'Where the rules forbid an action, say so in info.actionMask, with true for each one that is allowed: then it is never taken.',
  ],
  'shared state': [
    { step: () => ({ ...good, observation: Float32Array.of((shared++ % 700) / 700) }) },
    'Two environments with the same seed differ; share no state between them and use no Math.random.',
  ],
  'half a save': [{ saveState: () => new Uint8Array(0) }, 'saveState() and restoreState() belong together: offer both or neither.'],
  'empty picture': [
    { render: () => ({ left: 0, right: 0, bottom: 0, top: 1, shapes: [] }) },
    'render() must return a frame: { left, right, bottom, top, background, shapes } with left < right and bottom < top.',
  ],
}

for (const [name, [part, sentence]] of Object.entries(cases)) {
  test(`what is wrong is said: ${name}`, () => {
    const problems = checkEnvironment(broken(part))
    assert.ok(problems.includes(sentence), `${JSON.stringify(problems)} lacks "${sentence}"`)
  })
}

test('what cannot be used has nothing to do with rules', () => {
  let steps = 0
  const problems = checkEnvironment(
    broken({ step: () => ({ ...good, observation: Float32Array.of(0), reward: steps++ > 0 ? Number.NaN : 1 }) }),
  )
  assert.deepEqual(problems, ['The environment returned the reward NaN, not a finite number; correct its step().'])
})

test('a state that is not saved whole is found', () => {
  const forgetful = (): Environment => {
    let steps = 0
    return {
      observationSpace: boxSpace([1], 0, 1),
      actionSpace: { kind: 'discrete', n: 2 },
      close() {},
      reset() {
        steps = 0
        return { observation: Float32Array.of(0), info: {} }
      },
      step: () => ({ ...good, observation: Float32Array.of(++steps / 1000) }),
      saveState: () => new Uint8Array(1),
      restoreState() {},
    }
  }
  assert.deepEqual(checkEnvironment(forgetful), [
    'After restoreState() the environment does not continue as the saved one does; save everything that matters.',
  ])
})

test('a factory that throws or returns nothing is no crash', () => {
  assert.deepEqual(
    checkEnvironment(() => {
      throw new Error('no licence')
    }),
    ['The factory threw "no licence".'],
  )
  assert.deepEqual(
    checkEnvironment(() => adaptEnvironment(null, 'Test')),
    ['What was made as "Test" is no environment: it is null.'],
  )
})
