/**
 * An actor: steps vectors of environments with one policy for a whole rollout and writes what it saw and did into an `Experience`.
 * Episodes run on across rollouts.
 */

import type { Arena, EngineNetwork } from '../../engines/engine.ts'
import { sizeOf } from '../../envs/spaces.ts'
import type { WrappedVector } from '../../envs/wrappers/wrap.ts'
import type { NetworkSpec } from '../../ports/learner.ts'
import type { SeededRandom } from '../../util/random.ts'
import { maskSize } from '../maths/masks.ts'
import type { Actions, PolicyHead } from '../networks/heads/head.ts'
import { Remembered } from '../networks/memory.ts'
import { createPolicyHead, forbidChoices } from '../networks/policy-head.ts'
import type { StateFields } from '../state.ts'
import type { Experience, ExperienceShape, ExperienceStep } from './experience.ts'
import { VectorsInTurn } from './vectors-in-turn.ts'

export interface CollectorOptions {
  /** Alike, side by side. */
  readonly environments: readonly WrappedVector[]
  /** Takes at least as many rows as there are environments. */
  readonly network: EngineNetwork
  readonly random: SeededRandom
  /** Row i of the environments is seeded with `seed` + i. */
  readonly seed: number
}

export class Collector {
  readonly #vectors: VectorsInTurn
  readonly #network: EngineNetwork
  readonly #policy: PolicyHead
  readonly #random: SeededRandom
  readonly #remembered: Remembered | null

  constructor({ environments, network, random, seed }: CollectorOptions) {
    this.#vectors = new VectorsInTurn(environments, seed)
    this.#network = network
    this.#policy = createPolicyHead(network, environments[0]!.actionSpace, this.#vectors.count)
    this.#random = random
    this.#remembered = Remembered.of(network, this.#vectors.count)
  }

  /** Fills `into` with the next steps under `parameters`, the policy after `version` updates. */
  collect(parameters: Arena, version: number, into: Experience): void {
    const policy = this.#policy
    const remembered = this.#remembered
    if (remembered !== null) into.memory.set(remembered.states)
    this.#vectors.collect(into, version, {
      act: ({ observations, actions, masks, logProbs }: ExperienceStep, first, taken) => {
        this.#network.forward(parameters, observations, logProbs.length, remembered?.part(first, logProbs.length))
        forbidChoices(this.#network, masks)
        policy.sample(this.#random, actions)
        taken?.(actions)
        policy.evaluate(actions, logProbs)
      },
      executable: (actions: Actions) => policy.executable(actions),
      stepped: ({ terminated, truncated }, first) => remembered?.forget(terminated, truncated, first),
    })
  }

  /** Where the next rollout begins; false where its environments began anew. */
  state(fields: StateFields): boolean {
    const goesOn = this.#vectors.state(fields, this.#random)
    if (goesOn && this.#remembered !== null) fields.array('memory', this.#remembered.states)
    else if (fields.restoring) this.#remembered?.clear()
    return goesOn
  }

  close(): void {
    this.#vectors.close()
  }
}

/** The shape of rollouts of `steps` steps of `environment`; `network`: whose memory they begin with. */
export function experienceShape(environment: WrappedVector, steps: number, network?: NetworkSpec): ExperienceShape {
  const { actionSpace, count, observationSpace } = environment
  return {
    steps,
    environments: count,
    observationSize: observationSpace.low.length,
    actionWidth: sizeOf(actionSpace),
    discrete: actionSpace.kind === 'discrete',
    maskSize: maskSize(environment),
    ...(environment.team === undefined ? {} : { agents: environment.team.agents }),
    ...(network?.memory === undefined ? {} : { memory: network.memory }),
  }
}
