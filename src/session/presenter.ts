/**
 * Shows a daemon's events: as JSON lines for a program, as a live line that updates on a terminal, or as a plain line every 5 s elsewhere.
 * With `--hosts`, a table of the launched peers is drawn above the live line. Log lines also go through here, so that they do not collide
 * with the live line.
 */

import type { PeerEvent, PeerStatus } from '../observe/events.ts'
import { namesIn } from '../observe/search/text.ts'
import { hostsText } from '../observe/terminal/hosts-text.ts'
import { Sparkline } from '../observe/terminal/sparkline.ts'
import { eventLine, type LiveStatus, liveLine, liveStatus, plainLine, solvedLine } from '../observe/terminal/terminal.ts'
import type { Clock } from '../ports/clock.ts'
import type { HostRow } from '../ports/hosts.ts'
import type { Look } from '../util/control-characters.ts'
import { logTime } from '../util/log-time.ts'
import { colourOn, type Io } from './io.ts'
import { FIRST_RETURN_POLL_MS, LIVE_PERIOD_MS, LIVE_ROWS, NAME_WAIT_MS, PLAIN_PERIOD_MS, SPARKLINE_WIDTH } from './limits.ts'
import { withProgram } from './program-words.ts'

export const EVALUATING = 'Evaluating the final policy.'

export interface Presenter {
  event(event: PeerEvent): void
  /** Writes one line of the log. `line` must end with a newline. */
  log(line: string): void
  /** Says that training is over and the final evaluation has begun. A log then gets no more progress lines. */
  evaluating(): void
  /** Ends the live line. Nothing is printed afterwards. */
  close(): void
}

export interface TextOptions {
  /** If true, only `solved`, warnings and errors are shown. */
  readonly quiet: boolean
  /** If true, the lines that `quiet` leaves begin with the time, by which `logs` merges the logs of launched peers. */
  readonly isDated?: boolean
  /** The shell command that starts this program. */
  readonly program: string
  /** The daemon's status, or null if it is not running. */
  readonly status: () => PeerStatus | null
  /** The peers that the daemon launches. */
  readonly launched?: () => readonly HostRow[]
  /** The lines to print when the daemon is ready. */
  readonly greeting: (status: PeerStatus, publicTabLink: string | undefined) => readonly string[]
  /** The text after the `solved` message, which says what happens next. */
  readonly afterwards: string
}

/**
 * Prints each event as one line of JSON on stdout. If lines were dropped because of a slow reader, a warning says so once the reader
 * catches up.
 */
export function jsonPresenter(io: Io): Presenter {
  let told = 0
  const print = (event: PeerEvent) => io.out.write(`${JSON.stringify(event)}\n`)
  return {
    event(event) {
      print(event)
      const dropped = io.droppedWrites()
      if (dropped === told) return
      const message = `${dropped - told} lines were dropped because nobody read them.`
      print({ event: 'warning', code: 'lines_dropped', message })
      // If the warning itself was dropped, it is repeated with the next event.
      if (io.droppedWrites() === dropped) told = dropped
    },
    log: (line) => io.err.write(line),
    evaluating: () => undefined,
    close: () => undefined,
  }
}

export function textPresenter(io: Io, clock: Clock, options: TextOptions): Presenter {
  const dim = colourOn(io, 'dim')
  const curve = new Sparkline(SPARKLINE_WIDTH)
  let live = ''
  let cancel = () => {}
  let last: LiveStatus | null = null
  let shownSteps = 0
  let hasShownReturn = false
  /** The peers' states in the last printed table. Without a terminal, the table is printed again only when they change. */
  let shownStates = ''

  const time = () => (options.isDated ? logTime(clock.unixSeconds()) : '')
  const liveLines = () => live.split('\n').length
  /** Writes above the live line. */
  const print = (text: string, colour?: Look['colour'], output = io.out) => {
    if (live !== '') io.out.write('', { erase: liveLines() })
    output.write(text, { colour: colourOn(io, colour) })
    if (live !== '') io.out.write(live, { colour: dim })
  }
  const nameOf = (peer: string) => {
    const status = options.status()
    return status === null ? undefined : namesIn(status)(peer)
  }
  /** Whether the event only says that a peer has arrived, which the table of launched peers already shows. */
  const isInTable = (event: PeerEvent) => {
    const peer = event.event === 'served' ? event.peer : event.event === 'peer' && event.state === 'alive' ? event.id : null
    if (peer === null) return false
    // A launched peer joins before its host reports its id, and is served before its name is known.
    const mayBe = ({ id, name, state }: HostRow) => id === peer || (id === null && state === 'starting' && (nameOf(peer) ?? name) === name)
    return options.launched?.().some(mayBe) === true
  }
  const showLine = (event: PeerEvent) => {
    const line = eventLine(event, nameOf)
    if (line !== null && !options.quiet && !isInTable(event))
      print(`${event.event === 'summary' ? withProgram(line, options.program) : line}\n`)
  }
  /**
   * The events of newly arrived peers whose names are not known yet. Each event is shown after NAME_WAIT_MS, or before the next line about
   * peers.
   */
  const arrivals = new Map<PeerEvent, () => void>()
  const showArrivals = () => {
    for (const [event, stopWaiting] of arrivals) {
      stopWaiting()
      showLine(event)
    }
    arrivals.clear()
  }
  const mayGetName = (peer: string) => nameOf(peer) === undefined && (options.status()?.trusts ?? 'none') !== 'none'
  const showProgress = () => {
    const status = options.status()
    if (status !== null) {
      const progress = liveStatus(status)
      const launched = options.launched?.() ?? []
      const table = launched.length === 0 ? [] : hostsText(status, launched, io.out.isTerminal ? LIVE_ROWS : undefined)
      if (io.out.isTerminal) {
        if (status.returnMean !== null) curve.add(status.returnMean)
        const erase = liveLines()
        const width = io.out.columns - 1
        live = [...table.map((line) => line.slice(0, width)), liveLine(progress, String(curve), width)].join('\n')
        io.out.write(live, { erase, colour: dim })
      } else {
        const states = String(table.map((line) => line.split(/ {2,}/, 2)))
        if (states !== shownStates) for (const line of table) io.out.write(`${line}\n`)
        shownStates = states
        io.out.write(`${plainLine(progress)}\n`)
        shownSteps = progress.steps
        hasShownReturn ||= progress.returnMean !== null
      }
    }
    showProgressLater()
  }
  const showProgressLater = () => {
    if (io.out.isTerminal || hasShownReturn) cancel = clock.after(io.out.isTerminal ? LIVE_PERIOD_MS : PLAIN_PERIOD_MS, showProgress)
    else awaitReturn(PLAIN_PERIOD_MS)
  }
  /** Shows the progress as soon as there is a return, and after `leftMs` at the latest. */
  const awaitReturn = (leftMs: number) => {
    cancel = clock.after(FIRST_RETURN_POLL_MS, () => {
      if (leftMs <= FIRST_RETURN_POLL_MS || options.status()?.returnMean != null) showProgress()
      else awaitReturn(leftMs - FIRST_RETURN_POLL_MS)
    })
  }
  const greet = (publicTabLink: string | undefined) => {
    const status = options.status()
    if (status !== null) for (const line of options.greeting(status, publicTabLink)) print(`${line}\n`)
    showProgressLater()
  }
  /** Stops updating the live line, and leaves its last version on the screen. */
  const endProgress = () => {
    showArrivals()
    cancel()
    if (live !== '') io.out.write('\n')
    live = ''
  }
  /**
   * Without a terminal, prints a last progress line. Progress lines are seconds apart in a log, so a short run would otherwise end without
   * showing its return.
   */
  const showEnd = () => {
    endProgress()
    if (!io.out.isTerminal && !options.quiet && last !== null && last.steps > shownSteps) print(`${plainLine(last)}\n`)
    shownSteps = last?.steps ?? shownSteps
    last = null
  }

  return {
    event(event) {
      switch (event.event) {
        case 'solved':
          print(`${time()}${solvedLine(event, options.status()?.environment ?? '', options.afterwards)}\n`, 'good')
          break
        case 'warning':
        case 'error':
          print(`${time()}${withProgram(eventLine(event) ?? '', options.program)}\n`, 'bad')
          break
        case 'host':
          if (event.state === 'failed' || event.state === 'disconnected') print(`${eventLine(event) ?? ''}\n`, 'bad')
          else if (!options.quiet && (event.state !== 'copying' || io.out.isTerminal)) print(`${eventLine(event)}\n`)
          break
        case 'stats':
          if (!io.out.isTerminal && !options.quiet) last = { ...event, steadyStepsPerSecond: options.status()?.steadyStepsPerSecond }
          break
        case 'listening':
          if (!options.quiet) greet(event.browsers)
          break
        case 'peer':
          if (event.state === 'alive' && mayGetName(event.id)) arrivals.set(event, clock.after(NAME_WAIT_MS, showArrivals))
          else if (event.state !== 'connecting') {
            showArrivals()
            showLine(event)
          }
          break
        default:
          if (event.event === 'summary' || event.event === 'stopped') showEnd()
          showLine(event)
      }
    },
    log: (line) => print(line, undefined, io.err),
    evaluating() {
      if (!io.out.isTerminal) showEnd()
      if (!options.quiet || options.isDated) print(`${time()}${EVALUATING}\n`)
    },
    close: endProgress,
  }
}
