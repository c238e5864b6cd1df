/** Which of its environments a peer steps, for every kind of environment and every way to cooperate. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sizerOf } from '../../src/learn/machine/run-sizes.ts'
import type { Sizer } from '../../src/learn/sizes/sizer.ts'
import { fragmentWith, steppedEnvironments } from '../../src/learn/sizes/sizes.ts'
import type { LearnerSettings } from '../../src/ports/learner-settings.ts'
import { machineOf, settingsOfFlags } from '../support/machine.ts'

const PEERS = 4
const ENVIRONMENTS = 8

function settingsOf(machine: object, set: string[] = [], options = {}): LearnerSettings {
  const settings = settingsOfFlags({ env: 'CartPole-v1', algo: 'ppo', preset: 'modern', until: 'total=100k', set })
  return { ...settings, environment: { ...settings.environment, options }, machine: machineOf({ environments: ENVIRONMENTS, ...machine }) }
}

/** The settings of each kind, and the environments that one of four equal peers steps. */
const KINDS = {
  'computing, where fewer environments are as fast': [settingsOf({}), 2],
  'waiting, each in a worker of its own': [settingsOf({ workers: ENVIRONMENTS }), ENVIRONMENTS],
  asynchronous: [settingsOf({ step: { waitsTogether: true } }), ENVIRONMENTS],
  'a vector': [settingsOf({ wholeVectors: true }), ENVIRONMENTS],
  'numbered instances': [settingsOf({}, [], { file: 'prices-{index}.csv' }), ENVIRONMENTS],
  'a given n_envs': [settingsOf({}, [`n_envs=${ENVIRONMENTS}`]), ENVIRONMENTS],
  'a given n_envs and n_steps': [settingsOf({}, [`n_envs=${ENVIRONMENTS}`, 'n_steps=64']), ENVIRONMENTS],
  'computing, with a given n_steps': [settingsOf({}, ['n_steps=64']), 2],
  'asynchronous, with a given n_steps': [settingsOf({ step: { waitsTogether: true } }, ['n_steps=64']), ENVIRONMENTS],
} as const

const WAYS = {
  alone: (sizer: Sizer) => sizer.alone(),
  gossip: (sizer: Sizer) => Object.assign(sizer, { division: { peers: PEERS, leastSteps: 0, shortens: false } }).alone(),
  group: (sizer: Sizer) => Object.assign(sizer, { groupDemand: sizer.demand.map((each) => PEERS * each) }).inGroup(1 / PEERS),
}

for (const [kind, [settings, inSwarm]] of Object.entries(KINDS))
  for (const [way, sizesOf] of Object.entries(WAYS))
    test(`${way}, ${kind}`, () => {
      const sizer = sizerOf(settings)
      const sizes = sizesOf(sizer)
      const stepped = steppedEnvironments(sizes, ENVIRONMENTS, sizer.leastEach)
      assert.equal(stepped, way === 'alone' ? ENVIRONMENTS : inSwarm)
      // Five eighths of the 64 steps that a peer alone makes in each environment.
      assert.ok(fragmentWith(sizes, ENVIRONMENTS, stepped) >= 40)
    })

for (const kind of ['asynchronous', 'numbered instances', 'a given n_envs', 'a vector'] as const)
  test(`in a group, a member that is three times slower makes a third of the steps: ${kind}`, () => {
    const [settings] = KINDS[kind]
    const [fast, slow] = [3 / 8, 1 / 8].map((share) => {
      const sizer = sizerOf(settings)
      sizer.groupDemand = [PEERS * sizer.demand[0], PEERS * sizer.demand[1]]
      return fragmentWith(sizer.inGroup(share), ENVIRONMENTS, ENVIRONMENTS)
    })
    assert.deepEqual([fast, slow], [60, 20])
  })

test("a joiner keeps the creator's n_envs, although a manifest with a given n_steps does not say what was given", () => {
  const settings = { ...settingsOf({ environments: 3 }, ['n_envs=3', 'n_steps=32']), chosen: [] }
  for (const sizesOf of Object.values(WAYS)) {
    const sizer = sizerOf(settings)
    assert.equal(steppedEnvironments(sizesOf(sizer), 3, sizer.leastEach), 3)
  }
})
