/**
 * Provides snapshots and saved states to callers that cannot wait for a long update to end. They come from the state that the learner last
 * published in shared memory if the learner has not answered after LEARNER_ANSWER_MS. A snapshot comes from there at once if that state is
 * current.
 */
import { withWaiting } from '../../../learn/calls.ts'
import { isOfSnapshot, savedSnapshot } from '../../../learn/state.ts'
import type { LearnerDescription } from '../../../ports/learner.ts'
import type { LearnerState, SaveOptions, Snapshot } from '../../../ports/replica.ts'
import { unlessAborted } from '../../../util/abort.ts'
import { LEARNER_ANSWER_MS } from '../limits.ts'
import { LAST_MIX_FIELD } from './learner-protocol.ts'
import type { OpenCalls } from './open-calls.ts'
import { readSharedState, type SharedState } from './shared-state.ts'

export class PromptState {
  readonly #calls: OpenCalls
  readonly #catchUp: () => void
  /** Requests that the learner has not answered yet. An identical request shares the pending promise. */
  readonly #asked = new Map<string, Promise<unknown>>()
  /** The shared memory in which the learner publishes its state, or null until it first does. */
  #shared: SharedState | null = null

  /** `catchUp` synchronously handles the messages from the learner thread that are waiting in its port. */
  constructor(calls: OpenCalls, catchUp: () => void) {
    this.#calls = calls
    this.#catchUp = catchUp
  }

  isAt(shared: SharedState): void {
    this.#shared = shared
  }

  /** A copy of the last published state, with only the `wanted` fields. Returns null if none was published yet. */
  last(wanted = (name: string): boolean => name !== LAST_MIX_FIELD): LearnerState | null {
    const told = () => {
      this.#catchUp()
      return this.#shared
    }
    return readSharedState(told, wanted)
  }

  async snapshot(description: LearnerDescription, isCurrent: boolean): Promise<Snapshot> {
    const left = (): Snapshot | null => {
      // Reading the state also receives answers, which may be newer than that state. So the steps are listed first.
      const mixes = this.#calls.mixes()
      const state = this.last((name) => name === LAST_MIX_FIELD || isOfSnapshot(name))
      if (state === null) return null
      const deltas = mixes.flatMap(({ id, delta }) => (id > state[LAST_MIX_FIELD]![0]! ? [delta] : []))
      return withWaiting(savedSnapshot(state, description), deltas)
    }
    const ask = (): Promise<Snapshot> => this.#once(`snapshot ${this.#calls.mixes().at(-1)?.id}`, () => this.#calls.make('snapshot', []))
    return (isCurrent && left()) || orLater(ask(), left)
  }

  /** The published state never contains the replay buffer, so with `replay` this waits for the learner until `hurry` aborts. */
  async saveState({ replay }: SaveOptions, hurry?: AbortSignal): Promise<LearnerState> {
    const asked = this.#once(`state ${replay}`, () => this.#calls.make('saveState', [{ replay }]))
    // If `asked` has failed, `orLater` throws its error.
    if (replay) await unlessAborted(asked, hurry).catch(() => undefined)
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

/** Resolves with `asked`. If that takes longer than LEARNER_ANSWER_MS and `left()` is not null, resolves with `left()` instead. */
async function orLater<T>(asked: Promise<T>, left: () => T | null): Promise<T> {
  const late = Promise.withResolvers<null>()
  const timer = setTimeout(() => late.resolve(null), LEARNER_ANSWER_MS)
  try {
    return (await Promise.race([asked, late.promise])) ?? left() ?? (await asked)
  } finally {
    clearTimeout(timer)
  }
}
