/**
 * How the events of a daemon are shown: JSON lines for a program, a line that updates on a terminal, a plain line every 5 s elsewhere. Log lines pass
 * through here, too, so that they do not run into the live line.
 */
import type { PeerEvent, PeerStatus } from '../observe/events.ts'
import { Sparkline } from '../observe/terminal/sparkline.ts'
import { eventLine, type LiveStatus, liveLine, liveStatus, paint, plainLine, solvedLine } from '../observe/terminal/terminal.ts'
import type { Clock } from '../ports/clock.ts'
import type { Io } from './io.ts'
import { LIVE_PERIOD_MS, PLAIN_PERIOD_MS, SPARKLINE_WIDTH } from './limits.ts'
import { withProgram } from './program-words.ts'

export interface Presenter {
  event(event: PeerEvent): void
  /** One line of the log, newline included. */
  log(line: string): void
  /** Leaves the terminal clean; nothing is printed afterwards. */
  close(): void
}

export interface TextOptions {
  /** Only what matters: solved, warnings, errors. */
  readonly quiet: boolean
  /** The words that start this program when pasted into a shell. */
  readonly program: string
  /** How the daemon stands; null while it does not run. */
  readonly status: () => PeerStatus | null
  /** What is said when the daemon is ready. */
  readonly greeting: (status: PeerStatus) => readonly string[]
  /** What follows `solved`. */
  readonly afterwards: string
}

/** Each event as one line of JSON on stdout. Lines dropped because of a slow reader are reported once it reads again. */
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
      // The warning itself is dropped while the reader still does not read.
      if (io.droppedWrites() === dropped) told = dropped
    },
    log: (line) => io.err.write(line),
    close: () => undefined,
  }
}

const CLEAR_LINE = '\r\u001b[2K'

export function textPresenter(io: Io, clock: Clock, options: TextOptions): Presenter {
  const { good, bad, dim } = paint(io.out.isTerminal && (io.env.NO_COLOR ?? '') === '')
  const curve = new Sparkline(SPARKLINE_WIDTH)
  let live = ''
  let cancel = () => {}
  let last: LiveStatus | null = null
  let shownSteps = 0

  /** Writes above the live line. */
  const print = (text: string, output = io.out) => {
    if (live !== '') io.out.write(CLEAR_LINE)
    output.write(text)
    if (live !== '') io.out.write(dim(live))
  }
  const showProgress = () => {
    const status = options.status()
    if (status !== null) {
      const standing = liveStatus(status)
      if (io.out.isTerminal) {
        if (status.returnMean !== null) curve.add(status.returnMean)
        live = liveLine(standing, String(curve), io.out.columns - 1)
        io.out.write(CLEAR_LINE + dim(live))
      } else {
        io.out.write(`${plainLine(standing)}\n`)
        shownSteps = standing.steps
      }
    }
    showProgressLater()
  }
  const showProgressLater = () => {
    cancel = clock.after(io.out.isTerminal ? LIVE_PERIOD_MS : PLAIN_PERIOD_MS, showProgress)
  }
  const greet = () => {
    const status = options.status()
    if (status !== null) for (const line of options.greeting(status)) print(`${line}\n`)
    showProgressLater()
  }
  /** The line stays where it is; nothing follows it. */
  const endProgress = () => {
    cancel()
    if (live !== '') io.out.write('\n')
    live = ''
  }
  /** Off a terminal lines are seldom, and a short run would end without its return. */
  const showEnd = () => {
    endProgress()
    if (!io.out.isTerminal && !options.quiet && last !== null && last.steps > shownSteps) print(`${plainLine(last)}\n`)
  }

  return {
    event(event) {
      switch (event.event) {
        case 'solved':
          print(`${good(solvedLine(event, options.status()?.environment ?? '', options.afterwards))}\n`)
          break
        case 'warning':
        case 'error':
          print(`${bad(withProgram(eventLine(event) ?? '', options.program))}\n`)
          break
        case 'stats':
          last = event
          break
        case 'listening':
          if (!options.quiet) greet()
          break
        default: {
          if (event.event === 'stopped') showEnd()
          const line = eventLine(event, (peer) => options.status()?.peers.find(({ id }) => id === peer)?.name)
          if (line !== null && !options.quiet) print(`${line}\n`)
        }
      }
    },
    log: (line) => print(line, io.err),
    close: endProgress,
  }
}
