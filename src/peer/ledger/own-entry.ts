/** Writes this peer's own entry of the ledger, from its learner, its clock and its warnings. */
import type { PeerEvent } from '../../observe/events.ts'
import { STANDING_WARNINGS } from '../../observe/standing-warnings.ts'
import type { Entry, Heartbeat, StandingWarning } from '../../ports/ledger.ts'
import type { PeerContext } from '../membership/context.ts'
import { Timeline } from './timeline.ts'

/** The figures of the entry that other parts of the peer measure. */
export interface Measured {
  readonly stepsPerSecond: number | null
  readonly successRate: number | null
  /** The highest speed while no other peer trained, and the mean of the fastest peer's speed alone while others did. */
  readonly aloneStepsPerSecond: number | null
  readonly fastestStepsPerSecond: number | null
}

export class OwnEntry {
  /** Rises whenever something has changed that other peers should hear soon. */
  changes = 0
  /** Returns the time until `--until minutes` is reached. */
  leftMs: (() => number) | null = null
  /** The speed alone that an earlier start of this peer has measured. It is 0 if there is none. */
  earlierAlone = 0
  readonly timeline: Timeline
  readonly #context: PeerContext
  readonly #measured: () => Measured
  readonly #name: string | null
  /** This peer's step count when this process started, which is its checkpoint's count after a resume. */
  readonly #firstSteps: number
  readonly #warnings = new Map<string, StandingWarning>()
  /** How long this peer had trained before this process. */
  #earlierMs = 0
  /** The run's training time, less that of this process. */
  #runAheadMs = 0
  #savedSteps: number | null = null
  #hasLeft = false

  constructor(context: PeerContext, measured: () => Measured, name: string | null) {
    this.#context = context
    this.timeline = new Timeline(context.clock)
    this.#measured = measured
    this.#name = name
    this.#firstSteps = context.learner.progress().steps
  }

  /** The steps of all this peer's starts. */
  get steps(): number {
    return this.#context.learner.progress().steps + this.#context.learned.lostSteps
  }

  get runSeconds(): number {
    return secondsOf(this.#runAheadMs + this.#processMs)
  }

  /** Returns whether training has begun with this call. */
  noteTraining(isTraining: boolean): boolean {
    if (isTraining === this.timeline.isTraining) return false
    if (isTraining) this.timeline.begin()
    else this.timeline.end()
    this.changes++
    return isTraining
  }

  /** Takes what a stored ledger or a neighbour remembers of this peer. Steps beyond the checkpoint were lost in a crash, and still count. */
  remember({ steps, seconds, runSeconds, aloneStepsPerSecond, heartbeat, report }: Entry): void {
    const { learned, incarnation } = this.#context
    const isEarlier = (sent: Pick<Heartbeat, 'incarnation'> | null) => sent !== null && sent.incarnation < incarnation
    const before = [learned.lostSteps, this.#earlierMs].join()
    if (steps > this.steps || isEarlier(heartbeat)) learned.lostSteps = Math.max(learned.lostSteps, steps - this.#firstSteps)
    if (isEarlier(report) || seconds > this.#seconds) this.#earlierMs = Math.max(this.#earlierMs, 1_000 * seconds)
    if (isEarlier(report)) this.timeline.remember(report!.spans)
    this.earlierAlone = Math.max(this.earlierAlone, aloneStepsPerSecond)
    this.noteRunSeconds(Math.max(runSeconds, this.#seconds))
    if (before !== [learned.lostSteps, this.#earlierMs].join()) this.changes++
  }

  /** Takes a training time of the run that was stored or heard, if that time is longer than the known one. */
  noteRunSeconds(seconds: number): void {
    this.#runAheadMs = Math.max(this.#runAheadMs, 1_000 * seconds - this.#processMs)
  }

  noteSaved(steps: number): void {
    this.#savedSteps = steps
  }

  /** Begins or ends the standing warnings that `event` stands for. */
  noteEvent(event: PeerEvent): void {
    const name = event.event === 'warning' ? event.code : event.event
    if (Object.hasOwn(STANDING_WARNINGS, name)) this.warn(name)
    for (const code of this.#warnings.keys()) {
      if (STANDING_WARNINGS[code]!.endsWith !== name) continue
      this.#warnings.delete(code)
      this.changes++
    }
  }

  /** `code` is one of STANDING_WARNINGS. */
  warn(code: string): void {
    if (this.#warnings.has(code)) return
    this.#warnings.set(code, { code, steps: this.#context.learner.progress().steps })
    this.changes++
  }

  leave(): void {
    this.#hasLeft = true
  }

  /** The entry as it is now. */
  entry(): Entry {
    const { learner, clock, incarnation, observing } = this.#context
    const { stepsPerSecond, successRate, aloneStepsPerSecond, fastestStepsPerSecond } = this.#measured()
    const { holding, returnMean } = learner.progress()
    const clockMs = Math.round(clock.now())
    const state = this.#hasLeft ? 'left' : observing ? 'observing' : holding ? 'paused' : 'running'
    return {
      steps: this.steps,
      seconds: this.#seconds,
      runSeconds: this.runSeconds,
      aloneStepsPerSecond: rounded(Math.max(this.earlierAlone, aloneStepsPerSecond ?? 0)),
      name: this.#name === null ? null : { incarnation, text: this.#name },
      heartbeat: { incarnation, clockMs, state, stepsPerSecond, returnMean },
      report: {
        ...{ incarnation, clockMs, isTraining: state === 'running', savedSteps: this.#savedSteps },
        successRate: successRate && rounded(successRate),
        fastestStepsPerSecond: fastestStepsPerSecond && rounded(fastestStepsPerSecond),
        secondsLeft: this.leftMs && secondsOf(Math.max(0, this.leftMs())),
        warnings: [...this.#warnings.values()],
        spans: this.timeline.spans(),
      },
    }
  }

  get #seconds(): number {
    return secondsOf(this.#earlierMs + this.#processMs)
  }

  get #processMs(): number {
    return 1_000 * this.timeline.seconds
  }
}

function secondsOf(ms: number): number {
  return Math.round(ms) / 1_000
}

/** Four digits are enough for a speed or a rate, and keep a report short. */
function rounded(value: number): number {
  return Number(value.toPrecision(4))
}
