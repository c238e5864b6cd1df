/**
 * Estimates which observation features the dashboard's policy depends on. The work is done in slices between the player's steps, and
 * repeated after EXPLAIN_AGAIN_MS. The estimate is skipped for slow environments and Python environments, where one evaluation per feature
 * would take hours; `eval --explain` computes the estimate on request.
 */

import type { Engine } from '../../../engines/engine.ts'
import { sourceOf } from '../../../envs/identity/source.ts'
import { instancesWithin, trainedInstances } from '../../../learn/collect/instances.ts'
import type { ActingReplica } from '../../../learn/evaluate/episode-runner.ts'
import { Explainer } from '../../../policies/explain.ts'
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import type { PlayFrame } from '../../../ports/play.ts'
import { EXPLAIN_AGAIN_MS, EXPLAIN_EPISODES, EXPLAIN_SLICE_MS, EXPLAINED_SHOWN } from '../limits.ts'

export class FeatureImportance {
  /** The replica that the player currently uses. */
  replica: ActingReplica | null = null
  /** The latest estimate. `looksAt` lists the most important features, and is absent until the first estimate is complete. */
  found: Pick<PlayFrame, 'looksAt'> = {}
  readonly #settings: LearnerSettings
  readonly #engine: Engine
  /** The number of environment instances used here, in addition to the player's. */
  readonly #rows: number
  #explainer: Explainer | null = null
  #explaining: ReturnType<Explainer['explain']> | null = null
  /**
   * When the next estimate may start. It is Infinity for Python environments, which would need another process, and after an error. The
   * policy keeps playing either way.
   */
  #againAtMs: number

  constructor(settings: LearnerSettings, engine: Engine) {
    this.#settings = settings
    this.#engine = engine
    const { id } = settings.environment
    this.#rows = instancesWithin(EXPLAIN_EPISODES + 1, trainedInstances(id, settings.algorithm)) - 1
    this.#againAtMs = sourceOf(id).inPython || this.#rows === 0 ? Number.POSITIVE_INFINITY : 0
  }

  /** Works for up to EXPLAIN_SLICE_MS. `stepMs` is the time that the player's last step took. */
  think(stepMs: number): void {
    try {
      this.#resume(stepMs)
    } catch {
      // An environment may fail occasionally. The learner reports such faults, and `eval --explain` shows this error.
      this.#explaining = null
      this.#againAtMs = Number.POSITIVE_INFINITY
    }
  }

  #resume(stepMs: number): void {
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
