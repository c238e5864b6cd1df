import assert from 'node:assert/strict'
import { test } from 'node:test'
import { codecNamed } from '../../src/average/codecs.ts'
import { NO_CLIP } from '../../src/peer/gossip/snapshots/clip.ts'
import type { OwnFrame } from '../../src/peer/gossip/snapshots/own-frames.ts'
import type { LastMix } from '../../src/peer/gossip/snapshots/own-moves.ts'
import { broadcast } from '../../src/peer/gossip/snapshots/strategies/broadcast.ts'
import type { StrategyContext } from '../../src/peer/gossip/snapshots/strategies/strategy.ts'
import { RemotePeers } from '../../src/peer/membership/remote-peers.ts'
import { VirtualSwarm } from '../support/virtual-swarm.ts'

/** The strategy in a peer that stays at [10, 20]: `come` has others' snapshots arrive, `added` is what it made of them. */
function fixture(last: LastMix | null = null, codec = 'f32') {
  const remotes = new RemotePeers()
  const at = { nowMs: 0, takenAtMs: 0 }
  let deliver: (sender: string, bytes: Uint8Array) => unknown = assert.fail
  const added: { readonly delta: Float32Array; readonly within: boolean }[] = []
  let theirs: readonly number[] = []
  const mine = Float32Array.of(10, 20)
  const own = { mine, mineFor: () => mine, norm: 1, epoch: 1, moved: 1, bytes: new Uint8Array(1), lastMix: async () => last }
  const context = {
    network: {
      id: 'me',
      subscribe: (_topic: string, _bytes: number, validator: typeof deliver) => (deliver = validator),
      subscribers: () => ['you'],
      publish: async () => 1,
    },
    remotes,
    clock: { now: () => at.nowMs },
    run: { id: 'run', parameterCount: 2, normaliserSizes: [], manifest: { averaging: { rule: 'snapshots' } } },
    codec: codecNamed(codec, { run: 'run', slices: [2], moments: [] }),
    isMate: () => false,
    clip: NO_CLIP,
    robust: 'none',
    rule: 'all',
    ownFrame: async () => ({ ...own, snapshot: { parameters: mine, takenAtMs: at.takenAtMs } }) as unknown as OwnFrame,
    receive: (id: string) => ({
      ok: true,
      author: remotes.hear(id, at.nowMs),
      frame: { normalisers: [], version: 0, epoch: 1 },
      parameters: Float32Array.from(theirs),
      moments: null,
      distance: 0,
    }),
    apply: async (delta: Float32Array, _own: unknown, _mixed: unknown, within = false) => void added.push({ delta, within }),
  }
  const running = broadcast.start(context as unknown as StrategyContext)!
  const come = (sender: string, parameters: readonly number[]) => {
    theirs = parameters
    assert.equal(deliver(sender, new Uint8Array(1)), 'accept')
  }
  return { running, at, come, added }
}

/** What a round at 200 ms adds to our [10, 20], where `theirs` came at `cameAtMs`, the last mix had left us as `last` and rounds came `before`. */
async function mixed(
  theirs: readonly number[],
  cameAtMs: number,
  last: LastMix | null,
  before = [-100, 0, 100],
  codec = 'f32',
): Promise<Float32Array> {
  const { running, at, come, added } = fixture(last, codec)
  for (at.takenAtMs of before) await running.round({})
  at.nowMs = cameAtMs
  come('you', theirs)
  at.nowMs = 205
  at.takenAtMs = 200
  await running.round({})
  assert.equal(added.length, 1)
  return added[0]!.delta
}

test('what comes within a round is mixed within it, each sender by the weight of all that a round brings', async () => {
  const { running, come, added } = fixture()
  await running.round({})
  for (let round = 1; round <= 3; round++) {
    come('a', [40, 20])
    await running.takeIn!()
    come('b', [10, 50])
    await running.takeIn!()
    await running.round({})
  }
  // Of the first mix nobody knows yet that there is another sender.
  assert.deepEqual(added[0], { delta: Float32Array.of(15, 0), within: true })
  assert.deepEqual(added[1], { delta: Float32Array.of(0, 10), within: true })
  // Nothing was left for the round itself, which is over all the same.
  assert.deepEqual(added[2], { delta: Float32Array.of(0, 0), within: false })
  assert.deepEqual(added[3], { delta: Float32Array.of(10, 0), within: true })
  assert.equal(added.length, 9)
})

test('who publishes all the time is mixed every third time', async () => {
  const { running, come, added } = fixture()
  await running.round({})
  for (let part = 1; part <= 9; part++) {
    come('a', [40, 20])
    await running.takeIn!()
  }
  assert.equal(added.length, 3)
})

test('before its first round a peer takes nothing in, and in lock step only the others of that step count', async () => {
  const { running, come, added } = fixture()
  come('a', [40, 20])
  await running.takeIn!()
  assert.equal(added.length, 0)
  await running.round({ delivered: async () => undefined })
  come('b', [40, 20])
  await running.round({ delivered: async () => undefined })
  const half = { delta: Float32Array.of(15, 0), within: false }
  assert.deepEqual(added, [half, half])
})

test('a snapshot that waited is compared with where we were when it came', async () => {
  const last = { parameters: Float32Array.of(0, 0), takenAtMs: 100 }
  // Half of our way ago they stood where we did.
  assert.deepEqual(await mixed([5, 10], 150, last), Float32Array.of(0, 0))
  assert.deepEqual(await mixed([7, 10], 150, last), Float32Array.of(1, 0))
  assert.deepEqual(await mixed([5, 10], 175, last), Float32Array.of(-1.25, -2.5))
})

test('a snapshot is not extrapolated if it arrived after ours was taken, as in lock step, or before our first averaging step', async () => {
  const last = { parameters: Float32Array.of(0, 0), takenAtMs: 100 }
  assert.deepEqual(await mixed([7, 10], 202, last), Float32Array.of(-1.5, -5))
  assert.deepEqual(await mixed([7, 10], 150, null), Float32Array.of(-1.5, -5))
  assert.deepEqual(await mixed([7, 10], 150, { ...last, takenAtMs: Number.NEGATIVE_INFINITY }), Float32Array.of(-1.5, -5))
})

test('a snapshot is not extrapolated if rounds are uneven or too few, or if the codec sends a subset', async () => {
  const last = { parameters: Float32Array.of(0, 0), takenAtMs: 100 }
  assert.deepEqual(await mixed([7, 10], 150, last, [-50, 50, 100]), Float32Array.of(1, 0))
  assert.deepEqual(await mixed([7, 10], 150, last, [-51, 59, 100]), Float32Array.of(-1.5, -5))
  assert.deepEqual(await mixed([7, 10], 150, last, [0, 100]), Float32Array.of(-1.5, -5))
  assert.deepEqual(await mixed([7, 10], 150, last, undefined, 'subset:0.5'), Float32Array.of(-1.5, -5))
})

test('where a round has one mix, every snapshot that came is in it', async () => {
  const swarm = new VirtualSwarm()
  const slow = { updateMs: 200, flags: { robust: 'median', strategy: 'broadcast', period: 1 } }
  const founder = await swarm.add({ ...slow, waitForPeers: 1 })
  const second = await swarm.add({ updateMs: 200, join: founder.network.addresses() })
  const rounds = () => founder.peer.counters().rounds!
  await swarm.until(() => rounds() >= 5, 60_000, 'they average')
  const [before, since] = [founder.of('mix').length, rounds()]
  await swarm.until(() => rounds() >= since + 12, 60_000, 'they go on')
  const mixes = founder.of('mix').length - before
  assert.ok(mixes >= 9, `${mixes} mixes in 12 rounds`)
  for (const peer of [second, founder]) await peer.leave()
})
