/**
 * Builds the message in which a peer gossips its parameter delta (its "change") at the end of a round. The outbox weights the change,
 * chooses how many of its quantised blocks fit the bandwidth, and encodes the message. The message also carries a "piece", a contiguous
 * range of this peer's parameters that corrects the drift from lost messages. average/changes.ts has the equations.
 *
 * An `OwnRound` holds this peer's state at the start of a round. Its `inbox.replica` is the parameters with all sent and accepted changes.
 */

import { pieceOf, pieceStart, weightOf } from '../../../average/changes.ts'
import { arrayMaths } from '../../../engines/wasm/kernels/arrays.ts'
import { changeBytes, encodeChange, type Rounded } from '../../../wire/change.ts'
import { changeTopic } from '../../../wire/protocol.ts'
import type { RuleContext } from '../rule.ts'
import { convertCritic } from '../statistics.ts'
import type { Blocks } from './blocks.ts'
import type { OwnRound } from './own-round.ts'
import { Traffic } from './traffic.ts'

/** The peers that contribute changes in a round, on which the weight of this peer's change depends. */
export interface Company {
  /** The size of this peer's gradient-averaging group, whose members have all made the same change. It is 1 without a group. */
  readonly members: number
  /** The number of peers outside this peer's group that publish changes. */
  readonly outsiders: number
  /** This peer's part of the rollout, as a multiple of an equal part. */
  readonly part: number
}

/** The blocks of a message, their `share` of all blocks, and the length of its piece. */
type Plan = Omit<Rounded, 'blocks'> & { readonly share: number; readonly pieceValues: number }

export class Outbox {
  readonly traffic = new Traffic()
  /** The error-feedback buffer [n]: the part of this peer's weighted changes that has not been sent yet. */
  readonly owed: Float32Array
  readonly #context: RuleContext
  readonly #blocks: Blocks
  #nextBlock = 0

  constructor(context: RuleContext, blocks: Blocks) {
    this.#context = context
    this.#blocks = blocks
    this.owed = new Float32Array(context.run.parameterCount)
  }

  /** Chooses the contents of the message that ends the round `last`. If not all blocks fit the bandwidth, they are sent round-robin. */
  plan(hasChange: boolean, last: OwnRound, { inbox, start, peers }: OwnRound): Plan {
    const otherBytes = changeBytes(0, this.#blocks.critic.length, start.ownNormalisers)
    const whole = { blocks: hasChange ? this.#blocks.count : 0, pieceValues: inbox.pieceValues(peers), otherBytes }
    // A simulation in lock step starts all peers' rounds itself. Its rounds take no time, so bandwidth does not limit them.
    const { isLockStep, network, run } = this.#context
    const ms = isLockStep ? Number.POSITIVE_INFINITY : Math.max(1, start.takenAtMs - last.start.takenAtMs)
    // This peer's link carries one copy for each neighbour. The other peers get theirs from a forwarder.
    const neighbours = network.subscribers(changeTopic(run.id)).length
    const { bits, share } = this.traffic.plan(whole, Math.max(1, Math.min(neighbours, peers - 1)), ms)
    const [first, count] = [this.#nextBlock, Math.floor(share * whole.blocks) || Math.min(1, whole.blocks)]
    this.#nextBlock = (first + count) % this.#blocks.count
    return { bits, first, count, share, pieceValues: Math.floor(share * whole.pieceValues) }
  }

  /**
   * Weights the blocks of `change` that `plan` selects, adds them to `owed`, and returns them unweighted. `updates` is the number of
   * gradient updates that produced the change.
   */
  owe(change: Float32Array, updates: number, plan: Plan, { members, outsiders, part }: Company): Float32Array {
    const iterations = this.#iterationsOf(updates)
    // The noise of a change falls with the square root of its environment steps, so the weight grows with the square root of `part`.
    const ofGroup = weightOf(members + outsiders, iterations / plan.share) * Math.sqrt(members * Math.min(2, part))
    const weight = (outsiders === 0 ? 1 : Math.min(1, ofGroup)) / members
    // Blocks that are not sent now keep their change in the learner's parameters. If that change were removed, the learner would learn it
    // again, and it would be sent several times.
    const due = outsiders === 0 ? change : this.#blocks.within(change, plan)
    arrayMaths().axpy(this.owed, weight, due)
    return due
  }

  encode(rounded: Rounded, sequence: number, { pieceValues }: Plan, { inbox, start, critic: layer }: OwnRound): Uint8Array {
    const { network, incarnation } = this.#context
    const { version, ownNormalisers: normalisers } = start
    const piece = pieceOf(inbox.replica, pieceStart(network.id, sequence, inbox.replica.length), pieceValues)
    // Receivers derive the critic's PopArt scale from the statistics in the message. Those cover only this peer's own samples, so the layer
    // is converted to their scale.
    const critic = layer.parameters.slice()
    convertCritic(this.#blocks.criticModel, { ...layer, parameters: critic }, normalisers)
    return encodeChange({ ...rounded, incarnation, sequence, version, piece, critic, normalisers })
  }

  /** The number of iterations that `updates` gradient updates count as in the weight of a change. */
  #iterationsOf(updates: number): number {
    const { learner, run } = this.#context
    // `iteration` and `group` give the size of a training iteration. Without either, as in a custom loop, a round counts as one.
    const iteration = learner.progress().iteration ?? learner.describe().group
    // A preset's rollout of one minibatch is never divided, so every peer makes the whole move of a single learner, and each update counts
    // as an iteration. More than the mean of such moves overshoots, and can leave a policy that always takes the same action.
    const updatesEach = run.manifest.averaging.shortens && iteration?.isFullBatch ? 1 : (iteration?.updates ?? updates)
    return updates / updatesEach || 1
  }
}
