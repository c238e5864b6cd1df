/** Replies to IWANT between two real gossipsub services on loopback, with Grapevine's limits and patches. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { gossipsub } from '@chainsafe/libp2p-gossipsub'
import { identify } from '@libp2p/identify'
import { noise } from '@libp2p/noise'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { createLibp2p } from 'libp2p'
import { Outboxes } from '../../src/network/gossipsub/outboxes.ts'
import { inFrames, pace } from '../../src/network/gossipsub/pacing.ts'
import { SETTINGS } from '../../src/network/gossipsub/settings.ts'
import { gossipingOf } from '../../src/network/libp2p-internals.ts'
import * as limits from '../../src/network/limits.ts'
import { seededRandom } from '../../src/util/random.ts'
import { systemClock } from '../../src/util/system-clock.ts'
import { MAX_STREAM_WINDOW_BYTES } from '../../src/wire/limits.ts'
import { until } from './support.ts'

const TOPIC = 'snapshots'

async function pacedNode(context: TestContext) {
  const node = await createLibp2p({
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux({ streamOptions: { maxStreamWindowSize: MAX_STREAM_WINDOW_BYTES } })],
    connectionMonitor: { enabled: false },
    // Without a mesh, messages travel only on request. The long history keeps them on offer however slow the machine is.
    services: {
      identify: identify(),
      gossip: gossipsub({ ...SETTINGS, D: 0, Dlo: 0, Dhi: 0, Dscore: 0, Dout: 0, mcacheLength: 200, mcacheGossip: 200 }),
    },
  })
  context.after(() => node.stop())
  const gossip = gossipingOf(node.services.gossip)
  const outboxes = new Outboxes(
    systemClock,
    seededRandom(1),
    () => null,
    () => new Set(),
  )
  pace(gossip, outboxes, () => false)
  gossip.subscribe(TOPIC)
  return { node, gossip }
}

test("a reply that exceeds a frame and the stream's backlog arrives whole", async (context) => {
  const [publisher, late] = [await pacedNode(context), await pacedNode(context)]
  const count = limits.MAX_GOSSIP_BACKLOG_BYTES / limits.MAX_GOSSIP_MESSAGE_BYTES + 2
  for (let index = 0; index < count; index++)
    await publisher.gossip.publish(TOPIC, new Uint8Array(limits.MAX_GOSSIP_MESSAGE_BYTES).fill(index), {})
  const sendRpc = context.mock.method(publisher.gossip, 'sendRpc')
  const heard = new Set<number | undefined>()
  late.gossip.addEventListener('message', ({ detail }) => heard.add(detail.data.at(-1)))
  await late.node.dial(publisher.node.getMultiaddrs())
  await until(() => heard.size === count, 'the whole reply')
  assert.ok(sendRpc.mock.calls.some(({ arguments: [, frame], result }) => frame.messages.length === count && result))
})

test('frames keep within the bytes and the number of messages that a receiver accepts', () => {
  const lengths = (count: number, bytes: number): number[] =>
    inFrames(Array(count).fill({ data: new Uint8Array(bytes) })).map(({ length }) => length)
  assert.deepEqual(lengths(5, limits.MAX_GOSSIP_MESSAGE_BYTES), [2, 2, 1])
  assert.deepEqual(lengths(limits.MAX_FRAME_MESSAGES + 1, 1), [limits.MAX_FRAME_MESSAGES, 1])
})
