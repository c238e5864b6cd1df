/**
 * Detects connections on which no more data arrives. Every connection is checked periodically (a "look"). If no new byte has arrived, it is
 * pinged, one ping at a time, with a multiplexer frame that needs no stream. A peer with many connections waits a few checks before pinging
 * (CONNECTIONS_PER_CHECK). After SILENT_CHECKS checks without a reply, a second connection to the peer is attempted:
 * - If the peer responds on the new connection, that replaces the silent one. After an outage, TCP's backoff would otherwise delay
 *   retransmission for about as long as the outage lasted.
 * - If the machine accepts the connection but the peer does not respond, the peer is stalled. Both connections are kept for up to
 *   STILL_CHECKS.
 * - If nothing accepts the connection, the silent one is closed after GONE_CHECKS.
 */
import type { Clock } from '../../ports/clock.ts'
import type { Log } from '../../ports/log.ts'
import { follow } from '../../util/abort.ts'
import { slept } from '../operation.ts'
import {
  CHECKS_PER_PING,
  CONNECTIONS_PER_CHECK,
  GONE_CHECKS,
  LAST_WORD_MS,
  LOOK_MS,
  MOST_PATIENT_CHECKS,
  SILENT_CHECKS,
  STILL_CHECKS,
} from './limits.ts'

/** The operations on connections that the watcher needs. `L` is libp2p's connection type, or a test's substitute. */
export interface SilenceContext<L> {
  readonly clock: Clock
  readonly log: Log
  /** The open connections that are not relayed. */
  readonly connections: () => readonly L[]
  /** The total bytes received on the connection so far. */
  readonly heard: (connection: L) => number
  /** Settles when the other side replies. It may never settle. */
  readonly ping: (connection: L) => Promise<unknown>
  /** Opens another connection to the same peer. `onSocket` is called once the peer's machine accepts the TCP connection. */
  readonly anew: (connection: L, onSocket: () => void, signal: AbortSignal) => Promise<L>
  readonly end: (connection: L, reason: Error) => void
}

interface Liveness {
  checks: number
  bytes: number
  /** The number of consecutive checks that found no new data. */
  quiet: number
  /** The number of quiet checks since the connection was pinged for being quiet. */
  unanswered: number
  pinged: boolean
  /** Cancels the attempts to open a second connection. Null if none are running. */
  search: AbortController | null
  /** True if the peer's machine accepted a second connection, but the peer has not responded on it. */
  isStalled: boolean
}

/** Checks every connection once per LOOK_MS, until `signal` aborts. Never rejects. */
export async function watchSilence<L extends object>(context: SilenceContext<L>, signal: AbortSignal): Promise<void> {
  const states = new Map<L, Liveness>()
  while (await slept(context.clock, LOOK_MS, signal)) {
    const connections = new Set(context.connections())
    for (const [connection, state] of states) {
      if (connections.has(connection)) continue
      state.search?.abort()
      states.delete(connection)
    }
    const patience = Math.min(MOST_PATIENT_CHECKS, Math.max(1, Math.floor(connections.size / CONNECTIONS_PER_CHECK)))
    for (const connection of connections) {
      const state = states.get(connection) ?? {
        checks: 0,
        bytes: -1,
        quiet: 0,
        unanswered: 0,
        pinged: false,
        search: null,
        isStalled: false,
      }
      states.set(connection, state)
      check(context, connection, state, patience, signal)
    }
  }
}

/** Checks one connection. `patience` is the number of quiet checks before the first ping. */
function check<L>(context: SilenceContext<L>, connection: L, state: Liveness, patience: number, signal: AbortSignal): void {
  const bytes = context.heard(connection)
  const isQuiet = bytes === state.bytes
  state.bytes = bytes
  state.quiet = isQuiet ? state.quiet + 1 : 0
  if (isQuiet ? state.quiet >= patience : state.checks++ % (CHECKS_PER_PING * patience) === 0) ping(context, connection, state)
  state.unanswered = state.quiet >= patience ? state.unanswered + 1 : 0
  if (!isQuiet) state.search?.abort()
  else if (state.quiet >= (state.isStalled ? STILL_CHECKS : GONE_CHECKS)) context.end(connection, new Error('silent'))
  else if (state.unanswered >= SILENT_CHECKS && state.search === null) void search(context, connection, state, signal)
}

function ping<L>(context: SilenceContext<L>, connection: L, state: Liveness): void {
  if (state.pinged) return
  state.pinged = true
  const answered = () => {
    state.pinged = false
  }
  context.ping(connection).then(answered, answered)
}

/**
 * Keeps trying to open a second connection to a silent peer. Once one opens, the old connection is closed if it is still silent, and the
 * new one otherwise.
 */
async function search<L>(context: SilenceContext<L>, connection: L, state: Liveness, stopping: AbortSignal): Promise<void> {
  const { clock, log, heard, anew, end } = context
  const search = new AbortController()
  const unlink = follow(stopping, search)
  const { signal } = search
  state.search = search
  const onSocket = () => {
    state.isStalled = true
  }
  while (!signal.aborted) {
    state.isStalled = false
    const pause = slept(clock, LOOK_MS, signal)
    const found = await anew(connection, onSocket, signal).catch(() => null)
    if (found !== null) {
      await slept(clock, LAST_WORD_MS, stopping)
      if (heard(connection) === state.bytes) {
        log.info('a silent connection was replaced by a new one')
        end(connection, new Error('silent, and its peer answers on another'))
      } else end(found, new Error('not needed'))
      break
    }
    await pause
  }
  unlink()
  state.search = null
  state.isStalled = false
}
