/**
 * Controls when a peer trains: once enough other peers are alive, and not while it is paused. An observer never trains. It also emits the
 * `solved` event, once.
 *
 * `learner.hold` pauses the learner, which is then `holding`.
 */
import type { PeerContext } from './membership/context.ts'
import type { Solved } from './membership/solved.ts'

interface TrainingOptions extends PeerContext {
  /** Whether enough other peers are alive for training to start. */
  readonly isReady: () => boolean
  /** Called with true when training starts or resumes, and with false when it is paused. */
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
    // A peer that resumes from a solved checkpoint already emitted `solved` before it stopped.
    this.#solvedReported = options.learner.progress().solved !== null
  }

  get paused(): boolean {
    return this.#paused
  }

  /** Starts watching for the task to be solved. The returned function stops watching. */
  watch(solved: Solved): () => void {
    const { clock, emit } = this.#options
    this.#startedAtMs = clock.now()
    return solved.on(({ steps, returnMean, returnBound }) => {
      if (this.#solvedReported) return
      this.#solvedReported = true
      emit({
        event: 'solved',
        steps,
        seconds: (clock.now() - this.#startedAtMs) / 1_000,
        returnMean,
        ...(returnBound && { returnBound }),
        // `pooled` means that the episodes of several peers were counted together.
        ...(solved.isPooled && { pooled: true }),
      })
    })
  }

  /** Starts training, unless it has already started or may not start yet. */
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

  /** Pauses training at the next update boundary. */
  async pause(): Promise<void> {
    this.#paused = true
    this.#options.onLearning?.(false)
    await this.#options.learner.hold()
  }

  /** Pauses the learner between two updates and runs `work`. Training resumes afterwards only if it was running before. */
  async whileHeld(work: () => Promise<void>): Promise<void> {
    const { learner, signal } = this.#options
    const wasTraining = !learner.progress().holding
    await learner.hold()
    try {
      await work()
    } finally {
      if (wasTraining && !this.#paused && !signal.aborted) await learner.run()
    }
  }

  async resume(): Promise<void> {
    this.#paused = false
    if (this.#begun) await this.#run()
    else await this.begin()
  }
}
