/** Conclusions from evaluations: trends, the time that they may take, and the summary's sentences. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { describeRun } from '../../src/observe/run-description.ts'
import { endOf, resultLine, withLines } from '../../src/observe/summary-text.ts'
import { runFields } from '../../src/observe/whole-run.ts'
import { EvaluationBudget } from '../../src/peer/evaluating/budget.ts'
import { ALLOWANCES } from '../../src/peer/evaluating/limits.ts'
import { hasPlateauLasted, isImproving, isPlateau } from '../../src/peer/evaluating/trend.ts'
import { Evaluations } from '../../src/peer/evaluations.ts'
import { readUntil } from '../../src/settings/until.ts'
import { VirtualClock } from '../../src/sim/clock.ts'
import { ledgerOf, merged } from '../../src/wire/ledger/merge.ts'
import { beating } from '../support/ledgers.ts'

test('a plateau needs evidence, and a rise needs more than noise', () => {
  const curve = (at: (steps: number) => number, std: number, points = 20) =>
    Array.from({ length: points }, (_, i) => ({ steps: i + 1, mean: at(i + 1), std, count: 16 }))
  const judged = (points: ReturnType<typeof curve>) => [isImproving(points, 0), isPlateau(points, 0)]
  const flat = (steps: number) => Math.min(100, 20 * steps)
  assert.deepEqual(judged(curve((steps) => 5 * steps, 4)), [true, false])
  assert.deepEqual(judged(curve(flat, 4)), [false, true])
  assert.deepEqual(judged(curve(flat, 100)), [false, false])
  assert.deepEqual(judged(curve(() => 100, 0, 6)), [false, false])
  assert.deepEqual(judged(curve(flat, 4, 1)), [false, false])
})

test('a plateau ends a run only once it has lasted, and a new rise begins the wait again', () => {
  const endOfRun = (at: (steps: number) => number) => {
    const points = Array.from({ length: 200 }, (_, i) => ({ steps: i + 1, mean: at(i + 1), std: 0, count: 16 }))
    return points.find(({ steps }) => hasPlateauLasted(points.slice(0, steps), 0))?.steps
  }
  // Each of the last two quarters first has three points at step 11.
  assert.equal(
    endOfRun(() => 50),
    17,
  )
  assert.ok(endOfRun((steps) => (steps < 15 ? 50 : 70))! >= 1.5 * 2 * 14)
  assert.equal(
    endOfRun((steps) => steps),
    undefined,
  )
})

/** Evaluations beside a learner that makes a step each millisecond, in episodes of 100 steps that take 0.1 ms each. */
async function scheduled(
  seconds: number,
  evaluate = async (baseline: unknown): Promise<number> => (baseline === undefined ? 10 : 0),
  allowance = ALLOWANCES.usual,
  episodeMs = 10,
  startMs = 0,
) {
  const clock = new VirtualClock()
  const { signal } = new AbortController()
  const events: { event: string; code?: string; message?: string }[] = []
  let [report, spentMs] = [(_: unknown) => {}, 0]
  const learner = {
    describe: () => ({ machine: { step: { stepMs: 0.08 } } }),
    progress: () => ({ steps: Math.floor(clock.now()), lengthMean: 100, holding: false }),
    onProgress(listener: typeof report) {
      report = listener
      return () => undefined
    },
  }
  const evaluator = {
    describe: async () => ({ samples: false, choices: [2], continuous: 0, isMasked: false }),
    async evaluate(_: unknown, __: number, { episodes, baseline }: { episodes: number; baseline?: unknown }) {
      const started = spentMs === 0 ? startMs : 0
      spentMs += episodeMs * episodes
      await clock.sleep(started + episodeMs * episodes, signal)
      const mean = await evaluate(baseline)
      return {
        startMs: started,
        deterministic: mean,
        stochastic: null,
        episodes,
        outcomes: Array(episodes).fill({ value: mean, isCut: false }),
      }
    },
  }
  const budget = new EvaluationBudget(clock, learner as never, allowance)
  const context = {
    clock,
    learner,
    evaluator,
    budget,
    snapshots: { take: async () => ({ parameters: Float32Array.of(clock.now()) }) },
    emit: (event: never) => events.push(event),
  }
  const evaluations = new Evaluations({ ...context, everySteps: null, playsBaselines: true, seed: 1 } as never)
  evaluations.keepBestIn({
    loadBest: async () => null,
    saveBest: async () => undefined,
    loadStart: async () => null,
    dropStart: async () => undefined,
  })
  evaluations.watch()
  const run = async () => {
    while (clock.now() < 1_000 * seconds) await clock.sleep(100, signal).then(() => report(learner.progress()))
    await evaluations.conclude()
  }
  await clock.during(run(), 2_000 * seconds + 60_000)
  return { evaluations, events, share: spentMs / (1_000 * seconds) }
}

test('default evaluations take at most 5 % of a run, and a short run still gets a verdict', async () => {
  const { evaluations, share } = await scheduled(600)
  assert.ok(share > 0.02 && share <= 0.05 && evaluations.history.length > 40, `${share} ${evaluations.history.length}`)
  assert.equal(evaluations.history.at(-1)!.steps, 600_000)
  const short = await scheduled(3)
  assert.deepEqual([evaluations.latest!.learned, short.evaluations.latest!.learned, short.evaluations.history.length], [true, true, 1])
})

test('the win of a short run is followed up while a round takes at most a tenth of the final time', async () => {
  assert.equal((await scheduled(3, undefined, undefined, 2)).evaluations.latest!.greedy.count, 80)
})

test('with the allowance of a plateau, a short run has enough evaluations to see one', async () => {
  const [usual, plateau] = [await scheduled(12), await scheduled(12, undefined, ALLOWANCES.plateau)]
  assert.deepEqual([isPlateau(usual.evaluations.history, 0), isPlateau(plateau.evaluations.history, 0)], [false, true])
})

test('a run that chooses its best policy also evaluates those from the time in which the evaluator started', async () => {
  const { history } = (await scheduled(20, undefined, ALLOWANCES.choosing, 10, 8_000)).evaluations
  assert.deepEqual(
    history.slice(0, 6).map(({ steps }) => steps),
    [100, 300, 600, 1_200, 2_400, 4_800],
  )
})

test('a clear verdict takes four episodes where they are slow', async () => {
  const { learned, greedy } = (await scheduled(60, undefined, undefined, 400)).evaluations.latest!
  assert.deepEqual([learned, greedy.count], [true, 4])
})

test('the long episodes of a stuck policy do not rule out evaluations once episodes are cut sooner', () => {
  const learner = { describe: () => ({}), progress: () => ({ lengthMean: 20 }) }
  const budget = new EvaluationBudget(new VirtualClock(), learner as never, ALLOWANCES.usual)
  budget.timed(4, 16_000, 20_000)
  assert.deepEqual(budget.plan(0, 1_000), { episodes: 4, mostLength: 1_000 })
})

test('a slow environment gets up to a minute for its verdict, with an episode for each worker', () => {
  const finalOf = (stepMs: number, workers: number) => {
    const learner = { describe: () => ({ machine: { step: { stepMs } } }), progress: () => ({ lengthMean: 50 }) }
    const final = new EvaluationBudget(new VirtualClock(), learner as never, ALLOWANCES.usual, workers).final()
    return final && [final.plan.episodes, final.mostMs]
  }
  assert.deepEqual([finalOf(20, 1), finalOf(100, 1), finalOf(100, 16)], [[4, 60_000], null, [16, 60_000]])
})

test('evaluations that fail or hang cost only themselves', async () => {
  const failing = await scheduled(600, () => Promise.reject(new Error('No port is free.')))
  // Three fail beside training, and a fourth after training has closed its instances.
  assert.deepEqual([failing.events.map(({ code }) => code), failing.evaluations.latest], [Array(4).fill('evaluation_failed'), null])
  const hanging = await scheduled(60, () => new Promise(() => {}))
  assert.match(hanging.events.map(({ message }) => message).join(), /^The final evaluation took too long/)
})

test('plateau goes with any other end', () => {
  assert.deepEqual(['plateau', 'plateau,steps=1k', ['total=5', 'plateau'], 'solved, plateau'].map(readUntil), [
    { value: { kind: 'plateau', plateau: true } },
    { value: { kind: 'steps', steps: 1_000, plateau: true } },
    { value: { kind: 'total', total: 5, plateau: true } },
    { value: { kind: 'solved', plateau: true } },
  ])
})

test('the summary gives the result, the end and one next step', () => {
  const figures = {
    source: 'evaluation',
    mean: 900,
    std: 40,
    episodes: 16,
    randomMean: 2_615,
    constantMean: 3_100,
    steps: 400_000,
  } as const
  const lines = (more: object, notes = {}) => {
    const all = { ...figures, learned: false, improving: false, reason: endOf('reached 400000 steps'), ...more }
    return withLines(all, resultLine(all, { unevaluated: 'it is off', ...notes }), 'take it.').lines
  }
  assert.match(lines({})[0]!, /^The policy does not beat the baselines beyond noise: it returns 900\S* ± 10\S* \(standard error\) over 16/)
  assert.equal(lines({})[1], 'The run ended after 400,000 steps, because it reached its limit of steps; the return was no longer rising.')
  assert.equal(lines({ peerSteps: [400_000, 0] })[1], lines({})[1])
  assert.equal(lines({ peerSteps: [90_000, 0, 300_000, 10_000] })[1], `${lines({})[1]} Its 3 peers made 300,000, 90,000 and 10,000 steps.`)
  assert.match(lines({ peerSteps: [1, 2], reason: 'signal' })[1]!, / made 2 and 1 steps, as far as this peer has heard\.$/)
  assert.match(lines({ peerSteps: [1, 2, 3, 4, 9, 5, 6, 7, 8] })[1]!, / Its 9 peers made 1 to 9 steps each\.$/)
  assert.match(lines({ learned: null }).join(), /^Too few episodes have ended to know.*Next: train for longer/)
  assert.match(lines({}, { ignoresSeed: true })[0]!, /returns 900\S* over 16 episodes.* ignores its seed/)
  assert.deepEqual(
    [null, true].map((learned) => lines({ learned }, { judging: 'Resume.' })[0]!.endsWith('Resume.')),
    [true, false],
  )
  assert.match(lines({}, { constants: 3 })[0]!, /the best of 3 constant actions/)
  assert.match(lines({ mean: null, episodes: 0, cutEpisodes: 8, learned: null })[0]!, /its return is not known.*cut 8 of 8 episodes/)
  assert.match(lines({})[2]!, /^Next: check that the reward/)
  assert.deepEqual(
    [lines({ learned: true })[2], lines({ learned: true, improving: true })[2]],
    ['Next: take it.', 'Next: train for longer.'],
  )
  assert.match(lines({ source: 'training', learned: null, reason: null }).join(), /^The training return .* because it is off\.$/)
})

test('the figures of a run include peers that have finished, and no guest', () => {
  const trusted = ledgerOf('trusted', { self: beating(0, { state: 'observing' }), a: beating(30), b: beating(35), c: beating(5) })
  const ledger = merged(trusted, ledgerOf('guests', { guest: beating(1e6) }))
  const wholeRun = describeRun({ ledger, heard: ['self', 'a', 'guest'] }, [
    { id: 'a', name: 'atlas', state: 'running', steps: 20 },
    { id: 'b', name: 'bee', state: 'stopped', steps: 40, returnMean: 2 },
  ])
  const { contributions } = runFields(wholeRun, 'self')
  assert.deepEqual(contributions!.map(({ id, name, state, steps }) => [id, name, state, steps]).sort(), [
    ['a', 'atlas', 'running', 30],
    ['b', 'bee', 'finished', 40],
    ['c', null, 'unknown', 5],
  ])
  assert.equal(wholeRun.trustedSteps, 75)
})
