/** The further evaluations of a simulator that only waits, on virtual time. Eight instances play episodes of 100 steps of 20 ms. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EvaluationBudget } from '../../src/peer/evaluating/budget.ts'
import { ALLOWANCES } from '../../src/peer/evaluating/limits.ts'
import { Evaluations } from '../../src/peer/evaluations.ts'
import { VirtualClock } from '../../src/sim/clock.ts'

const [WORKERS, LENGTH, STEP_MS] = [8, 100, 20]

/** The evaluations during training, and their steps as a share of training's. `playedStepMs` is the time of a step in an evaluation. */
async function trained(seconds: number, cpuMs: number, playedStepMs = STEP_MS): Promise<{ points: number; share: number }> {
  const [clock, { signal }] = [new VirtualClock(), new AbortController()]
  const progress = () => ({ steps: Math.floor((WORKERS * clock.now()) / STEP_MS), lengthMean: LENGTH, holding: false })
  let [report, played] = [(_: unknown): void => {}, 0]
  const onProgress = (listener: typeof report) => {
    report = listener
    return () => undefined
  }
  const learner = { describe: () => ({ machine: { step: { stepMs: STEP_MS, cpuMs } } }), progress, onProgress }
  const evaluator = {
    describe: async () => ({}),
    async evaluate(_: unknown, __: number, { episodes }: { episodes: number }) {
      played += episodes * LENGTH
      await clock.sleep((episodes / WORKERS) * LENGTH * playedStepMs, signal)
      return { deterministic: 1, stochastic: null, episodes, outcomes: Array(episodes).fill({ value: 1, isCut: false, length: LENGTH }) }
    },
  }
  const budget = new EvaluationBudget(clock, learner as never, ALLOWANCES.usual, WORKERS)
  const snapshots = { take: async () => ({ parameters: Float32Array.of(clock.now()) }) }
  const evaluations = new Evaluations({ clock, learner, evaluator, budget, snapshots, emit() {}, everySteps: null, seed: 1 } as never)
  evaluations.keepBestIn({
    loadBest: async () => null,
    saveBest: async () => undefined,
    loadStart: async () => null,
    dropStart: async () => undefined,
  })
  evaluations.watch()
  const run = async (): Promise<void> => {
    while (clock.now() < 1_000 * seconds) await clock.sleep(500, signal).then(() => report(progress()))
  }
  await clock.during(run(), 2_000 * seconds)
  return { points: evaluations.history.length, share: played / progress().steps }
}

test('a minute of a waiting simulator gives a curve, for at most a quarter of its steps', async () => {
  const [minute, hour] = [await trained(60, 0.1), await trained(3_600, 0.1)]
  assert.ok(minute.points >= 6 && minute.share <= 0.25, JSON.stringify(minute))
  assert.ok(hour.points >= 30 && hour.share <= 0.07, JSON.stringify(hour))
})

test('a simulator that computes gets no further evaluations, and one whose instances slow each other only the first', async () => {
  assert.equal((await trained(60, 19)).points, 0)
  assert.equal((await trained(60, 0.1, 2 * STEP_MS)).points, 1)
})
