/** Metrics from `info`: what counts of one, the window of training, evaluations, and the goal of `--until success`. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { watchUntil } from '../../src/daemon/process/reasons-to-leave.ts'
import { successWatch } from '../../src/daemon/process/success-goal.ts'
import { createEngine } from '../../src/engines/create.ts'
import { readInfo } from '../../src/envs/contract/infos/read.ts'
import { vectorOfSingles } from '../../src/envs/javascript/vector.ts'
import { makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { Episodes } from '../../src/learn/collect/episodes.ts'
import { Evaluator } from '../../src/learn/evaluate/evaluate.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { initialParameters } from '../../src/learn/networks/initialise.ts'
import { liveLine, plainLine } from '../../src/observe/terminal/terminal.ts'
import { VirtualClock } from '../../src/sim/clock.ts'
import { IDLE_LEDGER } from '../support/ledgers.ts'
import { assertSameEpisodes, scoredId, scoredSettings, trained } from '../support/scored.ts'
import { make } from '../support/scored-env.ts'

const keys = (count: number, prefix = 'k') => Object.fromEntries(Array.from({ length: count }, (_, i) => [`${prefix}${i}`, i]))

function recorded(infos: readonly unknown[], episodes = new Episodes(0, null)): Episodes {
  for (const info of infos) episodes.recordFinished(0, 1, readInfo(info))
  return episodes
}

test('numbers and booleans count, and anything else costs only its key', () => {
  const info = {
    ...{ a: 1.5, b: false, c: 3n, nan: Number.NaN, far: Number.POSITIVE_INFINITY, huge: 1e300, '': 1 },
    ...{ text: '1', list: [1], nested: { a: 1 }, none: null, is_success: true },
    get thrown(): number {
      throw new Error('not now')
    },
  }
  assert.deepEqual(readInfo(info), { a: 1.5, b: 0, c: 3, is_success: 1 })
  for (const nothing of [undefined, null, 3, 'abc', [1], {}, { is_success: 'yes' }]) assert.equal(readInfo(nothing), undefined)
})

test('a key stays one short line of text', () => {
  const long = `${'a'.repeat(500)}z`
  const given = Object.fromEntries(['__proto__', 'a\nb\u001b[2J', '<b>,"', long].map((key, i) => [key, i]))
  const { info } = structuredClone(recorded([given]).infos)
  assert.deepEqual(Object.keys(info!), ['__proto__', 'a b [2J', '<b>,"', `${'a'.repeat(32)}…${'a'.repeat(30)}z`])
  assert.deepEqual(readInfo(info), info)
})

test('success stands in for a missing is_success, and stays a metric of its own', () => {
  assert.deepEqual(readInfo({ success: true }), { success: 1, is_success: 1 })
  assert.deepEqual(readInfo({ success: true, is_success: false }), { success: 1, is_success: 0 })
  assert.deepEqual(readInfo({ success: 7 }), { success: 7 })
  const many = Object.fromEntries(Array.from({ length: 100 }, (_, i) => [`key${i}`, i]))
  assert.equal(readInfo({ ...many, success: 0 })?.is_success, 0)
})

test('32 names at most, the first that came, and is_success among them whenever it comes', () => {
  const episodes = recorded([keys(1_000), keys(5, 'later')])
  assert.deepEqual(episodes.infos, { info: keys(32) })
  const { successRate, info } = recorded([{ ...keys(1_000), is_success: true }], episodes).infos
  assert.deepEqual([successRate, info], [1, keys(31)])
})

test('a mean is over those of the last 100 episodes that have the key', () => {
  const episodes = recorded([{ rare: 1, is_success: true }, { rare: 4, is_success: false }, ...Array(98).fill({})])
  assert.deepEqual(episodes.infos, { successRate: 0.5, info: { rare: 2.5 }, successes: { count: 1, unreported: 98 } })
  assert.deepEqual(recorded([{}], episodes).infos, { successRate: 0, info: { rare: 4 }, successes: { count: 0, unreported: 99 } })
  assert.deepEqual(recorded([{}], episodes).infos, {})
})

test('every algorithm averages over the episodes of its mean return', async () => {
  for (const algorithm of ['a2c', 'a3c', 'apex', 'impala', 'ppo']) await assertSameEpisodes(scoredSettings(algorithm), algorithm)
})

test('an episode that a time limit ends has the info of its last step', async () => {
  const limited = await assertSameEpisodes(scoredSettings('a2c', { endless: true, maxEpisodeSteps: 3 }), 'maxEpisodeSteps')
  assert.equal(limited.info!.steps, 3)
  await assertSameEpisodes({ ...scoredSettings('a2c'), wrappers: [{ id: 'timeLimit', options: { steps: 2 } }] }, 'timeLimit')
})

test('a custom vector environment reports through finalInfo', async () => {
  registerEnv('Test/ScoredVector-v0', { make, makeVector: (count) => vectorOfSingles('Scored', () => make({}), { count, masked: false }) })
  await assertSameEpisodes({ ...scoredSettings('a2c'), environment: { id: 'Test/ScoredVector-v0', options: {} } }, 'makeVector')
})

test('the window is saved with the learner, and a state without one begins it', async () => {
  const settings = scoredSettings('a2c')
  const first = await trained(settings)
  const state = first.saveState({ replay: false })
  const { 'episodes/infos': _, ...earlier } = state
  for (const [saved, info] of [[state, first.progress(false, null).info] as const, [earlier, undefined] as const]) {
    const next = await createLearner(settings)
    next.restoreState(saved)
    assert.deepEqual(next.progress(false, null).info, info)
  }
})

test('an evaluation averages over its episodes and no others', async () => {
  const { network } = scoredSettings('a2c')
  const evaluator = new Evaluator(wrapVector(makeVectorEnv(scoredId, 4), []), network, await createEngine('wasm', { deterministic: true }))
  const replica = { parameters: initialParameters(network, 1), normalisers: [] }
  for (const episodes of [10, 3]) {
    const { mean, lengths, info } = evaluator.evaluate(replica, { episodes, deterministic: false, seed: 1 })
    assert.deepEqual(info, { profit: mean, steps: lengths.reduce((sum, length) => sum + length) / episodes })
  }
})

test('the line of progress has the success rate, and the first others where they fit', () => {
  const progress = { steps: 10, stepsPerSecond: null, returnMean: 12, episodes: 2, peers: 0, consensusDistance: null, successRate: 0.875 }
  const info = { a: 10, 利益: 20, c: 30, d: 40, e: 50 }
  assert.equal(
    plainLine({ ...progress, info }),
    '10 steps, 2 episodes, mean return 12.0, success rate 87.5%, a 10.0, 利益 20.0, c 30.0, d 40.0, 0 other peers',
  )
  assert.equal(liveLine({ ...progress, info }, '', 69), '10 steps  return 12.0  success 87.5%  0 other peers  a 10.0')
})

/** What `--until success=0.9` does as these episodes come, one at a time, each with its number. */
function watched(infos: readonly unknown[], episodes = new Episodes(0, null)): string[] {
  const seen = () => ({ episodes: episodes.finished, ...episodes.infos })
  const done: string[] = []
  const note = (what: string) => done.push(`${episodes.finished} ${what}`)
  const watch = successWatch(0.9, seen(), { stop: note, fail: ({ code }) => note(`failed ${code}`), warn: note })
  for (const info of infos) {
    recorded([info], episodes)
    watch(seen())
  }
  return done
}

test('until success waits for a whole window, and counts episodes without the key as failures', () => {
  const times = (count: number, info: unknown) => Array(count).fill(info)
  const [won, lost] = [{ is_success: true }, { is_success: false }]
  assert.deepEqual(watched(times(120, won)), ['100 success'])
  assert.deepEqual(watched([...times(50, lost), ...times(120, won)]), ['140 success'])
  assert.deepEqual(watched([...times(50, {}), ...times(120, won)]), ['1 no_success', '100 success_unreported', '140 success'])
  assert.deepEqual(watched(times(120, { success: 1 })), ['100 success'])
  assert.deepEqual(watched(times(120, { won: 1 })), ['1 no_success', '100 failed no_success'])
  assert.deepEqual(watched(times(120, won), recorded(times(500, {}))), ['501 success_unreported', '590 success'])
})

test('until success records the rate that met the goal, although the last iteration lowers it', async () => {
  const episodes = new Episodes(0, null)
  const listeners: ((progress: object) => void)[] = []
  const seen: unknown[] = []
  const learner = {
    progress: () => ({ episodes: episodes.finished, ...episodes.infos }),
    onProgress: (listener: (progress: object) => void) => listeners.push(listener),
    hold: async () => recorded(Array(20).fill({ is_success: false }), episodes),
  }
  const peer = {
    run: { learner },
    succeeded: { on() {} },
    ledger: IDLE_LEDGER,
    evaluations: { conclude() {} },
    stats: { endTraining() {}, tell: () => seen.push(episodes.infos.successRate) },
  }
  const stop = (reason: string) => seen.push(reason, episodes.infos.successRate)
  watchUntil({ kind: 'success', rate: 0.9 }, new VirtualClock(), peer as never, { saveFinished() {} } as never, { stop } as never)
  recorded(Array(100).fill({ is_success: true }), episodes)
  listeners[0]!(learner.progress())
  await new Promise(setImmediate)
  assert.deepEqual(seen, [1, 'success', 0.8])
})
