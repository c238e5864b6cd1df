/** The pure parts of rounds with a common start, and which new runs have them. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parameterGroups } from '../../src/average/rounds/step.ts'
import { hasRounds } from '../../src/cooperation/manifest.ts'
import type { RoundOutcome } from '../../src/cooperation/types.ts'
import { mostBeside } from '../../src/peer/averaging/beside.ts'
import { planRun } from '../../src/peer/joining/create.ts'
import { withTimes } from '../../src/peer/joining/timed.ts'
import { RoundsBackoff } from '../../src/peer/rounds/backoff.ts'
import { type Contributed, packed, unpacked } from '../../src/peer/rounds/contribution.ts'
import { MAX_COUNT, POOR_ROUNDS } from '../../src/peer/rounds/limits.ts'
import { nextRound } from '../../src/peer/rounds/start.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { digestOf } from '../../src/util/digest.ts'
import { seededRandom } from '../../src/util/random.ts'

const GROUPS = parameterGroups([{ name: 'logits/kernel', shape: [2], offset: 0, length: 2 }])

function contributed(start: readonly number[], change: readonly number[], more: Partial<Contributed> = {}, mean = 0): Contributed {
  const normalisers = [{ count: 10, mean: Float64Array.of(mean), m2: Float64Array.of(10) }]
  const body = { start: Float32Array.from(start), change: Float32Array.from(change), normalisers }
  const counts = { steps: 10, scheduleSteps: 100, iterationMs: 1, waitMs: 0 }
  return { ...counts, author: 'a', digest: digestOf(body.start), body, ...more }
}

const next = (all: readonly Contributed[], own = all[0]!) => nextRound(GROUPS, all, own.body.start!, own.digest)

test('a contribution comes back as it went, and what no peer of the run can have sent is refused', () => {
  const own = contributed([3, 4], [1, -2], {}, -5)
  for (const one of [own, { ...own, body: { ...own.body, start: null } }]) assert.deepEqual(unpacked('a', packed(one), one), one)
  const moments = (more: object) => ({ body: { ...own.body, normalisers: [{ ...own.body.normalisers[0]!, ...more }] } })
  const counts = [{ scheduleSteps: MAX_COUNT + 1 }, { steps: 0.5 }, { waitMs: -1 }]
  for (const bad of [...counts, moments({ count: -1 }), moments({ m2: Float64Array.of(-1) })])
    assert.equal(unpacked('a', packed({ ...own, ...bad }), own), null)
})

test('starts that differ are averaged, and their difference is not multiplied by the step factor', () => {
  const same = next([contributed([0, 0], [1, 0]), contributed([0, 0], [0, 1])])!
  const apart = [contributed([0, 0], [1, 0]), contributed([4, 0], [0, 1])]
  assert.deepEqual(next(apart)!.start, next(apart, apart[1])!.start)
  const [x, y] = same.start.parameters
  assert.deepEqual([...next(apart)!.start.parameters], [Math.fround(x! + 2), y])
})

test('a start that lags by rounds is replaced, and a peer that knows none of those that count stays where it is', () => {
  const [ahead, behind] = [contributed([4, 4], [1, 0]), contributed([0, 0], [0, 1], { scheduleSteps: 59 })]
  assert.deepEqual(next([ahead, behind], behind)!.start, next([ahead])!.start)
  assert.equal(next([{ ...ahead, body: { ...ahead.body, start: null } }, behind], behind), null)
})

test("normalisers get the mean and variance of all peers' samples", () => {
  // Means 0 and 2 with variance 1 each: mean 1 and variance 2.
  const { normalisers } = next([contributed([0, 0], [1, 0], {}, 0), contributed([0, 0], [0, 1], {}, 2)])!.start
  assert.deepEqual(normalisers, [{ count: 10, mean: Float64Array.of(1), m2: Float64Array.of(20) }])
})

test('beside mates an outsider has one vote of all, within twice the own move, and less the farther it is from their crowd', () => {
  assert.deepEqual(
    [1, 3, 9].map((norm) => mostBeside([norm], 6, 1)),
    [1 / 8, 2 / 8, 1 / 8],
  )
  assert.equal(mostBeside([1e9], 2, 0), 0)
})

test('a peer gives rounds up where most of them do not pay, and tries again after a rest that doubles', () => {
  const good: RoundOutcome = { step: { r: 3, peers: 4 }, heard: 3, waiting: 0.1, isAtLeast: false }
  for (const [round, reason] of [
    [{}, null],
    [{ step: { r: 1.2, peers: 4 } }, 'changes_agree'],
    [{ waiting: 0.3 }, 'slow_link'],
    [{ step: null, isAtLeast: true }, 'slow_peer'],
    [{ step: null, heard: 0 }, 'unheard'],
  ] as const) {
    const backoff = new RoundsBackoff()
    for (const [nowMs, restMs] of [
      [0, 120_000],
      [120_000, 240_000],
    ] as const) {
      for (let i = 0; i < POOR_ROUNDS; i++) {
        assert.equal(backoff.against(nowMs), null)
        backoff.judge({ ...good, ...round }, nowMs)
      }
      assert.deepEqual([backoff.against(nowMs + restMs - 1), backoff.against(nowMs + restMs)], [reason, null])
    }
  }
})

async function planned(flags: Readonly<Record<string, unknown>>, collecting = 0.1) {
  const asked = resolveSettings({ command: 'start', addresses: [], file: null, randomSeed: 1, flags: { algo: 'ppo', ...flags } })
  const { run } = await withTimes(asked, async () => ({ stepMs: 1, collecting, bytesPerSecond: 1, partBytes: 1 }))
  assert.ok('newRun' in run)
  return planRun(run.newRun, seededRandom(1), 'this peer')
}

test('a new run has rounds unless its creator chose how peers average, its iterations are tiny, or pooling gains more', async () => {
  const lander = { env: 'LunarLander-v3' }
  for (const flags of [lander, { ...lander, 'share-experience': 'none', expect: 8 }, { outer: 'rounds', strategy: 'pairwise' }])
    assert.ok(hasRounds(await planned(flags)), JSON.stringify(flags))
  const chosen = [{ outer: 'none' }, { outer: 'nesterov' }, { strategy: 'broadcast' }, { period: 5 }, { partner: 'ring' }]
  for (const flags of [...chosen, { preset: 'swarm' }, { set: ['shrink=4'] }, { expect: 50 }, { env: 'CartPole-v1' }])
    assert.ok(!hasRounds(await planned({ ...lander, ...flags })), JSON.stringify(flags))
  const a2c = async (env: string) => hasRounds(await planned({ algo: 'a2c', env }))
  // A2C has no preset for LunarLander, so its steps may be slow enough for gradient averaging.
  assert.deepEqual([await a2c('MinAtar/Breakout-v0'), await a2c('CartPole-v1'), await a2c('LunarLander-v3')], [true, false, true])
  const untuned = { env: 'MountainCar-v0' }
  assert.deepEqual([hasRounds(await planned(untuned, 0.6)), hasRounds(await planned(untuned, 0.9))], [true, false])
})

test('its manifest differs only by an outer step that does nothing, so released peers can join', async () => {
  const [rounds, plain] = [await planned({ env: 'LunarLander-v3' }), await planned({ env: 'LunarLander-v3', outer: 'none' })]
  assert.deepEqual(rounds, { ...plain, protocol: [1, 0], averaging: { ...plain.averaging, outer: { learningRate: 1, momentum: 0 } } })
})

test('--outer rounds says what it does not go with', async () => {
  for (const [flags, message] of [
    [{ algo: 'sac', env: 'Pendulum-v1' }, /with sac, choose --outer none/],
    [{ strategy: 'push-sum' }, /--strategy broadcast or pairwise/],
    [{ 'share-experience': 'all' }, /leave --share-experience out/],
    [{ moments: 'reset' }, /leave --moments out/],
  ] as const)
    await assert.rejects(planned({ outer: 'rounds', ...flags }), { code: 'usage', message })
})
