/**
 * Gathers the findings that a run's summary reports beside the return: that the environment has a hidden state (is partially observable),
 * that an action is stuck at its bound, or that episodes end almost immediately. episode-findings.ts adds those that need baselines.
 */
import { setImmediate } from 'node:timers/promises'
import { createEngine } from '../../engines/create.ts'
import { algorithmNamed } from '../../learn/algorithms/registry.ts'
import { suggestedAlgorithm } from '../../learn/defaults/slow-steps.ts'
import { hasHiddenState } from '../../learn/hidden-state.ts'
import type { Verdict } from '../../peer/evaluating/baselines.ts'
import type { Run } from '../../peer/run/run.ts'
import type { Findings } from '../../ports/summary.ts'
import { episodeFindings, MOSTLY_SUCCEEDS, staysEnded } from './episode-findings.ts'

/** The test for a hidden state runs at the end of a run, or after this many steps, because a long run may be ended by a signal. */
const EXAMINED_AT_STEPS = 100_000

/**
 * Episodes count as ending immediately if their mean length is at most this many steps. The limit is lower for a policy that has learned,
 * because it may have good reasons for short episodes.
 */
const QUITTING_STEPS = { learned: 1.1, otherwise: 3 }

/** The number of environments among which a peer divides its steps. */
export function environmentsOf({ learner, manifest }: Run): number {
  return learner.describe().machine?.environments ?? Number(manifest.algorithm?.hyperparameters.environments ?? 1)
}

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

  /**
   * Tests the learner's transitions for a hidden state, which takes under a second. Later calls return the same promise, which never
   * rejects.
   */
  examine(): Promise<void> {
    this.#examined ??= this.#test().catch(this.#failed)
    return this.#examined
  }

  /** The findings on the policy that got `verdict`, which is null if it was not evaluated. A game has none, because it has two players. */
  findings(verdict: Verdict | null): Findings {
    const { learner, manifest } = this.#run
    if (manifest.environment?.players) return {}
    const progress = learner.progress()
    const { signs, lengthMean, successRate = 0, hints = {}, actors } = progress
    // Every other finding would rest on episodes that are no real ones.
    if (verdict?.learned !== true && staysEnded(progress, environmentsOf(this.#run)))
      return { hiddenState: this.#hiddenState, staysEnded: true }
    const isShort = lengthMean !== null && lengthMean <= QUITTING_STEPS[verdict?.learned ? 'learned' : 'otherwise']
    const suggested = manifest.program ? undefined : suggestedAlgorithm(manifest, learner.describe().machine?.step?.stepMs)
    return {
      hiddenState: this.#hiddenState,
      stuck: signs?.stuck,
      quits: signs?.lengthsDiffer === true && isShort && successRate < MOSTLY_SUCCEEDS,
      // An episode is also truncated when its environment fails.
      ...('truncations_vary' in hints && !actors?.restarts && { truncationsVary: true }),
      ...(suggested && { suggestedAlgorithm: suggested }),
      ...(verdict && episodeFindings(verdict)),
    }
  }

  async #test(): Promise<void> {
    // Ignore an error here, because the daemon reports a failed learner elsewhere.
    const transitions = this.#hiddenState === undefined ? null : await this.#run.learner.transitions().catch(() => null)
    if (transitions === null) return
    const test = hasHiddenState(await createEngine('wasm', { deterministic: true }), transitions)
    let next = test.next()
    for (; !next.done; next = test.next()) await setImmediate()
    this.#hiddenState = next.value
  }
}
