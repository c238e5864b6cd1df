/**
 * Requests and responses, with one libp2p stream per request. A complete response also acknowledges the request.
 *
 *   requester: 1. opens a stream for the protocol, 2. sends the request and closes its side, 3. reads the response
 *   responder: 1. waits until the requester is admitted, 2. reads the request, 3. awaits the handler, 4. sends the response
 *
 * A failed request resets its stream, and throws the reason of the caller's signal or one of these codes:
 * - `refused`: the peer is not connected.
 * - `relayed`: the only connection is relayed, and the request does not allow that.
 * - `timeout`: no first byte within FIRST_BYTE_TIMEOUT_MS plus `workMs`, too little progress after that, or `timeoutMs` exceeded in total.
 * - `too_large`: the response exceeds `maxResponseBytes`.
 * - `reset`: the protocol is not served, the request exceeds the responder's limit, the handler failed, or the connection was lost.
 * - `closed`: the network is stopping.
 */
import type { Connection, Libp2p, Stream } from '@libp2p/interface'
import type { Clock } from '../../ports/clock.ts'
import type { Log } from '../../ports/log.ts'
import type { NetworkErrorCode, PeerId, RequestHandler, RequestOptions, ServeOptions } from '../../ports/network.ts'
import { asError, GrapevineError } from '../../util/errors.ts'
import { PROGRESS_MS } from '../../wire/limits.ts'
import { FIRST_BYTE_TIMEOUT_MS, MAX_REQUESTS_PER_PEER } from '../limits.ts'
import { type Admission, isDirect } from '../links/admission.ts'
import { Operation } from '../operation.ts'
import type { Refusals } from '../refusals.ts'
import { BodyReader, brokenOff, writeBody } from './length-prefixed-body.ts'
import type { RequestRates } from './request-rates.ts'

export interface RequestContext {
  readonly node: Libp2p
  readonly clock: Clock
  readonly log: Log
  /** Lists the connected peers, and checks that each new connection leads to a compatible Grapevine. */
  readonly admission: Admission
  readonly rates: RequestRates
  readonly refusals: Refusals
  readonly stopping: AbortSignal
}

export interface Served extends ServeOptions {
  readonly protocol: string
  readonly maxRequestBytes: number
  readonly handler: RequestHandler
}

export async function request(
  context: RequestContext,
  peer: PeerId,
  protocol: string,
  body: Uint8Array,
  options: RequestOptions,
): Promise<Uint8Array> {
  const connections = context.admission.connections(peer).filter(({ status }) => status === 'open')
  const connection = connections.find(isDirect) ?? connections[0]
  if (connection === undefined) {
    throw new GrapevineError<NetworkErrorCode>('refused', 'network', `There is no connection to peer ${peer}.`, { peer })
  }
  if (!isDirect(connection) && options.overRelay !== true) {
    const message = `Peer ${peer} is reached through a relay only, and ${protocol} never travels through one.`
    throw new GrapevineError<NetworkErrorCode>('relayed', 'network', message, { peer, protocol })
  }
  const operation = new Operation(context.clock, options.signal, context.stopping)
  const late = (what: string) => () =>
    new GrapevineError<NetworkErrorCode>('timeout', 'network', `Peer ${peer} ${what} to a request on ${protocol}.`, { peer, protocol })
  let stream: Stream | undefined
  try {
    operation.deadline(options.timeoutMs, late('took too long to answer'))
    const silence = operation.deadline(FIRST_BYTE_TIMEOUT_MS + (options.workMs ?? 0), late('fell silent instead of answering'))
    stream = await open(connection, protocol, operation)
    silence.restart()
    const reader = new BodyReader(stream, options.maxResponseBytes)
    await writeBody(stream, body, operation, silence)
    await operation.race(stream.close({ signal: operation.signal }))
    return await reader.read(operation, silence, options.into)
  } catch (error) {
    const failure = operation.signal.aborted
      ? operation.signal.reason
      : error instanceof GrapevineError
        ? error
        : brokenOff(`Peer ${peer} broke off a request on ${protocol}.`, { cause: String(error) })
    stream?.abort(asError(failure))
    throw failure
  } finally {
    operation.end()
  }
}

/** Opens a stream for `protocol`. The stream may already have been reset when it is returned; `BodyReader` detects that. */
export async function open(connection: Connection, protocol: string, operation: Operation): Promise<Stream> {
  const opening = connection.newStream(protocol, {
    signal: operation.signal,
    maxOutboundStreams: MAX_REQUESTS_PER_PEER,
    // The caller has already refused a relayed connection if the request does not allow one.
    runOnLimitedConnection: true,
  })
  // If the operation is aborted while the stream is opening, close the stream once it opens.
  opening.then(
    (late) => operation.signal.aborted && late.abort(new Error('given up')),
    () => {},
  )
  try {
    return await operation.race(opening)
  } catch (error) {
    if (error instanceof Error && error.name === 'UnsupportedProtocolError') {
      throw brokenOff(`Peer ${connection.remotePeer} does not answer requests on ${protocol}.`, { protocol })
    }
    throw error
  }
}

/** Registers `handler` for `protocol`, replacing any earlier one. The promise resolves when libp2p has finished registering it. */
export function serve(context: RequestContext, { protocol, maxRequestBytes, handler, overRelay }: Served): Promise<void> {
  return context.node.handle(protocol, (stream, connection) => answer(context, stream, connection, maxRequestBytes, handler), {
    maxInboundStreams: MAX_REQUESTS_PER_PEER,
    maxOutboundStreams: MAX_REQUESTS_PER_PEER,
    runOnLimitedConnection: overRelay === true,
    force: true,
  })
}

async function answer(
  context: RequestContext,
  stream: Stream,
  connection: Connection,
  maxRequestBytes: number,
  handler: RequestHandler,
): Promise<void> {
  const peer = connection.remotePeer.toString()
  // Start reading before the first await, so that data arriving in the meantime is subject to the reader's size limit.
  const reader = new BodyReader(stream, maxRequestBytes)
  const operation = new Operation(context.clock, context.stopping)
  try {
    const refusal = await operation.race(context.admission.verdict(connection))
    if (refusal !== null) throw refusal
    await context.rates.take(peer, operation.signal)
    const tooSlow = () => new GrapevineError<NetworkErrorCode>('timeout', 'peer', 'The request did not arrive in time.')
    const arriving = operation.deadline(FIRST_BYTE_TIMEOUT_MS, tooSlow)
    const body = await reader.read(operation, arriving)
    arriving.cancel()
    const response = await operation.race(handler(peer, body))
    const leaving = operation.deadline(PROGRESS_MS, tooSlow)
    await writeBody(stream, response, operation, leaving)
    await operation.race(stream.close({ signal: operation.signal }))
  } catch (error) {
    if (error instanceof GrapevineError && error.fault === 'peer') context.refusals.add(error.code)
    context.log.debug('request not answered', { peer, protocol: stream.protocol, error: String(error) })
    reader.detach()
    stream.abort(asError(error))
  } finally {
    operation.end()
  }
}
