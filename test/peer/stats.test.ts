import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { PeerEvent } from '../../src/observe/events.ts'
import type { PeerContext } from '../../src/peer/membership/context.ts'
import { RemotePeers } from '../../src/peer/membership/remote-peers.ts'
import { Stats } from '../../src/peer/stats.ts'
import { VirtualClock } from '../../src/sim/clock.ts'

/** Steps a second as told every two seconds, of a learner that has made `stepsAt` steps after so many seconds. */
async function ratesOf(
  stepsAt: (seconds: number) => number,
  events: number,
  endsAfterMs?: number,
  isShown = false,
  trainsMs?: number,
): Promise<readonly (number | null)[]> {
  const clock = new VirtualClock()
  const over = new AbortController()
  const rates: (number | null)[] = []
  const context = {
    learner: { progress: () => ({ steps: stepsAt(clock.now() / 1_000), updates: 0, returnMean: null, episodes: 0 }) },
    clock,
    remotes: new RemotePeers(),
    network: { counters: () => ({}) },
    signal: over.signal,
    emit: (event: PeerEvent) => event.event === 'stats' && rates.push(isShown ? stats.steadyStepsPerSecond : event.stepsPerSecond),
  }
  const stats: Stats = new Stats({
    isPaused: () => false,
    ...(context as unknown as PeerContext),
    allSteps: () => 0,
    peers: () => 0,
    consensusDistance: () => null,
    gain: { tick() {} },
  })
  const run = stats.run()
  if (trainsMs) clock.after(trainsMs, () => stats.endTraining())
  await clock.run(2_000 * events + (endsAfterMs ?? 1))
  if (endsAfterMs) stats.tell()
  over.abort()
  await run
  return rates
}

test('steps a second are those between two events', async () => {
  assert.deepEqual(await ratesOf((seconds) => 5_000 * seconds, 3), [null, 5_000, 5_000])
})

test('eight environments that take a second each, one after the other, make one step a second, whenever one looks', async () => {
  assert.deepEqual(await ratesOf((seconds) => 8 * Math.floor(seconds / 8), 9), [null, 0, 0, 1.3, 1.3, 1.3, 1.3, 1, 1])
})

test('a batch that arrives just before the end does not inflate the final rate', async () => {
  const inBatches = (seconds: number) => 500 * Math.ceil(2 * seconds)
  assert.deepEqual(await ratesOf(inBatches, 2, 50), [null, 1_000, Math.round(2_500 / 2.05)])
  assert.deepEqual(await ratesOf(inBatches, 1, 50), [null, null])
})

test('a learner that makes no more steps comes to nothing', async () => {
  const rates = await ratesOf((seconds) => Math.min(100, 10 * seconds), 20)
  assert.deepEqual(rates.slice(0, 6), [null, 10, 10, 10, 10, 10])
  assert.equal(rates.at(-1), 0.7)
})

const shownRates = (stepsAt: (seconds: number) => number, events: number) => ratesOf(stepsAt, events, undefined, true)

test('a steady speed is shown as steady, however its batches fall between the events', async () => {
  for (const batch of [80, 128, 256]) {
    const stepsAt = (seconds: number) => batch * Math.floor((92 * seconds) / batch)
    const isNear = (rate: number | null) => Math.abs(rate! - 92) < 5
    assert.ok(!(await ratesOf(stepsAt, 60)).slice(16).every(isNear))
    assert.deepEqual(
      (await shownRates(stepsAt, 60)).slice(16).filter((rate) => !isNear(rate)),
      [],
      `batches of ${batch}`,
    )
  }
})

test('the shown speed follows a marked change at once, a small one within half a minute, and a standstill', async () => {
  const changing = (after: number) => (seconds: number) => 1_000 * Math.min(seconds, 40) + after * Math.max(0, seconds - 40)
  assert.deepEqual((await shownRates(changing(300), 21)).slice(-2), [1_000, 300])
  assert.equal((await shownRates(changing(800), 35)).at(-1), 800)
  assert.deepEqual(await shownRates(changing(0), 30), await ratesOf(changing(0), 30))
})

test('the time after training has ended is not shown as a slowdown', async () => {
  const stepsAt = (seconds: number) => 1_000 * Math.min(seconds, 6.5)
  assert.equal((await ratesOf(stepsAt, 4, undefined, true)).at(-1), 250)
  assert.deepEqual(await ratesOf(stepsAt, 5, 1_500, true, 6_500), [null, 1_000, 1_000, 1_000, 1_000, 1_000])
})
