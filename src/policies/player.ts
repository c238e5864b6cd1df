/**
 * A policy that plays for a watcher, one step at a time: in an environment and on a random stream of its own, with frozen normalisers, so that
 * training does not notice. It samples its actions as training does; value-based policies take the best. Where several agents share a world,
 * what it thinks is the first one's, and the return is the mean over them. Knows neither time nor messages.
 */

import type { Arena, Engine, EngineNetwork } from '../engines/engine.ts'
import { RunningEpisodes } from '../envs/agents/running-episodes.ts'
import type { Picture } from '../envs/picture.ts'
import { sizeOf } from '../envs/spaces.ts'
import type { BoxSpace, VectorBuffers } from '../envs/types.ts'
import type { WrappedVector } from '../envs/wrappers/wrap.ts'
import { type ActingPolicy, type ActingReplica, actingPolicy, nothing } from '../learn/evaluate/evaluate.ts'
import type { Actions } from '../learn/networks/heads/head.ts'
import { actingPart } from '../learn/networks/layout.ts'
import { Remembered } from '../learn/networks/memory.ts'
import { isSquashed } from '../learn/networks/policy-head.ts'
import type { NetworkSpec } from '../ports/learner.ts'
import type { PlayFrame } from '../ports/play.ts'
import type { Random } from '../ports/random.ts'
import { GrapevineError } from '../util/errors.ts'
import { exp, tanh } from '../util/maths.ts'

export class Player {
  readonly #environment: WrappedVector
  readonly #network: EngineNetwork
  readonly #parameters: Arena
  readonly #remembered: Remembered | null
  readonly #policy: ActingPolicy
  readonly #actions: Actions
  readonly #random: Random
  readonly #out: VectorBuffers
  #version = 0
  readonly #running: RunningEpisodes
  #episode = 0

  /** Takes over the environment: one world. Throws `network_mismatch` when the network's outputs do not fit its actions. */
  constructor(environment: WrappedVector, network: NetworkSpec, engine: Engine, random: Random) {
    const { count, observationSpace } = environment
    const size = count * observationSpace.low.length
    for (const moments of environment.moments) moments.frozen = true
    this.#environment = environment
    this.#network = engine.build(actingPart(network), count)
    this.#parameters = this.#network.allocate()
    this.#remembered = Remembered.of(this.#network, count)
    this.#policy = actingPolicy(this.#network, environment)
    this.#actions = this.#policy.allocate(count)
    this.#random = random
    this.#running = new RunningEpisodes(count, () => this.#episode++)
    this.#out = {
      observations: new Float32Array(size),
      rewards: new Float32Array(count),
      terminated: new Uint8Array(count),
      truncated: new Uint8Array(count),
      finalObservations: new Float32Array(size),
    }
    environment.reset(random.uint32(), this.#out.observations)
  }

  /** The replica that plays from the next step on. */
  load(replica: ActingReplica, version: number): void {
    this.#network.write(this.#parameters, replica.parameters.subarray(0, this.#network.parameterCount))
    for (const [i, moments] of this.#environment.moments.entries()) moments.setOwn(replica.normalisers[i] ?? nothing(moments.size))
    this.#version = version
  }

  /** Looks, thinks, acts; returns what it saw before it acted. */
  step(): PlayFrame {
    const environment = this.#environment
    const { observations, rewards, terminated, truncated } = this.#out
    const picture = this.#look()
    this.#network.forward(this.#parameters, observations, environment.count, this.#remembered)
    const thoughts = this.#thoughts()
    this.#policy.act(this.#random, this.#actions)
    const frame: PlayFrame = {
      picture,
      action: this.#action(),
      ...thoughts,
      step: this.#running.lengths[0]!,
      episodeReturn: this.#running.returnOf(0, environment.count),
      episode: this.#episode,
      version: this.#version,
    }
    environment.step(this.#policy.executable(this.#actions), this.#out)
    this.#remembered?.forget(terminated, truncated)
    this.#running.add(environment.rawRewards ?? rewards, terminated, truncated, environment.team)
    return frame
  }

  dispose(): void {
    this.#environment.close()
    this.#network.dispose()
  }

  /** An environment that cannot be drawn on this machine plays on unseen. */
  #look(): Picture | null {
    try {
      return this.#environment.render?.(0) ?? null
    } catch (error) {
      if (error instanceof GrapevineError && error.code === 'no_picture') return null
      throw error
    }
  }

  #action(): PlayFrame['action'] {
    const { actionSpace } = this.#environment
    if (actionSpace.kind === 'discrete') return this.#actions[0]!
    const actions = isSquashed(this.#network) ? this.#policy.executable(this.#actions) : this.#actions
    return Array.from(actions.subarray(0, sizeOf(actionSpace)))
  }

  #gaussian(mean: Float32Array, logStd: Float32Array): PlayFrame['gaussian'] {
    const { actionSpace } = this.#environment
    if (isSquashed(this.#network) && actionSpace.kind === 'box') return squashed(actionSpace, mean, logStd)
    return { mean: Array.from(mean), deviation: Array.from(logStd, exp) }
  }

  #thoughts(): Pick<PlayFrame, 'choices' | 'probabilities' | 'gaussian' | 'value' | 'actionValues'> {
    const { actionMasks, actionSpace } = this.#environment
    const isAllowed = (choice: number) => actionMasks === undefined || actionMasks.observations[choice] === 1
    const network = this.#network
    const size = (name: string) => network.outputs.find((output) => output.name === name)?.size ?? 0
    const first = (name: string) => network.output(name).subarray(0, size(name))
    const value = size('value') === 0 ? null : first('value')[0]!
    if (size('advantage') > 0) {
      const advantages = first('advantage')
      const mean = advantages.reduce((sum, advantage) => sum + advantage, 0) / advantages.length
      const actionValues = Array.from(advantages, (advantage, choice) => (isAllowed(choice) ? (value ?? 0) + advantage - mean : null))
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
      value,
      actionValues: null,
    }
  }
}

/** Between the bounds of the action, and how far samples scatter there, where tanh is as steep as at the mean. */
function squashed({ low, high }: BoxSpace, mean: Float32Array, logStd: Float32Array): NonNullable<PlayFrame['gaussian']> {
  const actions = Array.from(mean, tanh)
  const half = actions.map((_, k) => (high[k]! - low[k]!) / 2)
  return {
    mean: actions.map((action, k) => low[k]! + half[k]! * (action + 1)),
    deviation: actions.map((action, k) => half[k]! * (1 - action * action) * exp(logStd[k]!)),
  }
}

function softmax(logits: readonly number[]): number[] {
  const most = Math.max(...logits)
  const weights = logits.map((logit) => exp(logit - most))
  const sum = weights.reduce((total, weight) => total + weight, 0)
  return weights.map((weight) => weight / sum)
}
