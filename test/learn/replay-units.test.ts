/** Ape-X keeps raw transitions, and learns from them in normalised units, also with actor threads and other peers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RunningMoments } from '../../src/envs/wrappers/moments.ts'
import { ValueNormaliser } from '../../src/envs/wrappers/values/normaliser.ts'
import { mailboxBytes, StatisticsMailbox } from '../../src/learn/collect/threads/statistics-mailbox.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { RewardUnits } from '../../src/learn/replay/units.ts'
import type { SharedTransitions } from '../../src/ports/experience.ts'
import { defaultSettings } from '../support/tank.ts'
import { assertClose } from './helpers.ts'

/** Rewards have the mean 10, and returns the deviation 2. */
function unitsOf(lengthsVary: boolean): RewardUnits {
  const values = new ValueNormaliser({ gamma: 0.5, popArt: false }, [], 1)
  values.moments[0].add(Float64Array.of(10, Number(lengthsVary), 0), 1)
  values.moments[1].add(Float64Array.of(-2, 4, 2, 4), 2)
  return new RewardUnits({ values, scaleRewards: null }, 0.5, 3)
}

function applied(units: RewardUnits): number[] {
  // Three steps, two steps before a time limit, and a step that terminates.
  const [rewards, discounts] = [Float32Array.of(19.5, 19, 16), Float32Array.of(0.125, 0.25, 0)]
  units.apply(rewards, discounts)
  return [...rewards, ...discounts]
}

test('the centre is taken from every step of a transition, also where a search has changed gamma', () => {
  const units = unitsOf(false)
  assertClose(applied(units), [(19.5 - 17.5) / 2, (19 - 15) / 2, (16 - 10) / 2, 0.125, 0.25, 0])
  // The actor computed 19.5 + 0.125 * 8 - 3.
  assertClose([units.tdError(17.5, 19.5, 0.125)], [1 + 0.125 * 8 - 3])
  units.gamma = 0.9
  assertClose(applied(units), [1, 2, 3, 0.729, 0.81, 0])
})

test('where lengths vary, the mean value of 20 is taken from the targets instead', () => {
  assertClose(applied(unitsOf(true)), [(19.5 - 17.5) / 2, (19 - 15) / 2, (16 - 20) / 2, 0.125, 0.25, 0])
})

for (const gamma of [0.9, 1])
  test(`with gamma ${gamma}, shared transitions are raw, their priorities ignore an offset, and one that terminates has a single step`, async () => {
    const offered = async (rewardOffset: number) => {
      const options = { length: 10, terminates: true, observationOffset: 500, rewardOffset }
      const settings = defaultSettings('apex', { id: 'Toy/Tank', options }, 1_000, { gamma, nStep: 3 }, { layers: [8] })
      const learner = await createLearner({ ...settings, experienceShare: 1 })
      while (learner.steps < 400) learner.update()
      const transitions = learner.offerExperience(400) as SharedTransitions
      learner.dispose()
      return transitions
    }
    const [usual, shifted] = [await offered(0), await offered(100)]
    assert.ok(shifted.observations.every((value) => value >= 500))
    const last = shifted.rewards.filter((_, i) => shifted.discounts[i] === 0)
    assert.ok(last.length > 20 && last.every((reward) => Math.abs(reward - 100) <= 1), String(last))
    assertClose(shifted.tdErrors, usual.tdErrors, 1e-2, 1e-2)
  })

test('every sample of an actor thread is counted once, and its warning arrives once', () => {
  const [learner, actor] = [new RunningMoments(1), new RunningMoments(1)]
  const buffer = new SharedArrayBuffer(mailboxBytes([learner]))
  const [ofLearner, ofActor] = [new StatisticsMailbox(buffer, [learner]), new StatisticsMailbox(buffer, [actor])]
  const [waiting, heard] = [[['gave −1']] as [string][], [] as string[]]
  learner.add(Float64Array.of(1), 1)
  for (const sample of [2, 3, 6]) {
    actor.add(Float64Array.of(sample), 1)
    // A second call finds that it is the other side's turn.
    for (let i = 0; i < 2; i++) ofLearner.collect((finding) => heard.push(finding))
    for (let i = 0; i < 2; i++) ofActor.deliver(waiting)
  }
  ofLearner.collect((finding) => heard.push(finding))
  for (const { count, mean, m2 } of [learner.own(), actor.all()]) assertClose([count, ...mean, ...m2], [4, 3, 14])
  assert.deepEqual(heard, ['gave −1'])
})
