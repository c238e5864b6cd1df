import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type EvaluatedReplica, Evaluations } from '../../src/peer/evaluations.ts'
import type { Progress } from '../../src/ports/learner.ts'
import { parameterDigest } from '../../src/util/sha256.ts'
import { PROBLEMS } from '../learn/problems.ts'
import { VirtualSwarm } from '../support/virtual-swarm.ts'

const STEPS = 6_000

/** A peer alone to its 6,000th step. */
async function alone(flags: Readonly<Record<string, unknown>>, hear?: (evaluated: EvaluatedReplica) => Promise<void>) {
  const swarm = new VirtualSwarm()
  // Slow enough for progress to be reported several times in an interval.
  const peer = await swarm.add({ flags: { deterministic: true, seed: 3, until: `steps=${STEPS}`, ...flags } })
  const { learner } = peer.peer.run
  if (hear !== undefined) peer.peer.onEvaluated(hear)
  await swarm.until(() => learner.progress().holding, 60_000, 'it learns to the end')
  await swarm.during(peer.peer.evaluated())
  const digest = parameterDigest((await swarm.during(learner.snapshot())).parameters)
  const { returnMean } = learner.progress()
  await peer.leave()
  return { digest, returnMean, evaluations: peer.of('evaluation'), warnings: peer.of('warning') }
}

test('evaluations come at their intervals, the last one at the end, and training does not notice', async () => {
  const heard: EvaluatedReplica[] = []
  const evaluated = await alone({ 'eval-every': '2_000' }, async (one) => {
    heard.push({ ...one })
  })
  const { evaluations } = evaluated
  assert.equal(evaluations.length, 3)
  for (const [i, { steps, deterministic, stochastic, episodes }] of evaluations.entries()) {
    assert.ok(steps >= 2_000 * (i + 1) && steps < 2_000 * (i + 2), `${steps}`)
    assert.ok(deterministic! >= 1 && deterministic! <= 500 && stochastic! >= 1 && stochastic! <= 500)
    assert.notEqual(deterministic, stochastic)
    assert.equal(episodes, 20)
  }
  assert.equal(evaluations.at(-1)!.steps, STEPS)
  assert.deepEqual(
    heard.map(({ steps }) => steps),
    evaluations.map(({ steps }) => steps),
  )
  // One that is as good as all before counts by what it returns on fresh episodes.
  let best = Number.NEGATIVE_INFINITY
  for (const one of heard) {
    if (one.deterministic < best) assert.equal(one.best, null)
    if (one.best !== null) {
      assert.ok(one.best.deterministic >= best)
      assert.notEqual(one.best.stochastic, one.stochastic)
      best = one.best.deterministic
    }
    assert.ok(one.replica.version > 0 && one.replica.parameters.length > 0)
  }
  assert.ok(Number.isFinite(best))
  const plain = await alone({})
  assert.deepEqual(plain.evaluations, [])
  assert.deepEqual([evaluated.digest, evaluated.returnMean], [plain.digest, plain.returnMean])
  assert.deepEqual((await alone({ 'eval-every': '2_000' })).evaluations, evaluations)
})

test('a greedy replica has one return, and a listener that fails costs nothing but a warning', async () => {
  const { evaluations, warnings } = await alone({ algo: 'apex', 'eval-every': '3_000', set: ['learningStarts=500'] }, async () => {
    throw new Error('the disk is full')
  })
  assert.deepEqual(
    evaluations.map(({ stochastic }) => stochastic),
    [null, null],
  )
  assert.deepEqual(
    warnings.map(({ code, message }) => [code, message]),
    Array(2).fill(['evaluation_failed', 'the disk is full']),
  )
})

/** An evaluator that returns these means, one after the other; each turn is one interval of the learner. */
async function judged(means: readonly number[]): Promise<(number | null)[]> {
  const left = [...means]
  const progress = { steps: 0 } as Progress
  let report = (_: Progress): void => undefined
  const learner = {
    progress: () => progress,
    onProgress: (listener: typeof report) => {
      report = listener
      return () => undefined
    },
  }
  const evaluator = { evaluate: async () => ({ deterministic: left.shift()!, stochastic: null, episodes: 20 }) }
  const context = { learner, evaluator, snapshots: { take: async () => ({}) }, everySteps: 1, seed: 1, emit: () => undefined }
  const evaluations = new Evaluations(context as unknown as ConstructorParameters<typeof Evaluations>[0])
  const best: (number | null)[] = []
  evaluations.onEvaluated((one) => void best.push(one.best?.deterministic ?? null))
  evaluations.watch()
  while (left.length > 0) {
    report(Object.assign(progress, { steps: progress.steps + 1 }))
    await evaluations.settled()
  }
  return best
}

test('luck and an absurd reward do not outlive the second look', async () => {
  // Lucky 500, in truth 60; 80 is better; 1e9 was one absurd reward; 475 has solved it, and the next that has is as good.
  assert.deepEqual(await judged([500, 60, 80, 78, 1e9, 20, 475, 470, 480, 470, 100]), [60, 78, null, 470, 470, null])
})

test('what is wrong with every evaluation is warned of once', async () => {
  const { evaluations, warnings } = await alone({ env: PROBLEMS, 'eval-every': '2_000', set: ['environments=4', 'n_steps=32'] })
  assert.ok(evaluations.length > 1, JSON.stringify([evaluations, warnings]))
  assert.equal(warnings.filter(({ code }) => code === 'evaluation_repeats').length, 1)
})
