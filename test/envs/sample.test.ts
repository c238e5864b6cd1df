/** The sample of an environment's behaviour: what counts as a difference, who is not accused, and what a sample from a peer may hold. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { registerEnv } from '../../src/envs/registry.ts'
import { coverage, differenceText, firstDifference } from '../../src/envs/rehearsal/sample/compare.ts'
import { decodeSample, encodeSample } from '../../src/envs/rehearsal/sample/format.ts'
import { SAMPLE_BYTES_MAX } from '../../src/envs/rehearsal/sample/limits.ts'
import type { Play } from '../../src/envs/rehearsal/sample/play.ts'
import { playOnce } from '../../src/envs/rehearsal/sample/play-once.ts'
import { summed } from '../../src/envs/rehearsal/sample/sums.ts'
import { checkSample, type PlayApart, recordSample } from '../../src/envs/rehearsal/sample/trials.ts'
import { seededRandom } from '../../src/util/random.ts'

interface Rules {
  /** The observation and the reward of step `t`. `x` is a number that the seed draws. */
  readonly at: (now: { x: number; t: number; action: number; hashSeed: number }) => readonly [readonly number[], number]
  readonly length?: number
  readonly space?: object
  readonly mask?: readonly boolean[]
  readonly actionSpace?: object
}

let registered = 0

/** Plays an environment with these rules, on a clock that stands still. */
function player({ at, length = 10, space, mask, actionSpace = { kind: 'discrete', n: 2 } }: Rules, nowMs = () => 0): PlayApart {
  const id = `Sampled-v${registered++}`
  let hashSeed = 0
  const make = () => {
    let [x, t] = [0, 0]
    const info = mask ? { actionMask: mask } : {}
    const width = at({ x: 0.5, t, action: 0, hashSeed })[0].length
    return {
      observationSpace: space ?? { kind: 'box', shape: [width], low: -Infinity, high: Infinity },
      actionSpace,
      reset({ seed }: { seed?: number }) {
        ;[x, t] = [seededRandom(seed ?? 0, 'x').uniform(), 0]
        return { observation: at({ x, t, action: 0, hashSeed })[0], info }
      },
      step(action: number) {
        if (mask?.[action] === false) throw new Error('a forbidden action')
        const [observation, reward] = at({ x, t: ++t, action, hashSeed })
        return { observation, reward, terminated: t === length, truncated: false, info }
      },
    } as never
  }
  registerEnv(id, { make, masked: mask !== undefined })
  return async (sample, seed = 0) => {
    hashSeed = seed
    return playOnce({ id, options: {}, use: { role: 'check' }, sample }, { nowMs })
  }
}

const check = (rules: Rules, sample: Play) => checkSample(player(rules), sample, async () => undefined)

/** What a joiner with the rules `there` finds in a run created with the rules `here`. */
async function found(here: Rules, there: Rules): Promise<string> {
  const { play } = await recordSample(player(here), [])
  const result = await check(there, play)
  return typeof result === 'string' ? result : 'sum' in result ? result.sum : differenceText(result, play, 'there', 'here')
}

/** Like `found`, for a guest. */
async function foundByGuest(here: Rules, there: Rules): Promise<unknown> {
  const { play } = await recordSample(player(here), [])
  return check(there, decodeSample(encodeSample({ ...summed(play), listed: [] }))!)
}

/** The logistic map, which doubles an error in every step. */
function chaos(x: number, steps: number, rate = 4): number {
  return steps === 0 ? x : chaos(rate * x * (1 - x), steps - 1, rate)
}

test('a difference is named with its step, element and both values', async () => {
  const market = (fee: number): Rules => ({ at: ({ x, t }) => [[x, t], 1 - fee] })
  assert.equal(await found(market(0.25), market(0.25)), 'same')
  assert.equal(await found(market(0.25), market(0)), 'reward in step 1 of episode 1 is 1 there and 0.75 here')
  const late = (bonus: number): Rules => ({ length: 200, at: ({ x, t }) => [[x, t === 200 ? bonus : 0], 0] })
  assert.equal(await found(late(1), late(2)), 'observation[1] in step 200 of episode 11 is 2 there and 1 here')
  const ending = (length: number): Rules => ({ length, at: ({ x }) => [[x], 0] })
  assert.equal(await found(ending(3), ending(4)), 'terminated in step 3 of episode 1 is 0 there and 1 here')
})

test('the scale of a value does not hide its difference', async () => {
  const tiny = (fee: number): Rules => ({ at: ({ x }) => [[x], 1e-4 * (x - fee)] })
  assert.match(await found(tiny(0), tiny(0.1)), /^reward in step 1 /)
  const beside = (flag: number): Rules => ({ at: ({ x }) => [[1e9 * x, flag], 0] })
  assert.equal(await found(beside(0), beside(1)), 'first observation[1] in episode 1 is 1 there and 0 here')
  const slight = (gravity: number): Rules => ({ at: ({ x, t }) => [[x, 0.02 * gravity * t], 0] })
  assert.match(await found(slight(9.8), slight(9.81)), /^observation\[1\] in step 1 of episode 1 /)
})

test('a part of a Dict is named, and an image by a block of its pixels', async () => {
  const space = {
    kind: 'dict',
    spaces: { speed: { kind: 'box', shape: [1], low: 0, high: 9 }, fuel: { kind: 'box', shape: [2], low: 0, high: 9 } },
  }
  const car = (fuel: number): Rules => ({ space, at: () => [{ speed: [1], fuel: [3, fuel] } as never, 0] })
  assert.equal(await found(car(4), car(5)), 'first observation.fuel[1] in episode 1 is 5 there and 4 here')
  const image = { kind: 'box', shape: [64, 64, 1], low: 0, high: 255 }
  const camera = (sky: number, speck = 0): Rules => ({
    space: image,
    at: () => [Array.from({ length: 4_096 }, (_, i) => (i < 64 ? sky : i === 999 ? speck : 0)), 0],
  })
  assert.equal(await found(camera(200), camera(100)), 'the mean of first observation[0:32] in episode 1 is 100 there and 200 here')
  assert.equal(await found(camera(200), camera(200, 3)), 'same')
})

test('rounding is no difference, even where chaos amplifies it, and hides none', async () => {
  const pendulum = (error: number, fee = 0, rate = 4): Rules => ({
    length: 300,
    at: ({ x, t }) => [[chaos(x * (1 + error), t, rate), Number(chaos(x * (1 + error), t, rate) > 0.5)], 1 - fee],
  })
  const { play } = await recordSample(player(pendulum(0)), [])
  for (const error of [2e-16, 1e-12, 1e-7]) {
    const drifted = await player(pendulum(error))(play)
    const gaps = drifted.episodes
      .at(-2)!
      .frames.map(({ observation }, t) => observation![0]! - play.episodes.at(-2)!.frames[t]!.observation![0]!)
    assert.ok(Math.max(...gaps) > 0.5, 'the episodes have come apart')
    assert.equal(firstDifference(play, drifted), null)
    assert.match(await found(pendulum(0), pendulum(error, 0.5)), /^reward in step 1 of episode 1 /)
  }
  assert.match(await found(pendulum(0), pendulum(0, 0, 3.99)), /^observation\[0\] in step 1 /)
})

test('an environment that does not repeat is not accused, and what repeats of it is still compared', async () => {
  const entropy = seededRandom(1, 'entropy')
  const noisy = (fee: number): Rules => ({ at: ({ x }) => [[entropy.uniform(), x], 1 - fee] })
  assert.equal(coverage((await recordSample(player(noisy(0)), [])).play), 'some')
  assert.equal(await found(noisy(0), noisy(0)), 'same')
  assert.match(await found(noisy(0), noisy(1)), /^reward in step 1 /)
  assert.equal(coverage((await recordSample(player({ at: () => [[entropy.uniform()], entropy.uniform()] }), [])).play), 'none')
  // An unseeded event that is so rare that the creator's two plays often lack it.
  const rare: Rules = { at: ({ x }) => [[x], Number(entropy.uniform() < 0.0005)] }
  for (let run = 0; run < 12; run++) assert.equal(await found(rare, rare), 'same')
})

test('an environment that reads the clock is not accused', async () => {
  let second = 0
  const rules: Rules = { at: ({ x }) => [[x, second], 0] }
  const { play } = await recordSample(player(rules), [])
  second = 60
  const tick = () => new Promise(setImmediate).then(() => void second++)
  assert.equal(await checkSample(player(rules), play, tick), 'same')
})

test('the hash seed is blamed only for what it repeats', async () => {
  const { play, byHashSeed } = await recordSample(player({ at: ({ x, hashSeed }) => [[x, Number(hashSeed === 2)], 0] }), [1, 2])
  assert.deepEqual(byHashSeed, { episode: 0, step: 0, field: 'observation', element: 1, expected: 0, actual: 1 })
  assert.equal(coverage(play), 'all')
  const entropy = seededRandom(2, 'entropy')
  const unseeded = await recordSample(player({ at: ({ x }) => [[x, entropy.uniform()], 0] }), [1])
  assert.deepEqual([unseeded.byHashSeed, coverage(unseeded.play)], [null, 'some'])
})

test('a slow environment gives a short sample with several episodes, and a slower joiner stops in time', async () => {
  let nowMs = 0
  const slow = (stepMs: number): Rules => ({
    length: 1_000,
    at: ({ x }) => {
      nowMs += stepMs
      return [[x], 0]
    },
  })
  const play = await player(slow(50), () => nowMs)(null)
  assert.deepEqual(
    play.episodes.map(({ actions }) => actions.length),
    [4, 6, 8],
  )
  const again = await player(slow(500), () => nowMs)(play)
  assert.deepEqual(
    again.episodes.map(({ actions }) => actions.length),
    [4],
  )
})

test('no action of a sample reaches the environment unless its space and its mask allow it', async () => {
  let steps = 0
  const counting: Rules['at'] = ({ t }) => {
    steps += Math.sign(t)
    return [[0], 0]
  }
  const withAction = (...actions: number[]): Play => ({ episodes: [{ seed: 0, actions: [actions], frames: [] }], pooled: [] })
  const box = { kind: 'box', shape: [2], low: [-1, -Infinity], high: [1, Infinity] }
  for (const bad of [[2], [-1], [0.5], [0, 0], []])
    await assert.rejects(player({ at: counting })(withAction(...bad)), { code: 'bad_sample' })
  for (const bad of [[1.5, 0], [0, 1e30], [0]])
    await assert.rejects(player({ at: counting, actionSpace: box })(withAction(...bad)), { code: 'bad_sample' })
  assert.equal(steps, 0)
  const masked = (...mask: boolean[]): Rules => ({ mask, at: () => [[0], 0] })
  assert.deepEqual((await player(masked(true, false))(withAction(1))).episodes[0]!.actions, [])
  assert.equal(await found(masked(true, true), masked(true, false)), 'first action mask[1] in episode 1 is 0 there and 1 here')
})

test('a sample survives its encoding, and anything else is refused', async () => {
  const wide: Rules = { length: 1_000, at: ({ x, t }) => [Array.from({ length: 5_000 }, (_, i) => -Math.sin(x * i + t) * 1e-20), x] }
  const sample = { ...(await player(wide)(null)), listed: [['days/0.txt', '0123456789abcdef']] as const }
  const bytes = encodeSample(sample)!
  assert.deepEqual(decodeSample(bytes), JSON.parse(JSON.stringify(sample)))
  const episode = { seed: 0, actions: [[0]], frames: [{ reward: [null] }] }
  const decoded = (changes: object) =>
    decodeSample(new TextEncoder().encode(JSON.stringify({ format: 1, episodes: [episode], pooled: [], listed: [], ...changes })))
  assert.notEqual(decoded({}), null)
  const episodes = [
    { seed: -1 },
    { actions: [['rm']] },
    { actions: [[1e300]] },
    { actions: Array(3_000).fill([0]) },
    { frames: [null] },
    { frames: [{ 'a\u001b[2J': [0] }] },
    { frames: [{}, {}, {}] },
  ].map((change) => ({ episodes: [{ ...episode, ...change }] }))
  for (const changes of [...episodes, { format: 2 }, { listed: [[1, 2]] }, { pooled: [{}] }, { padding: ' '.repeat(SAMPLE_BYTES_MAX) }])
    assert.equal(decoded(changes), null, JSON.stringify(changes).slice(0, 80))
  assert.equal(decodeSample(bytes.subarray(0, 1_000)), null)
})

test("a guest's sample holds no observation or reward, and no sum of only a few", async () => {
  const { play } = await recordSample(player({ at: ({ x, t }) => [[61_001 + Math.floor(200 * x) * 97], t === 1 ? 7_000 + x : 0] }), [])
  const { episodes, sums } = summed(play)
  assert.deepEqual(new Set(episodes.flatMap(({ frames }) => frames.flatMap((frame) => Object.values(frame).flat()))), new Set([0]))
  assert.ok(Object.values(sums).every((sum) => typeof sum === 'number'))
  assert.deepEqual(Object.values(summed({ ...play, episodes: play.episodes.slice(0, 1) }).sums), [null, null, null, null])
})

test('a guest finds another fee, data or order of columns by the sums, but no rounding, chaos or noise', async () => {
  const market = (fee: number, income = 70_000): Rules => ({ at: ({ x, t }) => [[income * x, t], 1 - fee] })
  assert.equal(await foundByGuest(market(0.25), market(0.25)), 'same')
  assert.deepEqual(await foundByGuest(market(0.25), market(0.2)), { sum: 'first rewards' })
  assert.deepEqual(await foundByGuest(market(0), market(0, 60_000)), { sum: 'first observations' })
  assert.deepEqual(await foundByGuest(market(0), { at: ({ x, t }) => [[t, 70_000 * x], 1] }), { sum: 'first observations' })
  const paying = (last: number): Rules => ({ at: ({ x, t }) => [[x], t === 3 ? last : 1] })
  assert.deepEqual(await foundByGuest(paying(1), paying(-1)), { sum: 'rewards' })
  const chaotic = (error: number): Rules => ({ length: 200, at: ({ x, t }) => [[chaos(x + error, t)], chaos(x + error, t)] })
  assert.equal(await foundByGuest(chaotic(0), chaotic(1e-7)), 'same')
  const noise = seededRandom(1, 'noise')
  const noisy: Rules = { at: ({ x }) => [[x, noise.uniform()], noise.uniform()] }
  assert.equal(await foundByGuest(noisy, noisy), 'same')
})
