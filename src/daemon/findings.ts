/** Gathers what a summary says beside the return: a hidden state, an action at its bound, and episodes that end at once. */
import { setImmediate } from 'node:timers/promises'
import { createEngine } from '../engines/create.ts'
import { algorithmNamed } from '../learn/algorithms/registry.ts'
import { hasHiddenState } from '../learn/hidden-state.ts'
import type { Run } from '../peer/run/run.ts'
import type { Findings } from '../ports/summary.ts'

/** A run is examined for a hidden state at its end, or after this many steps, because a long run may end by a signal. */
const EXAMINED_AT_STEPS = 100_000

/** Episodes end at once if their mean length is at most this. A policy that has learned may have good reasons for short ones. */
const QUITTING_STEPS = { learned: 1.1, otherwise: 3 }

export class Examiner {
  readonly #run: Run
  readonly #failed: (error: unknown) => void
  #hiddenState: boolean | undefined
  #examined: Promise<void> | undefined

  constructor(run: Run, failed: (error: unknown) => void) {
    const { manifest, learner } = run
    this.#run = run
    this.#failed = failed
    if (manifest.program || run.environment === null || manifest.environment.players) return
    if (manifest.network.memory || manifest.network.own || !algorithmNamed(manifest.algorithm.id).recurrent) return
    this.#hiddenState = false
    const due = learner.progress().steps + EXAMINED_AT_STEPS
    learner.onProgress(({ steps }) => steps >= due && void this.examine())
  }

  /** Takes under a second, once. It never rejects. */
  examine(): Promise<void> {
    this.#examined ??= this.#test().catch(this.#failed)
    return this.#examined
  }

  findings(learned: boolean | null): Findings {
    const { signs, lengthMean } = this.#run.learner.progress()
    const quits = signs?.lengthsDiffer === true && lengthMean !== null && lengthMean <= QUITTING_STEPS[learned ? 'learned' : 'otherwise']
    return { hiddenState: this.#hiddenState, stuck: signs?.stuck, quits }
  }

  async #test(): Promise<void> {
    // A learner that fails reports that itself.
    const transitions = this.#hiddenState === undefined ? null : await this.#run.learner.transitions().catch(() => null)
    if (transitions === null) return
    const test = hasHiddenState(await createEngine('wasm', { deterministic: true }), transitions)
    let next = test.next()
    for (; !next.done; next = test.next()) await setImmediate()
    this.#hiddenState = next.value
  }
}
