/**
 * Remembers the episodes that a run's baselines (random and constant actions) have played. Their returns do not depend on the policy, so
 * every comparison with them uses the run's one seed, and only the policy has to play. Neither training nor the choice of the best policy
 * during training uses that seed.
 *
 * A change of the environment is found in two ways: by its description, and by a probe, in which random actions repeat a few episodes.
 */
import type { Baseline, EvaluationPlan } from '../../ports/evaluator.ts'
import type { BaselineResult, BaselinesRecord, BaselinesStore } from '../../store/baselines.ts'

export class SavedBaselines {
  readonly #environment: string
  #store: BaselinesStore | null = null
  #record: BaselinesRecord | null = null
  /** Whether the results come from an earlier process, and no probe has confirmed them yet. */
  #isInherited = false

  /** `environment` describes the environment in which evaluations play. */
  constructor(environment: string) {
    this.#environment = environment
  }

  /** The seed and the size of the first round, or null before `begin`. */
  get first(): Pick<BaselinesRecord, 'seed' | 'episodes'> | null {
    return this.#record
  }

  get isInherited(): boolean {
    return this.#isInherited
  }

  async keepIn(store: BaselinesStore): Promise<void> {
    this.#store = store
    const stored = await store.load()
    if (stored?.environment !== this.#environment) return
    this.#record = stored
    this.#isInherited = true
  }

  /** Fixes the seed and the size of the first round, unless they are fixed already. */
  begin(seed: number, episodes: number): void {
    this.#record ??= { environment: this.#environment, seed, episodes, results: {} }
  }

  /** The result of `baseline`, unless it has not played these episodes, or another step limit than the plan's has cut one of them. */
  find(baseline: Baseline, seed: number, { episodes, mostLength }: EvaluationPlan): BaselineResult | undefined {
    const result = this.#record?.results[keyOf(baseline, seed, episodes)]
    return result?.mostLength === mostLength || !result?.outcomes.some((outcome) => outcome?.isCut) ? result : undefined
  }

  async add(baseline: Baseline, seed: number, episodes: number, result: BaselineResult): Promise<void> {
    if (this.#record === null) return
    this.#record.results[keyOf(baseline, seed, episodes)] = result
    await this.#store?.save(this.#record)
  }

  /** Takes a new result of random actions with the run's seed. All other results are dropped unless it repeats the saved one. */
  async probed(episodes: number, result: BaselineResult): Promise<void> {
    const record = this.#record!
    const before = record.results[keyOf('random', record.seed, episodes)]
    this.#isInherited = false
    if (JSON.stringify(before?.outcomes) === JSON.stringify(result.outcomes)) return
    this.#record = { ...record, results: {} }
    await this.add('random', record.seed, episodes, result)
  }
}

function keyOf(baseline: Baseline, seed: number, episodes: number): string {
  return `${baseline} ${seed} ${episodes}`
}
