/**
 * Connections on which nothing comes any more. Every look that finds no new byte on one asks for an answer, one ping at a time: a frame of the
 * multiplexer, which costs neither side a stream. After SILENT_LOOKS its peer is sought at its addresses, on a second connection. A peer with
 * many connections lets a few quiet looks pass before all that (CONNECTIONS_PER_LOOK).
 *
 * - It answers there: packets lost in a gap of the network come again only after as long a time as the gap was, so the silent connection ends and
 *   the new one takes its place.   - Its machine takes the connection, and the peer says nothing: it stands still, and both are kept for when it
 * goes on.   - Nobody is there: the connection ends after GONE_LOOKS.
 */
import type { Clock } from '../../ports/clock.ts'
import type { Log } from '../../ports/log.ts'
import { follow } from '../../util/abort.ts'
import { slept } from '../operation.ts'
import {
  CONNECTIONS_PER_LOOK,
  GONE_LOOKS,
  LAST_WORD_MS,
  LOOK_MS,
  LOOKS_PER_PING,
  MOST_PATIENT_LOOKS,
  SILENT_LOOKS,
  STILL_LOOKS,
} from './limits.ts'

/** What is used here of a connection: `L` is libp2p's, or a test's. */
export interface SilenceContext<L> {
  readonly clock: Clock
  readonly log: Log
  /** Those that are open and lead to their peer directly. */
  readonly connections: () => readonly L[]
  /** Bytes that came over it so far. */
  readonly heard: (connection: L) => number
  /** Settles when the other side has answered, or never. */
  readonly ping: (connection: L) => Promise<unknown>
  /** Another connection to the same peer; `onSocket` is called once its machine has taken one. */
  readonly anew: (connection: L, onSocket: () => void, signal: AbortSignal) => Promise<L>
  readonly end: (connection: L, reason: Error) => void
}

interface Pulse {
  looks: number
  bytes: number
  /** Looks in a row that found nothing new. */
  quiet: number
  /** Of them, those since it was pinged for that. */
  unanswered: number
  pinged: boolean
  /** Ends the search for another way. */
  search: AbortController | null
  /** The search has found its machine, and nobody who speaks. */
  isStill: boolean
}

/** Runs until `signal` aborts; never rejects. */
export async function watchSilence<L extends object>(context: SilenceContext<L>, signal: AbortSignal): Promise<void> {
  const pulses = new Map<L, Pulse>()
  while (await slept(context.clock, LOOK_MS, signal)) {
    const connections = new Set(context.connections())
    for (const [connection, pulse] of pulses) {
      if (connections.has(connection)) continue
      pulse.search?.abort()
      pulses.delete(connection)
    }
    const patience = Math.min(MOST_PATIENT_LOOKS, Math.max(1, Math.floor(connections.size / CONNECTIONS_PER_LOOK)))
    for (const connection of connections) {
      const pulse = pulses.get(connection) ?? { looks: 0, bytes: -1, quiet: 0, unanswered: 0, pinged: false, search: null, isStill: false }
      pulses.set(connection, pulse)
      look(context, connection, pulse, patience, signal)
    }
  }
}

/** `patience`: quiet looks up to the first ping. */
function look<L>(context: SilenceContext<L>, connection: L, pulse: Pulse, patience: number, signal: AbortSignal): void {
  const bytes = context.heard(connection)
  const isQuiet = bytes === pulse.bytes
  pulse.bytes = bytes
  pulse.quiet = isQuiet ? pulse.quiet + 1 : 0
  if (isQuiet ? pulse.quiet >= patience : pulse.looks++ % (LOOKS_PER_PING * patience) === 0) ping(context, connection, pulse)
  pulse.unanswered = pulse.quiet >= patience ? pulse.unanswered + 1 : 0
  if (!isQuiet) pulse.search?.abort()
  else if (pulse.quiet >= (pulse.isStill ? STILL_LOOKS : GONE_LOOKS)) context.end(connection, new Error('silent'))
  else if (pulse.unanswered >= SILENT_LOOKS && pulse.search === null) void search(context, connection, pulse, signal)
}

function ping<L>(context: SilenceContext<L>, connection: L, pulse: Pulse): void {
  if (pulse.pinged) return
  pulse.pinged = true
  const answered = () => {
    pulse.pinged = false
  }
  context.ping(connection).then(answered, answered)
}

async function search<L>(context: SilenceContext<L>, connection: L, pulse: Pulse, stopping: AbortSignal): Promise<void> {
  const { clock, log, heard, anew, end } = context
  const search = new AbortController()
  const unlink = follow(stopping, search)
  const { signal } = search
  pulse.search = search
  const onSocket = () => {
    pulse.isStill = true
  }
  while (!signal.aborted) {
    pulse.isStill = false
    const pause = slept(clock, LOOK_MS, signal)
    const found = await anew(connection, onSocket, signal).catch(() => null)
    if (found !== null) {
      await slept(clock, LAST_WORD_MS, stopping)
      if (heard(connection) === pulse.bytes) {
        log.info('a silent connection was replaced by a new one')
        end(connection, new Error('silent, and its peer answers on another'))
      } else end(found, new Error('not needed'))
      break
    }
    await pause
  }
  unlink()
  pulse.search = null
  pulse.isStill = false
}
