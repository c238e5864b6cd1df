/**
 * Finds out what the policy that plays looks at, in the moments between two of its steps, and again once that is known for some time. Where a step
 * of the environment is dear, or it lies in Python, it does not begin: an evaluation for each part would take hours, and `eval --explain` does it when
 * somebody wants it.
 */

import type { Engine } from '../../../engines/engine.ts'
import { sourceOf } from '../../../envs/source.ts'
import { instancesWithin, trainedInstances } from '../../../learn/collect/instances.ts'
import type { ActingReplica } from '../../../learn/evaluate/episode-runner.ts'
import { Explainer } from '../../../policies/explain.ts'
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import type { PlayFrame } from '../../../ports/play.ts'
import { EXPLAIN_AGAIN_MS, EXPLAIN_EPISODES, EXPLAIN_SLICE_MS, EXPLAINED_SHOWN } from '../limits.ts'

export class FeatureImportance {
  /** What plays. */
  replica: ActingReplica | null = null
  found: Pick<PlayFrame, 'looksAt'> = {}
  readonly #settings: LearnerSettings
  readonly #engine: Engine
  /** Instances beside the one that plays. */
  readonly #rows: number
  #explainer: Explainer | null = null
  #explaining: ReturnType<Explainer['explain']> | null = null
  /** Never for environments in Python, which would start another one, and not again after a fault: the policy plays on. */
  #againAtMs: number

  constructor(settings: LearnerSettings, engine: Engine) {
    this.#settings = settings
    this.#engine = engine
    const { id } = settings.environment
    this.#rows = instancesWithin(EXPLAIN_EPISODES + 1, trainedInstances(id, settings.algorithm)) - 1
    this.#againAtMs = sourceOf(id).inPython || this.#rows === 0 ? Number.POSITIVE_INFINITY : 0
  }

  /** Goes on for EXPLAIN_SLICE_MS. `stepMs`: what a step of the player took. */
  think(stepMs: number): void {
    try {
      this.#goOn(stepMs)
    } catch {
      // An environment may fail once in a while. That is the learner's to tell; `eval --explain` says what it was.
      this.#explaining = null
      this.#againAtMs = Number.POSITIVE_INFINITY
    }
  }

  #goOn(stepMs: number): void {
    const beganMs = performance.now()
    if (this.#explaining === null) {
      if (this.replica === null || stepMs > EXPLAIN_SLICE_MS || beganMs < this.#againAtMs) return
      this.#explainer ??= new Explainer(this.#settings, this.#engine, this.#rows)
      this.#explaining = this.#explainer.explain(this.replica, { episodes: EXPLAIN_EPISODES, deterministic: false, seed: 0 })
    }
    while (performance.now() - beganMs < EXPLAIN_SLICE_MS) {
      const { done, value } = this.#explaining.next()
      if (done !== true) continue
      this.found = { looksAt: value.slice(0, EXPLAINED_SHOWN) }
      this.#explaining = null
      this.#againAtMs = performance.now() + EXPLAIN_AGAIN_MS
      return
    }
  }
}
