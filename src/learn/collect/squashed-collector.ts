/**
 * SAC's actor: steps environments for a rollout and leaves in an `Experience` what it saw and did. Before the first update it takes any action, each as
 * likely as the others, so that the memory begins with all of them. Episodes run on across rollouts.
 */

import type { Arena, EngineNetwork } from '../../engines/engine.ts'
import type { Scaling } from '../../envs/wrappers/layer.ts'
import type { WrappedVector } from '../../envs/wrappers/wrap.ts'
import type { SeededRandom } from '../../util/random.ts'
import type { Actions } from '../networks/heads/head.ts'
import { SquashedHead } from '../networks/heads/squashed.ts'
import { requireBounds } from '../networks/networks.ts'
import type { StateFields } from '../state.ts'
import type { Experience } from './experience.ts'
import { VectorsInTurn } from './vectors-in-turn.ts'

export class SquashedCollector {
  readonly #vectors: VectorsInTurn
  readonly #network: EngineNetwork
  readonly #policy: SquashedHead
  readonly #random: SeededRandom
  readonly #scaling: Scaling | null
  /** What the policy sees, where that is not what is kept. */
  readonly #seen: Float32Array

  /** `network` takes at least as many rows as there are environments; row i of them is seeded with `seed` + i. */
  constructor(environment: WrappedVector, network: EngineNetwork, random: SeededRandom, seed: number) {
    const { low, high } = requireBounds(environment.actionSpace)
    this.#vectors = new VectorsInTurn([environment], seed)
    this.#network = network
    this.#policy = new SquashedHead(network, low, high)
    this.#random = random
    this.#scaling = environment.scaling
    this.#seen = new Float32Array(environment.count * environment.observationSpace.low.length)
  }

  /** Fills `into` with the next steps under `parameters`, the policy after `version` updates. */
  collect(parameters: Arena, version: number, into: Experience): void {
    const random = this.#random
    this.#vectors.collect(into, version, {
      act: ({ observations, actions, logProbs }, _first, taken) => {
        if (taken !== undefined) taken(actions)
        else if (version === 0) for (let i = 0; i < actions.length; i++) actions[i] = 2 * random.uniform() - 1
        else {
          this.#seen.set(observations)
          this.#scaling?.apply(this.#seen)
          this.#network.forward(parameters, this.#seen, logProbs.length)
          this.#policy.sample(random, actions)
        }
      },
      executable: (actions: Actions) => this.#policy.executable(actions),
    })
  }

  /** False where the environments began anew. */
  state(fields: StateFields): boolean {
    return this.#vectors.state(fields, this.#random)
  }

  close(): void {
    this.#vectors.close()
  }
}
