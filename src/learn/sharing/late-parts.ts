/**
 * With shared rollouts, each peer collects parts of a rollout, and a part may arrive after the iteration that it was collected for. That
 * matters to PPO, which clips the probability ratio to the behaviour policy: the updates made since have used up the clip range, so the
 * late part could only pull the policy back. Its log-probabilities are therefore shifted by as much as this peer's policy has changed them
 * since. The ratio that remains reflects only how the two peers' policies differed, so the clip still keeps those close together. [The
 * proximal policy of Hilton et al. 2021, arXiv 2110.00641, without its importance weights]
 */
import { type Arena, copyArena, type EngineNetwork } from '../../engines/engine.ts'
import type { Actions, PolicyHead } from '../networks/heads/head.ts'
import { forbidChoices } from '../networks/policy-head.ts'
import type { Part } from './parts.ts'

export interface ClippedPolicy {
  readonly policy: PolicyHead
  /** The largest batch that `policy` can evaluate. */
  readonly rows: number
}

export class LateParts {
  readonly #network: EngineNetwork
  readonly #clipped: ClippedPolicy
  readonly #maxLag: number
  /** This replica's parameters before each of its last iterations, oldest first. */
  readonly #earlier: { readonly steps: number; readonly parameters: Arena }[] = []

  constructor(network: EngineNetwork, clipped: ClippedPolicy, maxLag: number) {
    this.#network = network
    this.#clipped = clipped
    this.#maxLag = maxLag
  }

  /**
   * Call this before each iteration. `logProbs` holds those of all `parts`, concatenated, and is corrected in place. `parameters` and
   * `steps` are the current ones.
   */
  correct(parts: readonly Part[], logProbs: Float32Array, parameters: Arena, steps: number): void {
    for (const [i, part] of parts.entries()) {
      const then = this.#earlier.find((earlier) => part.part.steps <= earlier.steps && earlier.steps < steps)
      if (then === undefined) continue
      const [before, now] = [this.#logProbs(then.parameters, part), this.#logProbs(parameters, part)]
      for (let row = 0; row < now.length; row++) logProbs[i * now.length + row]! += now[row]! - before[row]!
    }
    const kept = this.#earlier.length < this.#maxLag ? this.#network.allocate() : this.#earlier.shift()!.parameters
    copyArena(kept, parameters)
    this.#earlier.push({ steps, parameters: kept })
  }

  #logProbs(parameters: Arena, { observations, actions, masks, logProbs: { length } }: Part): Float32Array {
    const { policy, rows } = this.#clipped
    const logProbs = new Float32Array(length)
    for (let from = 0; from < length; from += rows) {
      const to = Math.min(from + rows, length)
      const of = <T extends Actions | Uint8Array>(values: T) =>
        values.subarray((values.length / length) * from, (values.length / length) * to) as T
      this.#network.forward(parameters, of(observations), to - from)
      forbidChoices(this.#network, masks === undefined ? null : of(masks))
      policy.evaluate(of(actions), of(logProbs))
    }
    return logProbs
  }
}
