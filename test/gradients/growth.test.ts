/** A group enlarges its minibatches before it leaves a machine out. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { againstGroup } from '../../src/cooperation/choose.ts'
import { agreedGrowth, withBestGrowth } from '../../src/cooperation/group-growth.ts'
import { allReduceOf, transferMs } from '../../src/cooperation/group-time.ts'
import { sumOf } from '../../src/learn/algorithms/reducing.ts'
import { createLearner } from '../../src/learn/learner.ts'
import type { Part } from '../../src/ports/group.ts'
import { settingsOfFlags } from '../support/machine.ts'

const LAN = { latencyMs: 0.5, msPerByte: 8e-6 }
const ITERATION = { steps: 4_096, updates: 8, exchanges: 9 }

function factsOf(members: number, stepsPerSecond: number) {
  const ownMs = (1_000 * ITERATION.steps) / stepsPerSecond
  return { ...ITERATION, values: 39_565, link: LAN, ownMs, othersMs: Array(members - 1).fill(ownMs), overlap: 0 }
}
const next = (runSteps: number, room = 2) => ({ ...ITERATION, growing: { rollout: ITERATION.steps, runSteps, room } })

test('a run of 10M steps admits eight hosts one after another, which it would not without growth', () => {
  for (const speed of [12_100, 50_000]) {
    assert.equal(againstGroup(factsOf(8, speed)), 'slow_exchange')
    for (let members = 2; members <= 8; members++) assert.equal(againstGroup(withBestGrowth(factsOf(members, speed), next(1e7, 4))), null)
  }
})

test('minibatches do not grow for slow steps, with given sizes, beyond the memory, or to fewer than 100 iterations', () => {
  const fast = factsOf(8, 500_000)
  const cases = [
    withBestGrowth(factsOf(8, 40), next(1e7)),
    withBestGrowth(fast, ITERATION),
    withBestGrowth(fast, next(1e9, 0.55)),
    withBestGrowth(fast, next(250 * ITERATION.steps)),
  ]
  assert.deepEqual(
    cases.map(({ growth }) => growth),
    [1, 1, 4, 2],
  )
})

test("peers gossip if their environments would enlarge a short run's rollout, and form a group in a long run", () => {
  const against = (runSteps: number, leastSteps: number) => {
    const growing = { ...next(runSteps).growing, leastSteps }
    return againstGroup(withBestGrowth({ ...factsOf(4, 100), gossips: true }, { ...ITERATION, growing }))
  }
  const [share, short, long] = [ITERATION.steps / 4, 100 * ITERATION.steps, 1_000 * ITERATION.steps]
  assert.deepEqual([against(short, share), against(short, 2.5 * share), against(long, 2.5 * share)], [null, 'large_rollout', null])
})

test('members take the largest growth that one of them wants and all have room for', () => {
  const agreed = (...members: number[][]) =>
    agreedGrowth(members.map(([share, wanted, room]) => ({ share, growth: { wanted, room } })) as never)
  assert.equal(agreed([0.5, 1, 2], [0.5, 3, 2]), 3)
  assert.equal(agreed([0.9, 1, 2], [0.1, 8, 2]), 2)
  assert.equal(agreed([0.5, 1e9, 1e9], [0.5, 1, 1e9]), 24)
  assert.equal(agreedGrowth([{ share: 0.5 }, { share: 0.5, growth: { wanted: 4, room: 2 } }]), 1)
})

test('a stream carries one window of 1 MiB in a round trip', () => {
  const far = { latencyMs: 40, msPerByte: 8e-6 }
  // 3.4 MB fill three windows, and 96 MB fill 91.
  assert.equal(allReduceOf(2, 1_700_000, far).linkMs, 40 + 3 * 80)
  assert.equal(transferMs(96e6, 1, far), 40 + 91 * 80)
  assert.equal(transferMs(1e6, 1, far), 48)
})

for (const [name, set] of Object.entries({ 'a dense network': [], 'a policy lag': ['policyLag=1'], 'a GRU': ['memory=8'] })) {
  test(`grown iterations have more steps in as many updates, and members stay equal: ${name}`, async () => {
    const flags = { env: 'CartPole-v1', algo: 'ppo', preset: 'modern', set: ['layers=8', 'horizonSteps=25600', ...set] }
    const cores = await Promise.all(['a', 'b'].map((id) => createLearner(settingsOfFlags(flags, id))))
    const stateOf = (rank: number) => cores[rank]!.member!.answer({ kind: 'save' })
    for (const { member } of cores) member!.answer({ kind: 'load', ...stateOf(0) } as never)
    const made = [2, 1.5, 1].map((growth) => {
      const { scheduleSteps, updates } = cores[0]!
      let answers = cores.map(({ member }, rank) => member!.answer({ kind: 'begin', rank, share: 0.5, scheduleAt: 0, growth })!)
      while ('part' in answers[0]!) {
        const parts = answers.map((answer) => (answer as { part: Part }).part)
        const total = sumOf(parts, parts[0]!)
        if (total.values.length > 0) assert.equal(total.weight, 128 * growth)
        answers = cores.map(({ member }) => member!.answer({ kind: 'continue', total })!)
      }
      assert.deepEqual(stateOf(0), stateOf(1))
      return `${cores[0]!.scheduleSteps - scheduleSteps} in ${cores[0]!.updates - updates}`
    })
    assert.deepEqual(made, ['512 in 8', '384 in 8', '256 in 8'])
  })
}
