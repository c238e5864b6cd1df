import assert from 'node:assert/strict'
import { test } from 'node:test'
import { exactConsensusDistance } from '../../../src/average/distance.ts'
import { type VirtualPeer, VirtualSwarm } from '../../support/virtual-swarm.ts'

/**
 * How far each algorithm is in the balance of a pole when two peers have made so many steps each: a random policy balances for 22 steps (SAC swings up a
 * pendulum: -1,230), and the means still hold the first episodes. `updateMs`: ten to twenty rounds of averaging. `apart`: relative consensus distance at the end, below
 * that of peers that never mix (0.12, 0.18, 0.09, 0.53, 0.37 and 0.39).
 */
const CASES: readonly {
  readonly algo: string
  /** Flags of its own. */
  readonly own?: Readonly<Record<string, unknown>>
  readonly apart: number
  readonly steps: number
  readonly updateMs: number
  readonly above: number
  readonly seeds?: readonly number[]
}[] = [
  { algo: 'a2c', apart: 0.09, steps: 24_000, updateMs: 10, above: 60 },
  { algo: 'a3c', apart: 0.1, steps: 24_000, updateMs: 10, above: 60 },
  // Its returns vary most between seeds, so their median counts.
  { algo: 'impala', seeds: [1, 2, 3], apart: 0.05, steps: 24_000, updateMs: 10, above: 60 },
  { algo: 'ppo', apart: 0.25, steps: 6_000, updateMs: 10, above: 60 },
  { algo: 'apex', apart: 0.15, steps: 9_000, updateMs: 2, above: 60 },
  { algo: 'sac', own: { env: 'Pendulum-v1', period: 200 }, apart: 0.15, steps: 4_500, updateMs: 2, above: -1_150 },
]

const parametersOf = async ({ peer }: VirtualPeer) => (await peer.run.learner.snapshot()).parameters.slice()

/** Returns the lower of the two peers' mean returns. */
async function trainTogether({ algo, own = {}, apart, steps, updateMs }: (typeof CASES)[number], seed: number) {
  const swarm = new VirtualSwarm()
  const options = { updateMs, waitForPeers: 1, flags: { algo, seed, ...own, deterministic: true, until: `steps=${steps}` } }
  // The second explores on its own: deterministic peers of one run are the same.
  const apartFlags = { until: options.flags.until }
  const first = await swarm.add(options)
  const second = await swarm.add({ ...options, flags: apartFlags, join: first.network.addresses() })
  const peers = [first, second]
  await swarm.until(() => peers.every(({ peer }) => peer.run.learner.progress().steps >= steps), 600_000, 'both learn to the end')
  const learned = await swarm.during(Promise.all(peers.map(parametersOf)))
  for (const { peer, of } of peers) {
    const { statistics } = peer.run.learner.progress()
    assert.ok(of('mix').length >= 10, `${of('mix').length} mixes`)
    assert.equal(of('refused').length, 0)
    assert.equal(statistics['train/skipped_updates'], 0)
  }
  const { relative } = exactConsensusDistance(learned)
  assert.ok(relative! > 0 && relative! < apart, `relative distance ${relative}`)
  const lower = Math.min(...peers.map(({ peer }) => peer.run.learner.progress().returnMean ?? -Infinity))
  await first.leave()
  await second.leave()
  return lower
}

for (const one of CASES) {
  test(`two peers learn with ${one.algo} and stay together`, async () => {
    const returns = []
    for (const seed of one.seeds ?? [3]) returns.push(await trainTogether(one, seed))
    assert.ok(returns.sort((a, b) => a - b)[returns.length >> 1]! > one.above, `mean returns ${returns}`)
  })
}
