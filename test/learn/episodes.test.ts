import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Episodes, savedReturnMean } from '../../src/learn/collect/episodes.ts'
import { restoreFields, saveFields } from '../../src/learn/state.ts'

const none = Uint8Array.of(0, 0)

test('returns and lengths per environment; both endings finish an episode', () => {
  const episodes = new Episodes(2, null)
  assert.equal(episodes.returnMean, null)
  episodes.record(Float32Array.of(1, 10), none, none)
  episodes.record(Float32Array.of(2, 20), Uint8Array.of(1, 0), none)
  assert.deepEqual([episodes.finished, episodes.returnMean, episodes.lengthMean], [1, 3, 2])
  episodes.record(Float32Array.of(5, 30), none, Uint8Array.of(0, 1))
  assert.deepEqual([episodes.finished, episodes.returnMean, episodes.lengthMean, episodes.steps], [2, (3 + 60) / 2, 2.5, 6])
})

test('only the last hundred count', () => {
  const episodes = new Episodes(1, null)
  for (let i = 0; i < 150; i++) episodes.record(Float32Array.of(i), Uint8Array.of(1), Uint8Array.of(0))
  // 50 to 149
  assert.equal(episodes.returnMean, 99.5)
})

test('solved needs a full window and is remembered as it first was', () => {
  const episodes = new Episodes(1, 475)
  const finish = (reward: number) => episodes.record(Float32Array.of(reward), Uint8Array.of(1), Uint8Array.of(0))
  for (let i = 0; i < 99; i++) finish(475)
  assert.equal(episodes.solved, null)
  finish(475)
  assert.deepEqual(episodes.solved, { steps: 100, returnMean: 475 })
  finish(0)
  finish(500)
  assert.deepEqual(episodes.solved, { steps: 100, returnMean: 475 })
})

test('a return that one absurd reward made solves nothing, and neither do a few of them; the rest is judged without it', () => {
  for (const [rest, absurd, solved] of [
    [200, [1e30], null],
    [200, [1e6, 1e30, -1e30, 1e30], null],
    [480, [1e6], { steps: 100, returnMean: 480 }],
    // Eight environments side by side.
    [200, Array.from({ length: 8 }, () => 1e6), null],
    // No accident: a tenth of the episodes.
    [1, Array.from({ length: 10 }, () => 1e4), { steps: 100, returnMean: (90 + 1e5) / 100 }],
  ] as const) {
    const episodes = new Episodes(1, 475)
    for (let i = 0; i < 100; i++) episodes.record(Float32Array.of(absurd[i] ?? rest), Uint8Array.of(1), Uint8Array.of(0))
    assert.deepEqual(episodes.solved, solved, `${absurd}`)
  }
})

test('only counted rows enter means and solving, all are counted as finished', () => {
  const episodes = new Episodes(2, 10, Uint8Array.of(0, 1))
  episodes.record(Float32Array.of(99, 5), Uint8Array.of(1, 0), none)
  assert.deepEqual([episodes.finished, episodes.returnMean, episodes.lengthMean], [1, null, null])
  episodes.record(Float32Array.of(99, 6), Uint8Array.of(1, 1), none)
  assert.deepEqual([episodes.finished, episodes.returnMean, episodes.lengthMean], [3, 11, 2])
  for (let i = 0; i < 98; i++) episodes.record(Float32Array.of(0, 11), Uint8Array.of(1, 1), none)
  assert.equal(episodes.solved, null)
  episodes.record(Float32Array.of(0, 11), Uint8Array.of(1, 1), none)
  assert.deepEqual(episodes.solved, { steps: 2 * 101, returnMean: 11 })
})

test('the return of a saved learner leaves absurd episodes out, and needs a full window', () => {
  const saved = (recorded: number, returns: readonly number[]) => ({
    'episodes/counters': Float64Array.of(5_000, 120, recorded, -1, 0),
    'episodes/returns': Float64Array.from(returns),
  })
  const returns = Array.from({ length: 100 }, (_, i) => (i === 7 ? 1e9 : 20))
  assert.equal(savedReturnMean(saved(120, returns), null), 20)
  assert.equal(savedReturnMean(saved(99, returns), null), null)
  assert.equal(savedReturnMean({}, null), null)
  const eight = returns.map((value, i) => (i < 8 ? 1e9 : value))
  assert.equal(savedReturnMean(saved(120, eight), 50), 20)
})

test('a solved run that is continued with a higher threshold is judged again', () => {
  const first = new Episodes(0, 60)
  for (let i = 0; i < 100; i++) first.recordFinished(70, 1)
  const saved = saveFields((fields) => first.state(fields))
  const continued = (threshold: number | null) => {
    const episodes = new Episodes(0, threshold)
    restoreFields(saved, (fields) => episodes.state(fields))
    return episodes
  }
  for (const threshold of [null, 50, 60]) assert.equal(continued(threshold).solved?.returnMean, 70)
  const higher = continued(400)
  // 24 returns of 70 and 76 of 500 have a mean of 396.8.
  for (let i = 0; i < 76; i++) higher.recordFinished(500, 1)
  assert.deepEqual([higher.solved], [null])
  higher.recordFinished(500, 1)
  assert.equal(higher.solved?.returnMean, 401.1)
})

test('a restarted window keeps out the episode whose reset ends the rollout that was collected ahead', () => {
  const episodes = new Episodes(2, null)
  const playFourSteps = (reward: number) => {
    for (let step = 1; step <= 4; step++)
      episodes.record(Float32Array.of(reward, reward), new Uint8Array(2).fill(Number(step === 4)), new Uint8Array(2))
    return episodes.returnMean
  }
  playFourSteps(1)
  episodes.restart(4)
  assert.deepEqual([1, 1, 0].map(playFourSteps), [null, null, 0])
})

test('a preview has the episodes of all shards before they are pooled, and changes none of them', () => {
  const [leader, follower] = [2, 4].map((reward) => {
    const episodes = new Episodes(1, null)
    episodes.keepLog()
    episodes.record(Float32Array.of(reward), Uint8Array.of(1), Uint8Array.of(0))
    return episodes
  }) as [Episodes, Episodes]
  const figures = ({ finished, returnMean, signs }: Episodes) => [finished, returnMean, signs.read().episodes]
  assert.deepEqual(figures(leader.preview([follower.peekLog(2)])), [2, 3, 2])
  assert.deepEqual(figures(leader), [1, null, 1])
  leader.pool(leader.takeLog(2), [follower.takeLog(2)])
  assert.deepEqual(figures(leader), [2, 3, 2])
})

/** Two environments crash ten times after ten steps, and then go on for `steps` steps, with `reward` in each. */
function afterCrashes(episodes: Episodes, steps: number, reward = 1): Episodes {
  const rewards = Float32Array.of(reward, reward)
  for (let step = 1; step <= 100 + steps; step++)
    episodes.record(rewards, step <= 100 && step % 10 === 0 ? Uint8Array.of(1, 1) : none, none)
  return episodes
}

test('episodes that never end count with their return so far, as a bound', () => {
  assert.deepEqual(afterCrashes(new Episodes(2, null), 999).reported, { returnMean: 10 })
  // Twenty episodes of 10, and two of 1,110.
  assert.deepEqual(afterCrashes(new Episodes(2, null), 1_110).reported, { returnMean: 110, returnBound: 'lower' })
  assert.deepEqual(afterCrashes(new Episodes(2, null), 1_110, -1).reported, { returnMean: -110, returnBound: 'upper' })
})

test('an episode is not overdue while others have been as long', () => {
  const episodes = new Episodes(1, null)
  for (let step = 1; step < 6_000; step++) episodes.record(Float32Array.of(1), Uint8Array.of(Number(step === 2_000)), Uint8Array.of(0))
  assert.deepEqual(episodes.reported, { returnMean: 2_000 })
})

test('episodes that never end solve a task, although the window never fills', () => {
  // A hundred episodes of 10 and two of 4,600 have a mean of 100.
  assert.equal(afterCrashes(new Episodes(2, 100), 4_599).solved, null)
  assert.equal(afterCrashes(new Episodes(2, 100), 5_100).solved?.returnBound, 'lower')
})

test("the leader counts the other shards' overdue episodes", () => {
  const [leader, follower] = [new Episodes(2, null), new Episodes(2, null)]
  for (const shard of [leader, follower]) {
    shard.keepLog()
    afterCrashes(shard, 1_110)
  }
  assert.deepEqual(leader.preview([follower.peekLog(2)]).reported, { returnMean: 110, returnBound: 'lower' })
  leader.pool(leader.takeLog(2), [follower.takeLog(2)])
  assert.deepEqual(leader.reported, { returnMean: 110, returnBound: 'lower' })
})
