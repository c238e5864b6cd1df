/**
 * The traffic of the gossip of changes on the simulator's network, without learners and heartbeats. Peers publish messages of the size that the
 * default network gives, as often as their rounds allow. The messages of five seconds are followed until the last copy has arrived.
 */
import { BLOCK_VALUES, blockBytes } from '../../../src/engines/wasm/kernels/bits.ts'
import { noMoments } from '../../../src/envs/wrappers/moments.ts'
import { messagesMs } from '../../../src/peer/gossip/changes/divider.ts'
import { REPAIR } from '../../../src/peer/gossip/changes/limits.ts'
import { VirtualClock } from '../../../src/sim/clock.ts'
import { FIRST_CONNECTIONS } from '../../../src/sim/limits.ts'
import { memoryNetwork } from '../../../src/sim/network/network.ts'
import { seededRandom } from '../../../src/util/random.ts'
import { changeBytes } from '../../../src/wire/change.ts'
import { changeTopic } from '../../../src/wire/protocol.ts'

const MODEL = { parameters: 11_000, criticValues: 65, statistics: 64 }
const SECONDS = 5

export async function changesOf(count: number, seed: number): Promise<Record<string, number>> {
  const clock = new VirtualClock()
  const hub = memoryNetwork(clock, { delayMs: 40 })
  const random = seededRandom(seed)
  const { signal } = new AbortController()
  const topic = changeTopic('run')
  const values = MODEL.criticValues + Math.ceil((REPAIR.usual * MODEL.parameters) / count)
  const bytes = changeBytes(Math.ceil(MODEL.parameters / BLOCK_VALUES) * blockBytes(2), values, [noMoments(MODEL.statistics)])
  const peers = Array.from({ length: count }, (_, i) => hub.join(`peer ${i}`))
  let delivered = 0
  for (const [i, peer] of peers.entries()) {
    await peer.start(signal)
    peer.subscribe(topic, bytes, () => {
      delivered++
      return 'accept'
    })
    for (let made = 0; made < FIRST_CONNECTIONS; made++)
      void peer.dial(`/memory/${(i + 1 + random.below(count - 1)) % count}`, signal).catch(() => undefined)
  }
  await clock.run(1_000)
  const roundSeconds = messagesMs(count - 1, MODEL.parameters) / 1_000
  const messages = Math.round((count * SECONDS) / roundSeconds)
  for (let i = 0; i < messages; i++) {
    await peers[i % count]!.publish(topic, new Uint8Array(bytes))
    await clock.run((1_000 * SECONDS) / messages)
  }
  await clock.run(60_000)
  const sent = peers.reduce((sum, peer) => sum + peer.counters().bytesOut, 0)
  return {
    roundSeconds,
    kilobytesPerSecond: sent / count / SECONDS / 1_000,
    copies: sent / bytes / delivered,
    delivered: delivered / messages / (count - 1),
  }
}
