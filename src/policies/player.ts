/**
 * Plays a policy for a viewer, one step at a time. The player has its own environment and random stream, and frozen normalisers, so
 * training is not affected. Actions are sampled as in training; value-based policies act greedily. With several agents, the reported
 * network outputs are the first agent's, and the return is the mean over the agents. In a two-player game, the policy plays against the
 * run's evaluation opponent. This module handles neither timing nor messages.
 */

import type { Engine } from '../engines/engine.ts'
import type { Picture } from '../envs/contract/picture.ts'
import { drawSeed } from '../envs/contract/seeds.ts'
import { sizeOf } from '../envs/contract/spaces.ts'
import type { BoxSpace } from '../envs/contract/types.ts'
import type { WrapperUse } from '../envs/wrappers/wrap.ts'
import { type ActingReplica, EpisodeRunner } from '../learn/evaluate/episode-runner.ts'
import type { PlayedVector } from '../learn/evaluate/match.ts'
import { softmax } from '../learn/maths/softmax.ts'
import { isSquashed } from '../learn/networks/policy-head.ts'
import type { NetworkSpec } from '../ports/model.ts'
import type { PlayFrame } from '../ports/play.ts'
import type { CriticUnits } from '../ports/policy.ts'
import type { Random } from '../ports/random.ts'
import { GrapevineError } from '../util/errors.ts'
import { exp, tanh } from '../util/maths.ts'
import { inRewardUnits } from './inside.ts'
import { criticUnitsOf } from './policy-facts.ts'

export class Player {
  readonly #runner: EpisodeRunner
  readonly #random: Random
  #units: CriticUnits = {}
  #version = 0
  #episode = 0

  /**
   * Takes ownership of `environment`, which holds one instance. Throws `network_mismatch` if the network's outputs do not fit its actions.
   */
  constructor(environment: PlayedVector, network: NetworkSpec, engine: Engine, random: Random) {
    this.#runner = new EpisodeRunner(environment, network, engine, () => this.#episode++)
    this.#random = random
    this.#runner.reset(drawSeed(random))
  }

  /** Sets the replica that plays from the next step on. Its `wrappers` tell in which units its critic has learned. */
  load(replica: ActingReplica, version: number, wrappers: readonly WrapperUse[] = []): void {
    this.#runner.load(replica)
    this.#units = criticUnitsOf(wrappers, replica.normalisers)
    this.#version = version
  }

  /** Plays one step. Returns the action, with the image and the network's outputs from before the action. */
  step(): PlayFrame {
    const runner = this.#runner
    const { match } = runner.environment
    const picture = this.#render()
    runner.observe()
    const before = {
      ...this.#estimates(),
      step: runner.running.lengths[0]!,
      episodeReturn: runner.running.returnOf(0, runner.environment.count),
      episode: this.#episode,
      version: this.#version,
      ...(match && { game: { opponent: match.opponent.name, seat: match.seats[0]!, opponentMoves: match.isOpponents(0) } }),
    }
    runner.step(this.#random)
    return { picture, action: this.#action(), ...before }
  }

  dispose(): void {
    this.#runner.dispose()
  }

  /** Renders the environment. Returns null if it cannot be rendered on this machine, so that the episode continues without images. */
  #render(): Picture | null {
    try {
      return this.#runner.environment.render?.(0) ?? null
    } catch (error) {
      if (error instanceof GrapevineError && error.code === 'no_picture') return null
      throw error
    }
  }

  #action(): PlayFrame['action'] {
    const { actions, environment, network, policy } = this.#runner
    if (environment.actionSpace.kind === 'discrete') return actions[0]!
    return Array.from((isSquashed(network) ? policy.executable(actions) : actions).subarray(0, sizeOf(environment.actionSpace)))
  }

  #gaussian(mean: Float32Array, logStd: Float32Array): PlayFrame['gaussian'] {
    const { actionSpace } = this.#runner.environment
    if (isSquashed(this.#runner.network) && actionSpace.kind === 'box') return squashed(actionSpace, mean, logStd)
    return { mean: Array.from(mean), deviation: Array.from(logStd, exp) }
  }

  #estimates(): Pick<PlayFrame, 'choices' | 'probabilities' | 'gaussian' | 'value' | 'actionValues'> {
    const { actionMasks, actionSpace } = this.#runner.environment
    const isAllowed = (choice: number) => actionMasks === undefined || actionMasks.observations[choice] === 1
    const network = this.#runner.network
    const size = (name: string) => network.outputs.find((output) => output.name === name)?.size ?? 0
    const first = (name: string) => network.output(name).subarray(0, size(name))
    const value = size('value') === 0 ? null : first('value')[0]!
    const asReturn = (learned: number) => inRewardUnits(this.#units, learned, this.#runner.running.lengths[0])
    if (size('advantage') > 0) {
      const advantages = first('advantage')
      const mean = advantages.reduce((sum, advantage) => sum + advantage, 0) / advantages.length
      const actionValues = Array.from(advantages, (advantage, choice) =>
        isAllowed(choice) ? asReturn((value ?? 0) + advantage - mean) : null,
      )
      const best = Math.max(...actionValues.filter((each) => each !== null))
      return { probabilities: null, gaussian: null, value: best, actionValues }
    }
    const several = actionSpace.kind === 'composite' ? { choices: actionSpace.choices } : {}
    const logits = Array.from(size('logits') === 0 ? [] : first('logits'), (logit, choice) =>
      isAllowed(choice) ? logit : Number.NEGATIVE_INFINITY,
    )
    return {
      ...several,
      probabilities: logits.length === 0 ? null : (several.choices ?? [logits.length]).flatMap((n) => softmax(logits.splice(0, n))),
      gaussian: size('mean') === 0 ? null : this.#gaussian(first('mean'), first('logStd')),
      value: value === null ? null : asReturn(value),
      actionValues: null,
    }
  }
}

/** A squashed Gaussian's mean and deviation in the units of the action space. The deviation uses the slope of tanh at the mean. */
function squashed({ low, high }: BoxSpace, mean: Float32Array, logStd: Float32Array): NonNullable<PlayFrame['gaussian']> {
  const actions = Array.from(mean, tanh)
  const half = actions.map((_, k) => (high[k]! - low[k]!) / 2)
  return {
    mean: actions.map((action, k) => low[k]! + half[k]! * (action + 1)),
    deviation: actions.map((action, k) => half[k]! * (1 - action * action) * exp(logStd[k]!)),
  }
}
