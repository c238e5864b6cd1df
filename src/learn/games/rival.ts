/** An earlier snapshot as one player in a share of the training games. Its moves are flagged absent, which leaves them out of the loss. */
import type { Arena, EngineNetwork } from '../../engines/engine.ts'
import type { Random } from '../../ports/random.ts'
import type { OtherPlayer, Turn } from '../collect/collector.ts'
import type { ExperienceStep } from '../collect/experience.ts'
import type { Actions, PolicyHead } from '../networks/heads/head.ts'
import { createPolicyHead, forbidChoices } from '../networks/policy-head.ts'
import { numberField, type StateFields } from '../state.ts'
import { RIVAL_EVERY_ROWS } from './limits.ts'

export class Rival implements OtherPlayer {
  /** The rival's parameters in canonical (engine-independent) order. Null if the policy plays itself in all games. */
  parameters: Float32Array | null = null
  /** Which player the rival is in the first of its environments. Its seat alternates from one of its environments to the next. */
  seat = 0
  /** The parameters that were last written to the engine's buffer in `#acting`. */
  #written: Float32Array | null = null
  #acting: { readonly arena: Arena; readonly head: PolicyHead; readonly actions: Actions } | null = null

  readonly #first: number

  /** `first` is the index of this shard's first environment among the peer's. */
  constructor(first = 0) {
    this.#first = first
  }

  /** Saves or restores the rival, so that the first shard can send it to the other shards. */
  state(fields: StateFields, parameterCount: number): void {
    if (fields.restoring) this.parameters = fields.has('rival') ? new Float32Array(parameterCount) : null
    if (this.parameters !== null) fields.array('rival', this.parameters)
    this.seat = numberField(fields, 'seat', this.seat)
  }

  /** The share of `rows` environments in which the rival plays. */
  shareOf(rows: number): number {
    return this.parameters === null ? 0 : Math.ceil(rows / RIVAL_EVERY_ROWS) / rows
  }

  reply(step: ExperienceStep, { environment, first }: Turn, network: EngineNetwork, random: Random): void {
    const { parameters } = this
    if (parameters === null) return
    const { count, actionSpace, movers } = environment
    if (this.#acting === null) {
      const head = createPolicyHead(network, actionSpace)
      this.#acting = { arena: network.allocate(), head, actions: head.allocate(network.maxBatch) }
    }
    const { arena, head } = this.#acting
    if (this.#written !== parameters) network.write(arena, parameters)
    this.#written = parameters
    const actions = this.#acting.actions.subarray(0, step.actions.length)
    network.forward(arena, step.observations, count)
    forbidChoices(network, step.masks)
    head.sample(random, actions)
    for (let row = 0; row < count; row++) {
      const place = (this.#first + first + row) / RIVAL_EVERY_ROWS
      if (!Number.isInteger(place) || movers!.observations[row] !== (place + this.seat) % 2) continue
      step.actions.set(actions.subarray(row * head.width, (row + 1) * head.width), row * head.width)
      step.absent![row] = 1
    }
  }
}
