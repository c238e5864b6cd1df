/**
 * One-way messages over long-lived libp2p streams. There is one stream to each peer, opened by the first message. Messages follow each
 * other in the format of length-prefixed-body.ts. A stream that fails, stalls or falls too far behind is reset, and its unsent messages are
 * lost. The next message opens a new stream.
 */

import type { Connection, Stream, StreamMessageEvent } from '@libp2p/interface'
import type { Channel, ChannelOptions, PeerId } from '../../ports/network.ts'
import { asError } from '../../util/errors.ts'
import { Garbage, markSeldom } from '../../util/garbage.ts'
import { PROGRESS_MS } from '../../wire/limits.ts'
import { isDirect } from '../links/admission.ts'
import { Operation } from '../operation.ts'
import { brokenOff, LENGTH_BYTES, writeBody } from './length-prefixed-body.ts'
import { open, type RequestContext } from './requests.ts'

/**
 * The most messages queued for one peer. A channel's users wait for the other peer's messages before they send more, so a longer queue
 * means that the peer is not reading.
 */
const MAX_QUEUED = 16

/** The most inbound streams from one peer: the current one and its replacement. */
const MAX_STREAMS = 2

/**
 * Bytes sent between two young-generation garbage collections. Each byte sent leaves about ten bytes of discarded buffers, which would
 * otherwise trigger full collections.
 */
const GARBAGE_BYTES = 2_097_152

interface Outbox {
  stream: Stream | null
  /** The unsent messages. The first one is currently being written. */
  readonly queue: Uint8Array[]
}

export function openChannel(context: RequestContext, protocol: string, options: ChannelOptions): Channel {
  const { node, clock, log, admission, stopping } = context
  const garbage = new Garbage(GARBAGE_BYTES)
  // Makes full garbage collections rarer in this process.
  markSeldom()
  const outboxes = new Map<PeerId, Outbox>()
  node
    .handle(protocol, (stream, connection) => read(context, stream, connection, options), { maxInboundStreams: MAX_STREAMS, force: true })
    .catch((error) => log.error('a protocol cannot be served', { protocol, error: String(error) }))

  async function write(peer: PeerId, outbox: Outbox): Promise<void> {
    const operation = new Operation(clock, stopping)
    const silence = operation.deadline(PROGRESS_MS, () => brokenOff(`Peer ${peer} does not read.`))
    try {
      if (outbox.stream?.status !== 'open') {
        for (const [id, { stream, queue }] of outboxes) if (queue.length === 0 && stream?.status !== 'open') outboxes.delete(id)
        const connection = admission.connections(peer).find((each) => each.status === 'open' && isDirect(each))
        if (connection === undefined) throw brokenOff(`There is no direct connection to peer ${peer}.`)
        outbox.stream = await open(connection, protocol, operation)
      }
      for (; outbox.queue.length > 0; outbox.queue.shift()) await writeBody(outbox.stream, outbox.queue[0]!, operation, silence)
    } catch (error) {
      log.debug('messages not sent', { peer, protocol, error: String(error) })
      outbox.stream?.abort(asError(error))
      outboxes.delete(peer)
    } finally {
      operation.end()
    }
  }

  return {
    send(peer, bytes) {
      const outbox = outboxes.get(peer) ?? { stream: null, queue: [] }
      outboxes.set(peer, outbox)
      garbage.add(bytes.length)
      if (outbox.queue.length === MAX_QUEUED) outbox.stream?.abort(brokenOff(`Peer ${peer} does not read.`))
      else if (outbox.queue.push(bytes) === 1) void write(peer, outbox)
    },
  }
}

/** Reads messages from an inbound stream. It buffers at most one message, and none from a peer that is not admitted. */
function read(
  { admission, refusals }: RequestContext,
  stream: Stream,
  connection: Connection,
  { maxBytes, admits, onMessage }: ChannelOptions,
): void {
  const peer = connection.remotePeer.toString()
  const length = new Uint8Array(LENGTH_BYTES)
  // `into` is the buffer being filled: the length prefix and the message's body in turn.
  let [into, filled] = [length, 0]
  const refuse = (code: string) => {
    refusals.add(code)
    stream.removeEventListener('message', listener)
    stream.abort(brokenOff(`A message of peer ${peer} was refused.`))
  }
  const listener = ({ data }: StreamMessageEvent): void => {
    for (let rest of data instanceof Uint8Array ? [data] : data) {
      while (rest.length > 0 || filled === into.length) {
        const piece = rest.subarray(0, into.length - filled)
        into.set(piece, filled)
        filled += piece.length
        rest = rest.subarray(piece.length)
        if (filled < into.length) break
        filled = 0
        if (into !== length) {
          onMessage(peer, into)
          into = length
          continue
        }
        const bytes = new DataView(length.buffer).getUint32(0)
        const isWelcome = admission.connections(peer).includes(connection) && admits(peer)
        if (!isWelcome || bytes > maxBytes) {
          refuse(isWelcome ? 'too_large' : 'unwelcome')
          return
        }
        into = new Uint8Array(bytes)
      }
    }
  }
  stream.addEventListener('message', listener)
}
