/**
 * Provides snapshots and saved states to callers that cannot wait for a long update to end. If the learner has not answered after
 * LEARNER_ANSWER_MS, the result comes from the state that the learner last published in shared memory. A snapshot is taken from the
 * published state at once if that state is up to date.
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
  readonly #isAway: () => boolean
  /** Requests that the learner has not answered yet. An identical request shares the pending promise. */
  readonly #asked = new Map<string, Promise<unknown>>()
  /** The shared memory in which the learner publishes its state, or null until it first does. */
  #shared: SharedState | null = null

  /**
   * `catchUp` synchronously handles the messages from the learner thread that are waiting in its port. `isAway` says whether the learner
   * waits for its environment.
   */
  constructor(calls: OpenCalls, catchUp: () => void, isAway: () => boolean) {
    this.#isAway = isAway
    this.#calls = calls
    this.#catchUp = catchUp
  }

  setShared(shared: SharedState): void {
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

  /** Like `last`, but the parameters include the averaging steps that the learner has not applied yet. */
  #lastAveraged(wanted = (_: string): boolean => true): LearnerState | null {
    // List the unanswered averaging steps before reading the state. Reading also receives the learner's answers, which could remove a step
    // from the list although the state that was read does not include that step yet.
    const mixes = this.#calls.mixes()
    const state = this.last((name) => name === LAST_MIX_FIELD || wanted(name))
    return state && withMixes(state, mixes)
  }

  async snapshot(description: LearnerDescription, isCurrent: boolean): Promise<Snapshot> {
    const fromPublished = (): Snapshot | null => {
      const state = this.#lastAveraged(isOfSnapshot)
      return state && savedSnapshot(state, description)
    }
    const ask = (): Promise<Snapshot> => this.#once(`snapshot ${this.#calls.mixes().at(-1)?.id}`, () => this.#calls.make('snapshot', []))
    // The learner's own answer would lack the gathered steps.
    return ((isCurrent || this.#calls.hasGathered) && fromPublished()) || answerOrPublished(ask(), fromPublished)
  }

  /** The last published state. During an outage it includes the waiting averaging steps, which may span minutes. */
  toSave(): LearnerState | null {
    return this.#isAway() ? this.#lastAveraged() : this.last()
  }

  /** The published state never contains the replay buffer, so with `replay` this waits for the learner until `hurry` aborts. */
  async saveState({ replay }: SaveOptions, hurry?: AbortSignal, answerMs?: number): Promise<LearnerState> {
    const ask = async () => withMixes(await this.#calls.make('saveState', [{ replay }]), this.#calls.mixes())
    const asked = this.#once(`state ${replay}`, ask)
    // If `asked` has failed, `answerOrPublished` throws its error.
    if (replay) await unlessAborted(asked, hurry).catch(() => undefined)
    return answerOrPublished(asked, () => this.toSave(), answerMs)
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

/** Adds to the parameters those of `mixes` that came after the state's LAST_MIX_FIELD. A state without that field is up to date. */
function withMixes({ [LAST_MIX_FIELD]: last, ...state }: LearnerState, mixes: ReturnType<OpenCalls['mixes']>): LearnerState {
  const deltas = mixes.flatMap(({ id, delta }) => (last !== undefined && id > last[0]! ? [delta] : []))
  withWaiting({ parameters: state.parameters as Float32Array }, deltas)
  return state
}

/**
 * Resolves with the learner's answer, `asked`. If that takes longer than `answerMs` and `fromPublished()` is not null, resolves with
 * that value instead.
 */
async function answerOrPublished<T>(asked: Promise<T>, fromPublished: () => T | null, answerMs = LEARNER_ANSWER_MS): Promise<T> {
  const late = Promise.withResolvers<null>()
  const timer = setTimeout(() => late.resolve(null), answerMs)
  try {
    return (await Promise.race([asked, late.promise])) ?? fromPublished() ?? (await asked)
  } finally {
    clearTimeout(timer)
  }
}
