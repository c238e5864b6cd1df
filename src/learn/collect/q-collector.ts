/**
 * Ape-X's actor: steps vectors of environments for a rollout, each with its own epsilon, and leaves in an `Experience` beside what it saw and did
 * the Q values it acted by, from which first priorities come. Episodes run on across rollouts.
 */

import type { Arena, EngineNetwork } from '../../engines/engine.ts'
import type { WrappedVector } from '../../envs/wrappers/wrap.ts'
import type { SeededRandom } from '../../util/random.ts'
import { forbid } from '../maths/masks.ts'
import { bestAction, duelingValues } from '../maths/q-losses.ts'
import type { Actions } from '../networks/heads/head.ts'
import { requireDiscrete } from '../networks/networks.ts'
import type { StateFields } from '../state.ts'
import type { Experience, ExperienceStep } from './experience.ts'
import { VectorsInTurn } from './vectors-in-turn.ts'

export interface QCollectorOptions {
  /** Alike, side by side. */
  readonly environments: readonly WrappedVector[]
  /** Takes at least as many rows as there are environments. */
  readonly network: EngineNetwork
  /** One per environment. */
  readonly epsilons: Float64Array
  readonly random: SeededRandom
  /** Row i of the environments is seeded with `seed` + i. */
  readonly seed: number
}

export class QCollector {
  readonly #vectors: VectorsInTurn
  readonly #network: EngineNetwork
  readonly #epsilons: Float64Array
  readonly #random: SeededRandom
  /** [B, actions] */
  readonly #q: Float32Array
  readonly #width: number

  constructor({ environments, network, epsilons, random, seed }: QCollectorOptions) {
    this.#vectors = new VectorsInTurn(environments, seed)
    this.#network = network
    this.#epsilons = epsilons
    this.#random = random
    this.#width = requireDiscrete(environments[0]!.actionSpace)
    this.#q = new Float32Array(this.#vectors.count * this.#width)
  }

  /** Fills `into`, whose shape has `qValues`, with the next steps under `parameters`, the policy after `version` updates. */
  collect(parameters: Arena, version: number, into: Experience): void {
    this.#vectors.collect(into, version, {
      act: (step, first, taken) => this.#act(parameters, step, first, taken),
      executable: (actions) => actions,
      ended: (from, to) => this.#valueFinals(parameters, into, from, to),
    })
  }

  /** False where the environments began anew. */
  state(fields: StateFields): boolean {
    return this.#vectors.state(fields, this.#random)
  }

  close(): void {
    this.#vectors.close()
  }

  #act(
    parameters: Arena,
    { observations, actions, masks, bestQ, actionQ }: ExperienceStep,
    first: number,
    taken: (actions: Actions) => void = () => undefined,
  ): void {
    const width = this.#width
    const q = this.#first(actions.length)
    this.#evaluate(parameters, observations, masks, q)
    for (let row = 0; row < actions.length; row++) {
      const offset = row * width
      const best = bestAction(q, offset, width)
      actions[row] = this.#random.uniform() < this.#epsilons[first + row]! ? this.#any(masks, row) : best
      bestQ[row] = q[offset + best]!
    }
    taken(actions)
    for (let row = 0; row < actions.length; row++) actionQ[row] = q[row * width + actions[row]!]!
  }

  /** One of the actions that the mask of a row allows, each as likely as the others. */
  #any(masks: Uint8Array | null, row: number): number {
    const width = this.#width
    if (masks === null) return this.#random.below(width)
    const first = row * width
    let allowed = 0
    for (let action = 0; action < width; action++) allowed += masks[first + action]!
    let action = masks.indexOf(1, first)
    for (let skip = this.#random.below(allowed); skip > 0; skip--) action = masks.indexOf(1, action + 1)
    return action - first
  }

  /** Values the final observations from place `from` to before `to`. */
  #valueFinals(parameters: Arena, { finalObservations, finalMasks, finalQ, shape }: Experience, from: number, to: number): void {
    const size = shape.observationSize
    const q = this.#first(to - from)
    const masks = finalMasks?.subarray(from * this.#width, to * this.#width) ?? null
    this.#evaluate(parameters, finalObservations.subarray(from * size, to * size), masks, q)
    for (let i = from; i < to; i++) {
      const offset = (i - from) * this.#width
      finalQ[i] = q[offset + bestAction(q, offset, this.#width)]!
    }
  }

  /** Room for the Q values of `rows` observations. */
  #first(rows: number): Float32Array {
    const length = rows * this.#width
    return this.#q.length === length ? this.#q : this.#q.subarray(0, length)
  }

  /** Q values of `observations` into `q`; minus infinity for actions that are not allowed there. */
  #evaluate(parameters: Arena, observations: Float32Array, masks: Uint8Array | null, q: Float32Array): void {
    this.#network.forward(parameters, observations, q.length / this.#width)
    duelingValues(this.#network.output('value'), this.#network.output('advantage'), q)
    if (masks !== null) forbid(q, masks)
  }
}
