/** Holds gossipsub to the outboxes of its neighbours (outboxes.ts), by what its streams tell of how far they got. */
import type { PeerId } from '../../ports/network.ts'
import type { Frame, Sending, SendingStream } from '../libp2p-internals.ts'
import { HISTORY_GOSSIP_HEARTBEATS, STREAM_WINDOW_BYTES } from '../limits.ts'
import type { Line, Outboxes } from './outboxes.ts'

/** Of each stream, the receive window of its other side, and the shortest round trip that was ever seen: that of an empty line. */
const known = new WeakMap<SendingStream, { readonly windowBytes: number; readonly roundTripMs: number }>()

export function lineOf(stream: SendingStream | undefined): Line | null {
  if (stream === undefined) return null
  const { sendWindowCapacity, writeBufferLength } = stream
  let { windowBytes, roundTripMs } = known.get(stream) ?? { windowBytes: STREAM_WINDOW_BYTES, roundTripMs: Number.POSITIVE_INFINITY }
  // It begins with that, and only ever doubles.
  while (windowBytes < sendWindowCapacity) windowBytes *= 2
  if (stream.getRTT() >= 0) roundTripMs = Math.min(roundTripMs, stream.getRTT())
  known.set(stream, { windowBytes, roundTripMs })
  const unarrivedBytes = windowBytes - sendWindowCapacity + writeBufferLength
  return { unarrivedBytes, roundTripMs: Number.isFinite(roundTripMs) ? roundTripMs : 0 }
}

/** Each message of a topic that `isCrowded` is announced in one heartbeat only. */
export function pace(service: Sending, outboxes: Outboxes, isCrowded: (topic: string) => boolean): void {
  const { sendRpc, sendRpcInBatch, selectPeersToForward, forwardMessage, doEmitGossip } = service
  const watched = new WeakSet<SendingStream>()
  const watch = (neighbour: PeerId) => {
    const stream = service.streamsOutbound.get(neighbour)?.rawStream
    if (stream === undefined || watched.has(stream)) return
    watched.add(stream)
    outboxes.renewed(neighbour)
    const { handleWindowUpdate } = stream
    stream.handleWindowUpdate = (frame) => {
      handleWindowUpdate.call(stream, frame)
      outboxes.advanced(neighbour)
    }
  }
  service.sendRpc = (neighbour, frame) => {
    watch(neighbour)
    const isSent = sendRpc.call(service, neighbour, frame)
    if (isSent) outboxes.sent(neighbour, bytesOf(frame))
    return isSent
  }
  // gossipsub reads from `neighbours` afterwards whom a publication went to.
  service.sendRpcInBatch = (neighbours, frame) => {
    const bytes = bytesOf(frame)
    for (const peer of neighbours) watch(peer)
    const chosen = bytes === 0 ? neighbours : outboxes.choose(neighbours, bytes)
    for (const peer of neighbours) if (!chosen.has(peer)) neighbours.delete(peer)
    sendRpcInBatch.call(service, neighbours, frame)
    for (const peer of neighbours) outboxes.sent(peer, bytes)
  }
  service.forwardMessage = (id, message, from, except = new Set()) => {
    const behind = [...service.streamsOutbound.keys()].filter((peer) => outboxes.isBehind(peer, message.data?.length))
    forwardMessage.call(service, id, message, from, new Set([...except, ...behind]))
  }
  // A tab hears of others through us alone, and there may be more tabs than a mesh has places.
  service.selectPeersToForward = (topic, from, except) => {
    const chosen = selectPeersToForward.call(service, topic, from, except)
    const subscribers = service.topics.get(topic)
    for (const tab of outboxes.tabs) if (subscribers?.has(tab) && tab !== from && !except?.has(tab)) chosen.add(tab)
    return chosen
  }
  // Who is told of a message may ask for it, and must get it then. Tabs would ask for all that they were spared.
  service.doEmitGossip = (topic, neighbours, ids) => {
    if (isCrowded(topic) && service.heartbeatTicks % HISTORY_GOSSIP_HEARTBEATS !== 0) return
    const { tabs } = outboxes
    const told = new Set([...neighbours].filter((peer) => !tabs.has(peer) && !outboxes.isBehind(peer)))
    doEmitGossip.call(service, topic, told, ids)
  }
}

function bytesOf({ messages }: Frame): number {
  return messages.reduce((sum, { data }) => sum + (data?.length ?? 0), 0)
}
