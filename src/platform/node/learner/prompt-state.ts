/**
 * Snapshots and saved states of a learner for callers that cannot wait until a long update ends. The learner itself is asked first, and answers
 * between two updates; after LEARNER_ANSWER_MS the state that it left in shared memory at its last update boundary answers in its place.
 */
import { isOfSnapshot, savedSnapshot } from '../../../learn/state.ts'
import type { LearnerDescription } from '../../../ports/learner.ts'
import type { LearnerState, SaveOptions, Snapshot } from '../../../ports/replica.ts'
import { LEARNER_ANSWER_MS } from '../limits.ts'
import type { OpenCalls } from './open-calls.ts'
import { readSharedState, type SharedState } from './shared-state.ts'

export class PromptState {
  readonly #calls: OpenCalls
  readonly #catchUp: () => void
  /** What the learner was asked and has not answered: it is not asked the same again. */
  readonly #asked = new Map<string, Promise<unknown>>()
  /** Where the learner leaves its state; null before it has. */
  #shared: SharedState | null = null

  /** `catchUp` takes in the messages of the learner's thread that wait in its port. */
  constructor(calls: OpenCalls, catchUp: () => void) {
    this.#calls = calls
    this.#catchUp = catchUp
  }

  isAt(shared: SharedState): void {
    this.#shared = shared
  }

  /** What the learner left last, with the fields that are `wanted`; null: nothing yet. */
  last(wanted?: (name: string) => boolean): LearnerState | null {
    const told = () => {
      this.#catchUp()
      return this.#shared
    }
    return readSharedState(told, wanted)
  }

  snapshot(description: LearnerDescription): Promise<Snapshot> {
    const asked = this.#once('snapshot', () => this.#calls.make('snapshot', []))
    return orLater(asked, () => {
      const state = this.last(isOfSnapshot)
      return state === null ? null : savedSnapshot(state, description)
    })
  }

  /** The replay memory is never in what was left, so it is waited for until `hurry` aborts. */
  async saveState({ replay }: SaveOptions, hurry?: AbortSignal): Promise<LearnerState> {
    const asked = this.#once(`state ${replay}`, () => this.#calls.make('saveState', [{ replay }]))
    if (replay && hurry?.aborted !== true) await orAborted(asked, hurry)
    return orLater(asked, () => this.last())
  }

  #once<T>(what: string, ask: () => Promise<T>): Promise<T> {
    const before = this.#asked.get(what) as Promise<T> | undefined
    if (before !== undefined) return before
    const asked = ask()
    const forget = () => this.#asked.delete(what)
    this.#asked.set(what, asked)
    asked.then(forget, forget)
    return asked
  }
}

/** `asked`, or `left` where that takes longer than LEARNER_ANSWER_MS and there is any. */
async function orLater<T>(asked: Promise<T>, left: () => T | null): Promise<T> {
  const late = Promise.withResolvers<null>()
  const timer = setTimeout(() => late.resolve(null), LEARNER_ANSWER_MS)
  try {
    return (await Promise.race([asked, late.promise])) ?? left() ?? (await asked)
  } finally {
    clearTimeout(timer)
  }
}

/** Resolves with `asked`, or once `signal` aborts. */
async function orAborted(asked: Promise<unknown>, signal?: AbortSignal): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>()
  const abort = () => resolve()
  signal?.addEventListener('abort', abort, { once: true })
  try {
    await Promise.race([asked, promise])
  } finally {
    signal?.removeEventListener('abort', abort)
  }
}
