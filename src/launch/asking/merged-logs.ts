/**
 * Puts the lines of several peers' logs into the order of time. A launched peer begins its own lines with the time. Any other line, such as
 * a traceback or the environment's output, stays with the dated line before it. Each peer's lines keep their order.
 */
import { timeOfLine } from '../../util/log-time.ts'
import { CLOCK_NOISE_SECONDS } from './limits.ts'

interface Line {
  readonly peer: string
  readonly text: string
  /** By this machine's clock. Null if no line of the peer has had a time yet. */
  unixSeconds: number | null
}

export class MergedLogs {
  readonly #latest = new Map<string, number>()
  #lines: Line[] = []

  /** `clockAheadSeconds` is how far the clock of the peer's host is ahead of this machine's. */
  add(peer: string, text: string, clockAheadSeconds = 0): void {
    const [dated, before] = [timeOfLine(text), this.#latest.get(peer)]
    if (dated !== null) {
      const here = dated - (Math.abs(clockAheadSeconds) > CLOCK_NOISE_SECONDS ? clockAheadSeconds : 0)
      this.#latest.set(peer, Math.max(here, before ?? here))
      if (before === undefined) for (const line of this.#lines) if (line.peer === peer) line.unixSeconds = here
    }
    this.#lines.push({ peer, text, unixSeconds: this.#latest.get(peer) ?? null })
  }

  /** Removes and returns the lines that were added, oldest first. A log without any time comes last. */
  take(): readonly Pick<Line, 'peer' | 'text'>[] {
    const timeOf = ({ unixSeconds }: Line) => unixSeconds ?? Number.MAX_SAFE_INTEGER
    const lines = this.#lines.sort((a, b) => timeOf(a) - timeOf(b) || a.peer.localeCompare(b.peer, 'en', { numeric: true }))
    this.#lines = []
    return lines
  }
}
