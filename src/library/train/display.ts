/**
 * The output of `train`, all on stderr: a few lines, warnings, and a progress bar. Without a terminal, the progress is printed as a plain
 * line at the first return, and every PLAIN_PERIOD_MS.
 */

import { bounded, compact, count, duration, percent, terminalSafeLines } from '../../observe/format.ts'
import { infoTexts } from '../../observe/terminal/info-text.ts'
import { FIRST_RETURN_POLL_MS, PLAIN_PERIOD_MS } from '../../session/limits.ts'
import type { Ready } from '../../session/train/events.ts'
import { drawn } from '../../util/control-characters.ts'
import type { Statistics } from './options.ts'

/** The largest width of the progress bar without its text, in characters. */
const BAR_WIDTH = 20

/** The most keys of `info` that the progress line shows. */
const INFO_SHOWN = 2

export class Display {
  /** The number of steps at which the progress bar is full, or null if training has no step limit. */
  steps: number | null
  readonly #isVerbose: boolean
  readonly #isTerminal = process.stderr.isTTY === true && process.env.TERM !== 'dumb'
  #firstSteps = 0
  /** The progress line that is on the terminal now. Without a terminal, it is the latest progress line that has not been printed. */
  #live = ''
  #printedAtSeconds = 0
  #hasShownReturn = false
  /** The latest step count, and when it was first seen. The speed counts up to then, so the final evaluation is no slowdown. */
  #stepped = { steps: -1, seconds: 0 }

  constructor(isVerbose: boolean, steps: number | null) {
    this.#isVerbose = isVerbose
    this.steps = steps
  }

  begin({ steps, algorithm, dataDir, dashboard, tabLink, joining }: Ready, name: string): void {
    this.#firstSteps = steps
    this.line(`Grapevine: training ${name} with ${algorithm}${steps > 0 ? `, continuing from step ${count(steps)}` : ''}`)
    for (const [label, value] of Object.entries({ 'data folder': dataDir, dashboard, browsers: tabLink, 'others add': joining }))
      if (value !== null) this.line(`  ${label.padEnd(13)}${value}`)
  }

  /** `totalLeft` is the number of steps that all peers together have yet to make, if the bar counts those. */
  progress(now: Statistics, totalLeft: number | null): void {
    if (!this.#isVerbose) return
    const made = totalLeft === null || this.steps === null ? now.steps - this.#firstSteps : this.steps - totalLeft
    if (made !== this.#stepped.steps) this.#stepped = { steps: made, seconds: now.seconds }
    const width = this.#isTerminal ? (process.stderr.columns || 80) - 1 : undefined
    this.#live = progressLine({ ...now, seconds: this.#stepped.seconds }, made, this.steps, width)
    if (this.#isTerminal) process.stderr.write(drawn(this.#live, { erase: 1 }))
    else if (now.seconds - this.#printedAtSeconds >= this.#pauseMs(now) / 1_000) {
      this.#hasShownReturn ||= now.returnMean !== null
      this.#printedAtSeconds = now.seconds
      this.close()
    }
  }

  line(text: string): void {
    if (this.#isVerbose) this.#print(text)
  }

  warn(text: string): void {
    this.#print(`Grapevine: ${text}`)
  }

  /** Ends the progress line, and leaves its last version on the screen. */
  close(): void {
    if (this.#live !== '') process.stderr.write(this.#isTerminal ? '\n' : `${this.#live}\n`)
    this.#live = ''
  }

  /** The least time between two plain lines, which is shorter before the first line that has a return. */
  #pauseMs({ returnMean }: Statistics): number {
    return returnMean === null || this.#hasShownReturn ? PLAIN_PERIOD_MS : FIRST_RETURN_POLL_MS
  }

  #print(text: string): void {
    const isBelow = this.#isTerminal && this.#live !== ''
    process.stderr.write(drawn(`${terminalSafeLines(text)}\n${isBelow ? this.#live : ''}`, { erase: isBelow ? 1 : 0 }))
  }
}

/**
 * Formats the progress after `made` of `steps` steps. `made` may exceed `steps`, because the last rollout is always completed. Figures that
 * do not fit into `width` characters are left out.
 */
export function progressLine(
  { seconds, returnMean, returnBound, successRate, info, infoSums, peers }: Statistics,
  made: number,
  steps: number | null,
  width = Number.POSITIVE_INFINITY,
): string {
  const share = steps === null ? 0 : Math.min(1, Math.max(0, made / steps))
  const cells = Math.min(BAR_WIDTH, Math.floor(width / 6))
  const bar = '█'.repeat(Math.floor(share * cells)).padEnd(cells)
  const left = share > 0 && share < 1 ? [`${duration((seconds * (1 - share)) / share)} left`] : []
  const figures = [
    steps === null
      ? `${count(made)} steps`
      : `${String(Math.floor(100 * share)).padStart(3)}% |${bar}| ${count(Math.min(made, steps))} steps`,
    ...(returnMean === null ? [] : [`return ${bounded(returnMean, returnBound)}`]),
    ...(successRate === null ? [] : [`success ${percent(successRate)}`]),
    ...left,
    `${compact(made / seconds)}/s`,
    ...(peers === 0 ? [] : [`peers ${peers}`]),
    ...infoTexts({ info, infoSums }, INFO_SHOWN),
  ]
  while (figures.length > 1 && figures.join(', ').length > width) figures.pop()
  return terminalSafeLines(figures.join(', ')).slice(0, width)
}
