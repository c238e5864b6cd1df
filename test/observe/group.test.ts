/** What status and metrics show of peers that average gradients. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { bottleneckOf } from '../../src/cooperation/group-time.ts'
import { MixMeans } from '../../src/observe/dashboard/history.ts'
import { serveDashboard } from '../../src/observe/dashboard/server.ts'
import { statusText } from '../../src/observe/terminal/status-text.ts'
import { peerStatus } from '../../src/peer/status.ts'
import { fakeObserved } from '../support/observed.ts'
import { VirtualSwarm } from '../support/virtual-swarm.ts'

test('members have a consensus distance of 0, although their heartbeats differ in age', async () => {
  const swarm = new VirtualSwarm()
  const set = { layers: 8, rolloutLength: 8, epochs: 1, batchSize: 64 }
  const first = await swarm.add({ flags: { env: 'MountainCar-v0', algo: 'ppo', outer: 'rounds' }, set, updateMs: 2_000, sliceUpdates: 1 })
  await swarm.clock.run(8_000)
  const second = await swarm.add({ join: first.network.addresses(), updateMs: 2_000, sliceUpdates: 1 })
  await swarm.clock.run(30_000)
  for (const { peer, ports } of [first, second])
    assert.match(
      statusText(peerStatus(peer, ports, 0)).join('\n'),
      /^averaging +the gossip of changes \(each peer sends what it has learned\).*; the peers' weights are identical\nsharing +2 trusted peers average every gradient/m,
    )
  // 500 ms alone, against 250 ms for half of it and 20 ms for messages.
  const status = peerStatus(first.peer, first.ports, 0)
  assert.match(statusText(status).join('\n'), /^gain +2 peers make 2\.0 times the steps per second of the fastest alone/m)
  assert.match(status.cooperation!, /their gain is limited by their number$/)
  assert.equal(status.group!.speedup!.factor, status.gain!.factor)
  for (const one of [first, second]) await swarm.during(one.leave())
})

test("a group's bottleneck is its largest loss", () => {
  const [fast, slow, crowded] = [{ iterationMs: 100 }, { iterationMs: 400 }, { iterationMs: 160, aloneMs: 100 }]
  assert.equal(bottleneckOf([fast, { ...fast, aloneMs: 900 }], 50), 'members')
  assert.equal(bottleneckOf([fast, fast], 80), 'waiting')
  assert.equal(bottleneckOf([fast, slow], 80), 'slower_members')
  assert.equal(bottleneckOf([crowded, crowded], 80), 'slower_together')
})

test("/metrics has the group's times, and its mixes do not hide the distance and staleness of a guest", async (context) => {
  const fake = fakeObserved(2)
  const group = { peers: 2, share: 0.5, times: { collecting: 0.25, updating: 0.6, waiting: 0.15, soonerWithOneMore: 1.3 } }
  const dashboard = await serveDashboard({ ...fake, status: () => ({ ...fake.status(), group }) }, { host: '127.0.0.1', port: 0 }, 'token')
  context.after(() => dashboard.close())
  const means = new MixMeans()
  for (const [strategy, value] of Object.entries({ gradients: 0, broadcast: 4 })) {
    const mix = { event: 'mix', with: strategy, strategy, distance: value, staleness: value, stalenessMs: value, bytes: 1 } as const
    fake.emit(mix)
    means.add(mix)
  }
  assert.deepEqual(means.take(), { staleness: 4, stalenessMs: 4 })
  const metrics = await (await fetch(`${dashboard.url}metrics`)).text()
  assert.deepEqual(metrics.match(/^grapevine_(group|mix_distance_ratio_count).*/gm), [
    'grapevine_group_peers 2',
    'grapevine_group_time_ratio{stage="collecting"} 0.25',
    'grapevine_group_time_ratio{stage="updating"} 0.6',
    'grapevine_group_time_ratio{stage="waiting"} 0.15',
    'grapevine_mix_distance_ratio_count 1',
  ])
})
