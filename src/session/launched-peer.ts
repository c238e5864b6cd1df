/**
 * Logging for a peer that `start --hosts` launched. Such a peer runs with `--quiet`, so this module adds lines for its start, end, progress
 * and tracebacks. It also saves the peer's outcome (stop reason, summary and exceptions) in the peer's data folder, where the launching
 * machine can fetch it.
 */

import { MAX_EXCEPTIONS, NOTES_VARIABLE, notesIn, readOutcome, tracebackFor, writeOutcome } from '../envs/host/notes.ts'
import type { PeerEvent } from '../observe/events.ts'
import { terminalSafeLines } from '../observe/format.ts'
import { eventLine, plainLine } from '../observe/terminal/terminal.ts'
import type { Clock } from '../ports/clock.ts'
import type { Raised } from '../ports/hosts.ts'
import type { RunSummary } from '../ports/summary.ts'
import { GrapevineError } from '../util/errors.ts'
import { logTime } from '../util/log-time.ts'
import { kindOf } from '../util/thrown.ts'
import type { Io } from './io.ts'

/** The interval between progress lines, in milliseconds. A week's log then has 1 MB. */
const PROGRESS_MS = 60_000

export function isLaunched(dataDir: string | null, io: Io): dataDir is string {
  return dataDir !== null && io.env[NOTES_VARIABLE] === notesIn(dataDir)
}

/** Records the code of the `error` that has ended a launched peer. */
export function noteFailure(dataDir: string | null, io: Io, error: unknown): void {
  if (isLaunched(dataDir, io) && error instanceof GrapevineError) writeOutcome(dataDir, { ...readOutcome(dataDir), code: error.code })
}

/** A listener for the daemon's events, which does nothing unless the peer was launched. */
export function launchedLog(dataDir: string | null, io: Io, clock: Clock): (event: PeerEvent) => void {
  if (!isLaunched(dataDir, io)) return () => undefined
  const kinds = new Map<string, Raised>()
  let reason: string | null = null
  let summary: RunSummary | undefined
  let dueMs = 0
  const say = (text: string | null) => io.out.write(`${logTime(clock.unixSeconds())}${text}\n`)
  const save = () => writeOutcome(dataDir, { reason, summary, exceptions: [...kinds.values()] })
  const raised = ({ event, code, message }: Extract<PeerEvent, { event: 'warning' | 'error' }>) => {
    if (event === 'warning' && kinds.size >= MAX_EXCEPTIONS) return
    const traceback = tracebackFor(notesIn(dataDir), message)
    const kind = kindOf(traceback ?? message)
    if ((traceback === null && code !== 'actor_restarted') || kinds.has(kind)) return
    kinds.set(kind, { message, traceback })
    if (traceback !== null) io.out.write(`${terminalSafeLines(traceback)}\n`)
    save()
  }
  return (event) => {
    if (event.event === 'listening') say('started')
    else if (event.event === 'evaluation' && !event.automatic) say(eventLine(event))
    else if (event.event === 'summary') summary = event
    else if (event.event === 'warning' || event.event === 'error') raised(event)
    else if (event.event === 'stats' && clock.now() >= dueMs) {
      dueMs = clock.now() + PROGRESS_MS
      say(plainLine(event))
    } else if (event.event === 'stopped') {
      reason = event.reason
      say(eventLine(event))
      save()
    }
  }
}
