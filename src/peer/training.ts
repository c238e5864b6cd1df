/** When a peer learns: once enough others are alive, and not while it is paused; one that observes never does. Tells once that the task is solved. */
import type { Progress } from '../ports/learner.ts'
import type { PeerContext } from './membership/context.ts'

interface TrainingOptions extends PeerContext {
  /** Are as many others alive as training holds for? */
  readonly isReady: () => boolean
  readonly onLearning: ((isLearning: boolean) => void) | undefined
}

export class Training {
  readonly #options: TrainingOptions
  #startedAtMs = 0
  #begun = false
  #paused = false
  #solvedReported: boolean

  constructor(options: TrainingOptions) {
    this.#options = options
    // One that goes on from a checkpoint has said so in an earlier life.
    this.#solvedReported = options.learner.progress().solved !== null
  }

  get paused(): boolean {
    return this.#paused
  }

  /** For the task to be solved, from now on; the returned function ends the watch. */
  watch(): () => void {
    const { learner, clock } = this.#options
    this.#startedAtMs = clock.now()
    return learner.onProgress((progress) => this.#onProgress(progress))
  }

  /** Nothing happens where it is too early, or was done. */
  async begin(): Promise<void> {
    const { clock, observing, isReady } = this.#options
    if (observing || this.#begun || this.#paused || !isReady()) return
    this.#begun = true
    this.#startedAtMs = clock.now()
    await this.#run()
  }

  #run(): Promise<void> {
    this.#options.onLearning?.(true)
    return this.#options.learner.run()
  }

  /** Learning holds at the next update boundary. */
  async pause(): Promise<void> {
    this.#paused = true
    this.#options.onLearning?.(false)
    await this.#options.learner.hold()
  }

  async resume(): Promise<void> {
    this.#paused = false
    if (this.#begun) await this.#run()
    else await this.begin()
  }

  #onProgress(progress: Progress): void {
    if (progress.solved === null || this.#solvedReported) return
    this.#solvedReported = true
    const seconds = (this.#options.clock.now() - this.#startedAtMs) / 1_000
    this.#options.emit({ event: 'solved', steps: progress.solved.steps, seconds, returnMean: progress.solved.returnMean })
  }
}
