import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EvaluationBudget } from '../../src/peer/evaluating/budget.ts'
import { ALLOWANCES } from '../../src/peer/evaluating/limits.ts'
import { Evaluations } from '../../src/peer/evaluations.ts'
import type { EvaluationPlan } from '../../src/ports/evaluator.ts'
import type { Storage } from '../../src/ports/storage.ts'
import { VirtualClock } from '../../src/sim/clock.ts'
import { baselinesStore } from '../../src/store/baselines.ts'

function folder() {
  const files = new Map<string, Uint8Array>()
  const storage = {
    read: async (name: string) => files.get(name) ?? null,
    write: async (name: string, bytes: Uint8Array) => void files.set(name, bytes),
  }
  return { files, store: baselinesStore(storage as Storage, 'run') }
}

interface Situation {
  readonly store?: ReturnType<typeof folder>['store']
  readonly options?: object
  readonly seeding?: string
  /** The return of every baseline at a time of the run. The policy returns 10. */
  readonly baselineAt?: (ms: number) => number
  /** Whether the baselines have the opposite luck, which makes the comparison close. */
  readonly isClose?: boolean
  readonly hurriedMs?: number
}

/** Ten seconds of training, with episodes of 25 ms. Lists the baselines that played before the end and after it, with their episodes. */
async function run({ store = folder().store, options, seeding = 'seeded', baselineAt = () => 0, isClose, hurriedMs }: Situation = {}) {
  const clock = new VirtualClock()
  const { signal } = new AbortController()
  const [early, late, events]: [string[], string[], { code?: string }[]] = [[], [], []]
  let [report, holding, endMs] = [(_: unknown) => {}, false, 0]
  const learner = {
    describe: () => ({ machine: { step: { stepMs: 0.23 } } }),
    progress: () => ({ steps: Math.min(10_000, Math.floor(clock.now())), lengthMean: 100, holding }),
    onProgress(listener: typeof report) {
      report = listener
      return () => undefined
    },
  }
  const evaluator = {
    describe: async () => ({ samples: false, choices: [2], continuous: 0, isMasked: false, seeding }),
    async evaluate(_: unknown, seed: number, { episodes, baseline }: EvaluationPlan) {
      if (baseline !== undefined) (holding ? late : early).push(`${baseline} ${episodes}`)
      await clock.sleep(25 * episodes, signal)
      const mean = baseline === undefined ? 10 : baselineAt(clock.now())
      // The luck of an episode is far larger than the policy's lead, which shows only if both play the same episodes.
      const luck = (i: number) => (isClose && baseline !== undefined ? -1_000 : 1_000) * Math.sin(seed + i)
      const outcomes = Array.from({ length: episodes }, (_, i) => ({ value: mean + luck(i), isCut: false }))
      return { deterministic: mean, stochastic: null, episodes, outcomes, successRate: 0.25 }
    },
  }
  const evaluations = new Evaluations({
    ...{ clock, learner, evaluator, everySteps: null, playsBaselines: true, seed: 1, playedIn: 'here' },
    budget: new EvaluationBudget(clock, learner as never, ALLOWANCES.usual),
    snapshots: { take: async () => ({ parameters: Float32Array.of(clock.now()) }) },
    emit: (event: never) => events.push(event),
    ...options,
  } as never)
  await evaluations.keepBaselinesIn(store)
  evaluations.watch()
  const life = async () => {
    while (clock.now() < 10_000) await clock.sleep(100, signal).then(() => report(learner.progress()))
    holding = true
    if (hurriedMs !== undefined) assert.ok(evaluations.hurry(hurriedMs, 2_000))
    await evaluations.conclude()
    endMs = clock.now() - 10_000
  }
  await clock.during(life(), 200_000)
  return { early, late, endMs, evaluations, learned: evaluations.latest?.learned, warnings: events.flatMap(({ code }) => code ?? []) }
}

const ALL = ['random 2', 'random 20', '0.25 20', '0.75 20']

test('the baselines play once during training, and the policy later plays the same episodes', async () => {
  const { early, late, learned, endMs } = await run()
  assert.deepEqual([early, late, learned, endMs], [ALL, ['random 2'], true, 550])
})

test('a resumed run uses the whole saved results, unless its environment is another or their file is damaged', async () => {
  const { store, files } = folder()
  await run({ store })
  assert.ok(Object.values((await store.load())!.results).every(({ successRate }) => successRate === 0.25))
  const resumed = await run({ store, options: { seed: 2 } })
  assert.deepEqual([resumed.early, resumed.learned], [['random 2'], true])
  assert.deepEqual((await run({ store, options: { playedIn: 'there' } })).early, ALL)
  const harder = await run({ store, options: { playedIn: 'there' }, baselineAt: () => 20 })
  assert.deepEqual([harder.early, harder.learned], [ALL, false])
  files.set('baselines/run.json', new TextEncoder().encode('{"seed":'))
  assert.deepEqual((await run({ store })).early, ALL)
})

test('baselines from before a change of the environment decide nothing', async () => {
  const { learned, late } = await run({ baselineAt: (ms) => (ms < 8_000 ? 0 : 20) })
  assert.deepEqual([learned, late.toSorted()], [false, ALL.toSorted()])
})

test('an environment that never repeats an episode is not probed, and one with a fixed sequence is compared at the end', async () => {
  assert.deepEqual((await run({ seeding: 'unseeded' })).late, [])
  const ordered = await run({ seeding: 'ordered' })
  assert.deepEqual([ordered.early, ordered.learned], [['random 2'], true])
})

test('no baseline plays on a real system, or beside training if instances are scarce', async () => {
  const real = await run({ options: { playsBaselines: false } })
  const scarce = await run({ options: { waitsForEnd: true } })
  assert.deepEqual([real.early, real.late, scarce.early, scarce.learned], [[], [], [], true])
  assert.match(scarce.evaluations.delay, /only when training ends/)
})

test('an environment that fails on baseline actions is tried once beside training, and its policy is still evaluated', async () => {
  const { early, warnings, evaluations } = await run({ baselineAt: () => assert.fail('The arm is out of range.') })
  assert.deepEqual([early, warnings, evaluations.latest?.greedy.count], [['random 2'], ['evaluation_failed'], 20])
})

test('after a signal, a close comparison begins no round that would end too late', async () => {
  const [calm, hurried] = [await run({ isClose: true }), await run({ isClose: true, hurriedMs: 800 })]
  assert.ok(calm.endMs > 1_000 && hurried.endMs <= 800, `${calm.endMs} ${hurried.endMs}`)
  assert.notEqual(hurried.evaluations.latest!.baselines, null)
  assert.equal(hurried.evaluations.hurry(10, 50), false)
})
