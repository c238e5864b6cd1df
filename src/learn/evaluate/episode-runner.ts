/**
 * Plays episodes outside training, for evaluation, the dashboard and animations. A replica (a peer's copy of the model) acts with frozen
 * parameters and normalisers in separate environments. The runner handles action masks and recurrent state, and adds up raw returns (with
 * several agents, their mean). In a game the replica plays one side against an opponent: a step is one move of either player, and returns
 * are those of the replica's side.
 *
 *     runner.load(replica)
 *     runner.reset(seed)
 *     while (playing) {
 *       runner.observe()
 *       runner.step(random)
 *     }
 */

import type { Arena, Engine, EngineNetwork } from '../../engines/engine.ts'
import { actingPart } from '../../engines/layout/layout.ts'
import { allocateBuffers } from '../../envs/contract/buffers.ts'
import { readInfo } from '../../envs/contract/infos/read.ts'
import { type EpisodeEnd, type FinalInfo, RunningEpisodes } from '../../envs/contract/running-episodes.ts'
import { choicesOf, sampleAction } from '../../envs/contract/spaces.ts'
import type { VectorBuffers } from '../../envs/contract/types.ts'
import { hashed } from '../../envs/rehearsal/repeats.ts'
import type { Moments } from '../../envs/wrappers/moments.ts'
import { noMoments } from '../../envs/wrappers/moments.ts'
import type { NetworkSpec } from '../../ports/model.ts'
import type { Random, RowRandom } from '../../ports/random.ts'
import { greedyCategorical } from '../maths/distributions.ts'
import { forbid } from '../maths/masks.ts'
import type { ActingHead, Actions } from '../networks/heads/head.ts'
import { Remembered } from '../networks/memory.ts'
import { requireDiscrete } from '../networks/networks.ts'
import { createActingHead, requireOutput } from '../networks/policy-head.ts'
import type { PlayedVector } from './match.ts'

/** The part of a replica that acts. */
export interface ActingReplica {
  /** The parameters in canonical (engine-independent) order. The critics' parameters, which come last, may be left out. */
  readonly parameters: Float32Array
  /** The statistics of the normalising wrappers, innermost first. Empty without such wrappers. */
  readonly normalisers: readonly Moments[]
}

export class EpisodeRunner {
  readonly environment: PlayedVector
  readonly network: EngineNetwork
  readonly policy: ActingHead
  /** The actions of the last step, as sampled. */
  readonly actions: Actions
  readonly running: RunningEpisodes
  readonly #isValueBased: boolean
  readonly #parameters: Arena
  /** Buffers for the parameters and actions of an opponent that is an earlier snapshot of the policy, allocated when one first plays. */
  #snapshot: { readonly parameters: Arena; readonly actions: Actions } | null = null
  #hasSnapshot = false
  readonly #remembered: Remembered | null
  readonly #out: VectorBuffers
  readonly #finalInfo: FinalInfo = (row) => readInfo(this.environment.finalInfo?.(row))

  /**
   * Takes ownership of the environment and freezes its normalisers. Throws `network_mismatch` if the network's outputs do not fit its
   * actions.
   */
  constructor(environment: PlayedVector, network: NetworkSpec, engine: Engine, ended: EpisodeEnd) {
    if (environment.movers !== undefined && environment.match === undefined) throw new Error('a game is played through playedVector')
    const { count, actionSpace } = environment
    for (const moments of environment.moments) moments.frozen = true
    this.environment = environment
    this.network = engine.build(actingPart(network), count)
    this.#parameters = this.network.allocate()
    this.#remembered = Remembered.of(this.network, count)
    this.#isValueBased = this.network.outputs.some(({ name }) => name === 'advantage')
    this.policy = this.#isValueBased ? greedyHead(this.network, requireDiscrete(actionSpace)) : createActingHead(this.network, actionSpace)
    this.actions = this.policy.allocate(count)
    this.running = new RunningEpisodes(count, ended)
    this.#out = allocateBuffers(environment)
  }

  /**
   * Sets the replica that acts from the next step on. In a game, `snapshot` holds parameters that replace the opponent. Throws the
   * GrapevineError `shape` if the parameters do not fit.
   */
  load({ parameters, normalisers }: ActingReplica, snapshot?: Float32Array): void {
    this.#hasSnapshot = snapshot !== undefined
    if (snapshot !== undefined) {
      this.#snapshot ??= { parameters: this.network.allocate(), actions: this.actions.slice() }
      this.network.write(this.#snapshot.parameters, snapshot)
    }
    this.network.write(this.#parameters, parameters.subarray(0, this.network.parameterCount))
    // The third normaliser of normaliseValues is left empty. Only training reads it, and its size depends on how many rows a Sequence
    // observation is padded to.
    const [, , ofHorizon] = this.environment.values?.moments ?? []
    for (const [i, moments] of this.environment.moments.entries())
      moments.setOwn(normalisers[i]?.count && moments !== ofHorizon ? leading(normalisers[i], moments.size) : noMoments(moments.size))
  }

  /** Begins new episodes in all rows. `seed` is as in `VectorEnvironment.reset`. */
  reset(seed: number): void {
    this.running.forget()
    this.#remembered?.clear()
    this.environment.match?.begin(seed)
    this.environment.reset(seed, this.#out.observations)
  }

  /** Begins the next episode of the first environment, which rests, and leaves the others as they are. */
  restartFirst(): void {
    const flags = new Uint8Array(this.environment.count).fill(1, 0, 1)
    // The last episode may have been cut.
    this.running.forget(0, 1)
    this.#remembered?.clear()
    this.environment.restart!(flags, this.#out.observations)
  }

  /** A hash of the current observations of `rows` rows, starting at row `first`. */
  seen(first: number, rows: number): number {
    const width = this.environment.observationSpace.low.length
    return hashed(1, new Int32Array(this.#out.observations.buffer), first * width, (first + rows) * width)
  }

  /** Whether the last step has truncated one of `rows` rows, starting at row `first`. */
  wasTruncated(first: number, rows: number): boolean {
    return this.#out.truncated.subarray(first, first + rows).includes(1)
  }

  /** The forward pass over the current observations. Its outputs are unmasked until `step`. */
  observe(): void {
    this.network.forward(this.#parameters, this.#out.observations, this.environment.count, this.#remembered)
  }

  /** Chooses actions from the last `observe`, and steps all rows. With a null `random`, the actions are greedy. */
  step(random: RowRandom | null): void {
    const { environment, policy, actions } = this
    this.#act(random, actions)
    environment.match?.reply(actions, this.#snapshotActions(random))
    this.#execute(policy.executable(actions))
  }

  /** Steps all rows with allowed actions that `random` draws, whatever the policy would do. */
  stepBlindly(random: Pick<RowRandom, 'uniform' | 'rows'>): void {
    const { environment, actions } = this
    const { actionSpace, actionMasks, count } = environment
    const [width, choices] = [actions.length / count, choicesOf(actionSpace)]
    for (let row = 0; row < count; row++) {
      const mask = actionMasks?.observations.subarray(row * choices, (row + 1) * choices)
      const action = sampleAction(actionSpace, random.rows?.[row] ?? random, mask)
      actions.set(action instanceof Float32Array ? action : [action], row * width)
    }
    environment.match?.reply(actions, null)
    this.#execute(actions)
  }

  /** Writes one allowed action per row of the last forward pass. */
  #act(random: Random | null, actions: Actions): void {
    const { network, policy, environment } = this
    if (environment.actionMasks) forbid(network.output(this.#isValueBased ? 'advantage' : 'logits'), environment.actionMasks.observations)
    if (random === null || !policy.samples) policy.greedy(actions)
    else policy.sample(random, actions)
  }

  #execute(actions: Actions): void {
    const { environment } = this
    const { rewards, terminated, truncated } = this.#out
    environment.step(actions, this.#out)
    this.#remembered?.forget(terminated, truncated)
    const raw = environment.rawRewards ?? rewards
    this.running.add(environment.match?.settle(raw, this.#out) ?? raw, terminated, truncated, environment.team, this.#finalInfo)
  }

  #snapshotActions(random: Random | null): Actions | null {
    if (!this.#hasSnapshot) return null
    const { parameters, actions } = this.#snapshot!
    this.network.forward(parameters, this.#out.observations, this.environment.count)
    this.#act(random, actions)
    return actions
  }

  dispose(): void {
    this.environment.close()
    this.network.dispose()
  }
}

/** An actor that plays without its critics' parts has the first `size` statistics of the run. */
function leading({ count, mean, m2 }: Moments, size: number): Moments {
  return { count, mean: mean.subarray(0, size), m2: m2.subarray(0, size) }
}

/** The head of value-based algorithms, which takes the action with the largest `advantage`. */
function greedyHead(network: EngineNetwork, choices: number): ActingHead {
  requireOutput(network, 'advantage', choices)
  const greedy = (actions: Actions): void => greedyCategorical(network.output('advantage'), choices, actions as Int32Array)
  return {
    samples: false,
    greedy,
    sample: (_, actions) => greedy(actions),
    allocate: (rows) => new Int32Array(rows),
    executable: (actions) => actions,
  }
}
