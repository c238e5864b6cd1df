/** Members with unequal shares, and a peer's shards, make the update of one learner that is handed all their samples. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import { RunningMoments } from '../../src/envs/wrappers/moments.ts'
import { Minibatches, type Samples } from '../../src/learn/algorithms/minibatches.ts'
import { sumOf } from '../../src/learn/algorithms/reducing.ts'
import { Rollout } from '../../src/learn/collect/rollout.ts'
import { createLearner } from '../../src/learn/learner.ts'
import type { LearnerCore } from '../../src/learn/learner-core.ts'
import type { Part } from '../../src/ports/group.ts'
import { NATIVE_BUILDS } from '../support/kernel-builds.ts'
import { inlineShards, inShards, SMALL_PPO as PPO, SMALL_RUNS, settingsOfFlags } from '../support/machine.ts'

/** With the general defaults, members step fewer environments only if their number was not given. */
const RUNS = {
  ...SMALL_RUNS,
  'the adaptive PPO': { ...SMALL_RUNS['the adaptive PPO'], set: ['rolloutLength=32', 'batchSize=128', 'epochs=2'] },
}

const ENGINES = (['deterministic', 'relaxed', ...NATIVE_BUILDS.toReversed()] as const).map((kernels) =>
  createWasmEngine({ deterministic: false, kernels }),
)
/** In sixteenths. */
const SHARES = [
  [12, 4],
  [8, 6, 2],
  [4, 3, 2, 2, 2, 1, 1, 1],
]

function learner(flags: Record<string, unknown>, rank: number) {
  return createLearner(settingsOfFlags(flags, `peer ${rank}`), ENGINES[rank % ENGINES.length])
}

function stateOf(core: LearnerCore) {
  const answer = core.member!.answer({ kind: 'save' })
  assert.ok(answer !== null && 'state' in answer)
  return answer.state
}

async function group(flags: Record<string, unknown>, shares: number[]) {
  const cores = await Promise.all(shares.map((_, rank) => learner(flags, rank)))
  for (const core of cores) core.member!.answer({ kind: 'load', state: stateOf(cores[0]!) })
  const iterate = () => {
    let answers = cores.map(({ member }, rank) => member!.answer({ kind: 'begin', rank, share: shares[rank]! / 16, scheduleAt: 0 })!)
    let exchanges = 0
    for (; 'part' in answers[0]!; exchanges++) {
      const parts = answers.map((answer) => (answer as { part: Part }).part)
      const total = sumOf(parts, parts[0]!)
      answers = cores.map(({ member }) => member!.answer({ kind: 'continue', total })!)
    }
    assert.equal(exchanges, cores[0]!.description.group!.exchanges)
    for (const core of cores) assert.deepEqual(stateOf(core), stateOf(cores[0]!))
  }
  return { cores, iterate }
}

function assertSameMove(start: Float32Array, expected: Float32Array, actual: Float32Array) {
  const distance = (a: Float32Array) => Math.sqrt(start.reduce((sum, _, i) => sum + (a[i]! - expected[i]!) ** 2, 0))
  assert.ok(distance(actual) < 1e-3 * distance(start), `${distance(actual)} apart after a move of ${distance(start)}`)
}

const joined = (arrays: readonly ArrayLike<number>[]) => arrays.flatMap((array) => Array.from(array))

for (const [kind, runs] of Object.entries({ members: RUNS, shards: SMALL_RUNS })) {
  for (const [name, flags, shares] of Object.entries(runs).flatMap((run) => SHARES.map((shares) => [...run, shares] as const))) {
    test(`${shares.length} ${kind} make one learner's update: ${name}`, async (t) => {
      const { cores, iterate } = await (kind === 'members'
        ? group(flags, shares)
        : inlineShards(inShards(settingsOfFlags(flags), shares.length)))
      const one = await learner(flags, 0)
      const start = stateOf(one).values.subarray(0, one.description.parameterCount)
      const { estimate } = Rollout.prototype
      const { shuffle, take } = Minibatches.prototype
      const rollouts: (Omit<Samples, 'logProbs'> & Pick<Rollout, 'logProbs'>)[] = []
      const epochs: Samples[][] = []
      const estimating = t.mock.method(Rollout.prototype, 'estimate', function (this: Rollout, ...args: Parameters<typeof estimate>) {
        estimate.apply(this, args)
        // With an adaptive lambda, a first call estimates the longer trace.
        if (rollouts.at(-1)?.observations === this.observations) rollouts.pop()
        rollouts.push({ ...this, advantages: args[1].slice(), returns: args[2].slice() })
      })
      const shuffling = t.mock.method(Minibatches.prototype, 'shuffle', function (this: Minibatches) {
        shuffle.call(this)
        epochs.push(this.all.map((_, i) => ({ ...this.all[i]!, ...copied(take.call(this, i)) })))
      })
      iterate()
      assert.equal(cores[0]!.scheduleSteps, one.description.group!.steps)

      // The one learner gets their samples, and deals them into the same minibatches.
      let all: Float32Array
      estimating.mock.mockImplementation(function (this: Rollout, _, advantages, returns) {
        const into = { ...this, advantages, returns }
        for (const column of COLUMNS) into[column]?.set(joined(rollouts.map((each) => each[column]!)))
        all = advantages
      })
      const observations: number[][] = []
      shuffling.mock.mockImplementation(function (this: Minibatches) {
        const dealt = epochs.splice(0, shares.length)
        const theirs = joined(dealt.flat().map(({ advantages }) => advantages)).sort((a, b) => a - b)
        assert.ok(all.toSorted().every((advantage, i) => Math.abs(advantage - theirs[i]!) < 1e-5))
        for (const [i, batch] of this.all.entries()) {
          const ofAll = (column: (typeof COLUMNS)[number]) => joined(dealt.map((each) => each[i]![column]!))
          for (const column of COLUMNS) if (batch[column]?.length) batch[column].set(ofAll(column))
          observations[i] = ofAll('observations')
        }
      })
      t.mock.method(Minibatches.prototype, 'take', function (this: Minibatches, i: number) {
        return { ...this.all[i]!, observations: Float32Array.from(observations[i]!) }
      })
      one.update()
      assertSameMove(start, stateOf(one).values, stateOf(cores[0]!).values)
      for (const core of [one, ...cores]) core.dispose()
    })
  }
}

const COLUMNS = ['observations', 'actions', 'masks', 'absent', 'logProbs', 'values', 'advantages', 'returns'] as const
const copied = (batch: Samples) => Object.fromEntries(COLUMNS.map((column) => [column, batch[column]?.slice()]))

test("normalisers hold the mean and variance of all members' observations", async (t) => {
  const { cores, iterate } = await group(RUNS['the adaptive PPO'], SHARES[1]!)
  const expected = new RunningMoments(3)
  expected.setOwn(cores[0]!.normalisers().all.at(-1)!)
  const { add } = RunningMoments.prototype
  t.mock.method(RunningMoments.prototype, 'add', function (this: RunningMoments, ...args: Parameters<typeof add>) {
    for (const moments of this.size === 3 && args[0] instanceof Float32Array ? [this, expected] : [this]) add.apply(moments, args)
  })
  iterate()
  iterate()
  const [actual, wanted] = [cores[2]!.normalisers().all.at(-1)!, expected.all()].map(({ count, mean, m2 }) => [count, ...mean, ...m2])
  assert.ok(wanted![0]! > 512 && actual!.every((value, i) => Math.abs(value - wanted![i]!) < 1e-8))
})

test('with a GRU, members keep whole sequences, also those with too few for every minibatch', async (t) => {
  const { cores, iterate } = await group({ env: 'CartPole-v1', algo: 'ppo', set: [...PPO, 'memory=8', 'targetKl=null'] }, [8, 4, 2, 1, 1])
  const { mock } = t.mock.method(Minibatches.prototype, 'take')
  iterate()
  const sequences = mock.calls.slice(0, 10).map(({ result }) => result!.advantages.length / result!.memory!.steps)
  assert.deepEqual(sequences, [4, 2, 1, 1, 0, 4, 2, 1, 0, 1])
  assert.deepEqual(
    cores.map(({ steps, updates }) => [steps, updates]),
    [
      [128, 4],
      [64, 4],
      [32, 4],
      [16, 4],
      [16, 4],
    ],
  )
})

test('a member with fewer environments can be resumed, and alone it makes whole rollouts again', async () => {
  const flags = RUNS['the adaptive PPO']
  const { cores, iterate } = await group(flags, [12, 4])
  iterate()
  const resumed = await learner(flags, 1)
  resumed.restoreState(cores[1]!.saveState({ replay: false }))
  assert.deepEqual(stateOf(resumed).values, stateOf(cores[0]!).values)
  for (const core of [resumed, cores[1]!]) {
    for (let i = 0; i < 25; i++) core.update()
    assert.equal(core.steps, 64 + 25 * 256)
    assert.ok('algorithm/environments' in core.saveState({ replay: false }))
  }
})
