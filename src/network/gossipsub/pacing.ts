/**
 * Patches gossipsub's sending methods to obey the congestion control in outboxes.ts, and measures delivery from the streams' yamux windows.
 * An RPC whose messages do not fit one frame, such as a reply to IWANT, is split and written as the stream drains.
 *
 * yamux multiplexes the streams of a connection, and a window is the bytes that the receiver still has room for. An RPC is one gossipsub
 * packet, and IWANT is a neighbour's request for messages that it missed.
 */
import type { PeerId } from '../../ports/network.ts'
import type { Frame, Sending, SendingStream } from '../libp2p-internals.ts'
import {
  GOSSIP_FRAME_DATA_BYTES,
  HISTORY_GOSSIP_HEARTBEATS,
  MAX_FRAME_MESSAGES,
  MAX_WAITING_GOSSIP_FRAMES,
  SMALL_MESSAGE_BYTES,
  STREAM_WINDOW_BYTES,
} from '../limits.ts'
import type { Line, Outboxes } from './outboxes.ts'

/** For each stream: the remote side's receive window, and the shortest round trip seen, which is taken as that of the idle link. */
const known = new WeakMap<SendingStream, { readonly windowBytes: number; readonly roundTripMs: number }>()

/** Measures the unacknowledged bytes and the idle round-trip time of a gossip stream. Returns null if there is no stream. */
export function lineOf(stream: SendingStream | undefined): Line | null {
  if (stream === undefined) return null
  const { sendWindowCapacity, writeBufferLength } = stream
  let { windowBytes, roundTripMs } = known.get(stream) ?? { windowBytes: STREAM_WINDOW_BYTES, roundTripMs: Number.POSITIVE_INFINITY }
  // The remote window starts at STREAM_WINDOW_BYTES and only ever doubles, so its size can be inferred.
  while (windowBytes < sendWindowCapacity) windowBytes *= 2
  if (stream.getRTT() >= 0) roundTripMs = Math.min(roundTripMs, stream.getRTT())
  known.set(stream, { windowBytes, roundTripMs })
  const unarrivedBytes = windowBytes - sendWindowCapacity + writeBufferLength
  return { unarrivedBytes, roundTripMs: Number.isFinite(roundTripMs) ? roundTripMs : 0 }
}

/**
 * Makes `service` consult `outboxes` before sending. On a topic for which `isCrowded` is true, each message is announced (IHAVE) in only
 * one gossipsub heartbeat. `served` maps a message's data to the neighbours that the caller has already dealt with, which forwarding skips.
 */
export function pace(
  service: Sending,
  outboxes: Outboxes,
  isCrowded: (topic: string) => boolean,
  served?: WeakMap<Uint8Array, readonly PeerId[]>,
): void {
  const { sendRpc, sendRpcInBatch, selectPeersToForward, forwardMessage, doEmitGossip } = service
  /** For each watched stream, the messages of the frames that wait for room in its write buffer. */
  const watched = new WeakMap<SendingStream, Frame['messages'][]>()
  const send = (neighbour: PeerId, frame: Frame): boolean => {
    const isSent = sendRpc.call(service, neighbour, frame)
    if (isSent) outboxes.sent(neighbour, bytesOf(frame))
    return isSent
  }
  const sendWaiting = (neighbour: PeerId): void => {
    const stream = service.streamsOutbound.get(neighbour)?.rawStream
    if (stream === undefined) return
    const waiting = watched.get(stream) ?? []
    while (waiting.length > 0 && stream.writeBufferLength <= GOSSIP_FRAME_DATA_BYTES)
      send(neighbour, { subscriptions: [], messages: waiting.shift()! })
  }
  const watch = (neighbour: PeerId) => {
    const stream = service.streamsOutbound.get(neighbour)?.rawStream
    if (stream === undefined || watched.has(stream)) return
    watched.set(stream, [])
    outboxes.renewed(neighbour)
    const { handleWindowUpdate } = stream
    stream.handleWindowUpdate = (frame) => {
      handleWindowUpdate.call(stream, frame)
      outboxes.advanced(neighbour)
      sendWaiting(neighbour)
    }
  }
  service.sendRpc = (neighbour, frame) => {
    watch(neighbour)
    const stream = service.streamsOutbound.get(neighbour)?.rawStream
    const waiting = (stream && watched.get(stream)) ?? []
    const parts = inFrames(frame.messages)
    if (parts.length <= 1 && (waiting.length === 0 || bytesOf(frame) <= SMALL_MESSAGE_BYTES)) return send(neighbour, frame)
    // Control messages do not wait.
    if (!send(neighbour, { ...frame, messages: [] })) return false
    if (waiting.length >= MAX_WAITING_GOSSIP_FRAMES) return parts.every((messages) => send(neighbour, { subscriptions: [], messages }))
    waiting.push(...parts)
    sendWaiting(neighbour)
    return true
  }
  // `neighbours` is modified in place, because gossipsub afterwards reads the list of recipients from it.
  service.sendRpcInBatch = (neighbours, frame) => {
    const bytes = bytesOf(frame)
    for (const peer of neighbours) watch(peer)
    const chosen = bytes === 0 ? neighbours : outboxes.choose(neighbours, bytes)
    for (const peer of neighbours) if (!chosen.has(peer)) neighbours.delete(peer)
    sendRpcInBatch.call(service, neighbours, frame)
    for (const peer of neighbours) outboxes.sent(peer, bytes)
  }
  service.forwardMessage = (id, message, from, except = new Set()) => {
    const behind = [...service.streamsOutbound.keys()].filter((peer) => outboxes.isBusy(peer, message.data?.length))
    forwardMessage.call(service, id, message, from, new Set([...except, ...behind, ...((message.data && served?.get(message.data)) ?? [])]))
  }
  // Always forward to subscribed browser tabs. A tab may hear other peers only through us, and there can be more tabs than mesh slots.
  service.selectPeersToForward = (topic, from, except) => {
    const chosen = selectPeersToForward.call(service, topic, from, except)
    const subscribers = service.topics.get(topic)
    for (const tab of outboxes.tabs) if (subscribers?.has(tab) && tab !== from && !except?.has(tab)) chosen.add(tab)
    return chosen
  }
  // An announcement (IHAVE) obliges us to send the message on request. So congested neighbours get none, and neither do browser tabs, which
  // would request every snapshot that was withheld from them.
  service.doEmitGossip = (topic, neighbours, ids) => {
    if (isCrowded(topic) && service.heartbeatTicks % HISTORY_GOSSIP_HEARTBEATS !== 0) return
    const { tabs } = outboxes
    const recipients = new Set([...neighbours].filter((peer) => !tabs.has(peer) && !outboxes.isBusy(peer)))
    doEmitGossip.call(service, topic, recipients, ids)
  }
}

/** Divides `messages`, in order, into lists that each fit one frame. */
export function inFrames(messages: Frame['messages']): Frame['messages'][] {
  const frames: Frame['messages'][number][][] = []
  let roomBytes = 0
  for (const message of messages) {
    const bytes = message.data?.length ?? 0
    if (frames.length === 0 || bytes > roomBytes || frames.at(-1)!.length === MAX_FRAME_MESSAGES) {
      frames.push([])
      roomBytes = GOSSIP_FRAME_DATA_BYTES
    }
    frames.at(-1)!.push(message)
    roomBytes -= bytes
  }
  return frames
}

function bytesOf({ messages }: Frame): number {
  return messages.reduce((sum, { data }) => sum + (data?.length ?? 0), 0)
}
