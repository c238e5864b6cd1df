/** Computes action distributions and values from the outputs of a policy's network. python/grapevine/_inside.py does the same in Python. */
import type { ForwardPass } from '../learn/networks/forward.ts'
import type { ActionStage, CriticUnits, PolicyFacts, ValueOffset } from '../ports/policy.ts'
import { usageError } from '../util/errors.ts'
import { exp, log, tanh } from '../util/maths.ts'
import { requireLength } from '../util/shapes.ts'
import type { ActionMask, Batched, LookOptions, MeanAndStd } from './forms/types.ts'
import { type Beyond, choicesIn } from './observing.ts'

/** The inputs and outputs of one forward pass. */
export interface Seen {
  readonly facts: PolicyFacts
  /** 1 for each discrete action that is allowed. */
  readonly mask: Uint8Array
  /** The raw observation from the environment, flattened. */
  readonly observation: ArrayLike<number>
  /** The network's input, after normalising and stacking. */
  readonly input: Float32Array
  /** The rows of each Sequence that `input` has no room for, normalised. */
  readonly beyond?: Beyond
  /** SAC's critics, if the policy file holds them. */
  readonly critics: ForwardPass | undefined
  output(name: string): Float32Array | null
}

/**
 * Extends the function `one`, which takes a single observation, to batches. `isBatch` distinguishes an array of observations from one
 * observation; by default any array of arrays is a batch.
 */
export function batched<Observation, Result>(
  one: (observation: Observation, options: LookOptions) => Result,
  isBatch = (given: readonly unknown[]): boolean => given.length === 0 || Object(given[0]) === given[0],
): Batched<Observation, Result> {
  const any = (given: Observation, options: LookOptions = {}) => {
    if (!Array.isArray(given) || !isBatch(given)) return one(given, options)
    const masks = options.actionMask as readonly ActionMask[] | undefined
    if (masks !== undefined) requireLength('actionMask of a batch', masks, given.length)
    return given.map((observation, i) => one(observation, { ...options, actionMask: masks?.[i] }))
  }
  return any as Batched<Observation, Result>
}

/** Throws `usage` if there are no discrete actions. */
export function requireChoices(choices: readonly number[]): void {
  if (choices.length === 0) throw usageError('Continuous actions have no probabilities; call meanAndStd.')
}

/** The probability of each discrete action, in the order of a flat action mask. */
export function probabilitiesIn({ facts, mask, output }: Seen): Float32Array {
  const choices = choicesIn(facts.action)
  requireChoices(choices)
  const values = output('advantage') ?? output('q')
  const scores = masked(values ?? output('logits')!, mask)
  const parts = choices.flatMap((n) => {
    const own = scores.splice(0, n)
    const most = largest(own)
    const greedy = own.indexOf(most)
    const weights = own.map((score, i) => (values === null ? exp(score - most) : Number(i === greedy)))
    const sum = weights.reduce((a, b) => a + b)
    return weights.map((weight) => weight / sum)
  })
  return Float32Array.from(parts)
}

/** Throws `usage` if there are no continuous actions. */
export function requireContinuous(size: number): void {
  if (size === 0) throw usageError('Discrete actions have no mean and standard deviation; call probabilities.')
}

export function gaussianIn({ facts: { action }, output }: Seen): MeanAndStd {
  requireContinuous(action.kind === 'discrete' ? 0 : action.size)
  const { stages } = action as { readonly stages: readonly ActionStage[] }
  let [mean, std] = [output('mean')!.slice(), output('logStd')!.map(exp)]
  for (const stage of stages) {
    if (stage.kind === 'squash')
      return { mean, std: std.map((value) => Math.min(Math.max(value, exp(stage.logStd[0])), exp(stage.logStd[1]))) }
    if (stage.kind !== 'rescale') continue
    const { from, low, high } = stage
    const slope = (i: number) => (high[i]! - low[i]!) / (from[1] - from[0])
    mean = mean.map((value, i) => low[i]! + slope(i) * (value - from[0]))
    std = std.map((value, i) => Math.abs(slope(i)) * value)
  }
  return { mean, std }
}

/**
 * The critic's value, in the units of the environment's rewards. Throws `usage` if the policy file lacks SAC's critics, or the factor by
 * which rewards were scaled in training.
 */
export function valueIn(seen: Seen): number {
  if (seen.facts.environment?.spaces?.criticOnly)
    throw usageError('This policy has no value, because it is the actor alone: its critic needs the keys in criticOnly.')
  const q = learnedQ(seen)
  return returnIn(seen, q === null ? (seen.output('value')?.[0] ?? softValue(seen)) : largest(q))
}

/** The Q values, in the units of the environment's rewards. Throws `usage` unless the policy is a DQN. */
export function qValuesIn(seen: Seen): Float32Array {
  const q = learnedQ(seen)
  if (q !== null) return Float32Array.from(q, (value) => returnIn(seen, value))
  const message = `A policy of ${seen.facts.algorithm} has no Q value for each action, as DQN (apex) has; call value for its expected return.`
  throw usageError(message)
}

/** The Q values in the network's units, with minus infinity for forbidden actions. Null if the policy is not a DQN. */
function learnedQ({ mask, output }: Seen): number[] | null {
  const [value, advantages] = [output('value')?.[0], output('advantage')]
  const mean = advantages === null ? 0 : advantages.reduce((a, b) => a + b) / advantages.length
  const q = advantages?.map((advantage) => value! + advantage - mean) ?? output('q')
  return q === null ? null : masked(q, mask)
}

/** SAC's value: the smaller of the two critics' Q values for the deterministic action. */
function softValue({ facts, input, beyond, critics, output }: Seen): number {
  if (critics === undefined) {
    const message =
      'This policy was saved without its critics, so it has no value. Take it from a checkpoint of the peer that trained it, or train the run a little further.'
    throw usageError(message)
  }
  const action = output('mean')!.map((mean, i) => {
    const { centre = 0, radius = 1 } = facts.network.usefulRange?.[i] ?? {}
    return (tanh(mean) - centre) / radius
  })
  critics.run(Float32Array.from([...input, ...action]), beyond)
  return Math.min(critics.output('q1')![0]!, critics.output('q2')![0]!)
}

function returnIn({ facts, observation }: Seen, learned: number): number {
  const { clock, flags } = facts.valueOffset ?? {}
  const flagged = flags?.find(({ index }) => observation[index] === 1)?.steps
  return inRewardUnits(facts, learned, flagged ?? (clock && (observation[clock.index]! - clock.start) / clock.tick))
}

/** The one place where the output of a critic becomes a return in the environment's units. `steps` of the episode have passed, if known. */
export function inRewardUnits({ rewardScale, valueOffset }: CriticUnits, learned: number, steps?: number | null): number {
  if (rewardScale === null) throw usageError("This policy's file lacks the scale of its values; export it again.")
  // A forbidden action must keep its infinite Q value. The reward scale is 0 until returns have varied in training, and multiplying by it
  // would turn that value into NaN.
  if (!Number.isFinite(learned)) return learned
  return learned * (rewardScale ?? 1) + (valueOffset ? offsetAt(valueOffset, steps) : 0)
}

function offsetAt({ mean, centre, gamma, length }: ValueOffset, steps?: number | null): number {
  if (centre === 0) return mean
  // If the observation does not show the step, the critic cannot tell how many steps are left, so half an episode is assumed.
  const left = length === null ? null : length - (steps ?? (length - 1) / 2)
  if (gamma === 1) return mean + centre * (left ?? 0)
  // The exact `pow` would add over a kilobyte to the browser bundle.
  const discount = left === null ? 0 : left === 0 ? 1 : exp(left * log(gamma))
  return mean + (centre * (1 - discount)) / (1 - gamma)
}

function masked(scores: Float32Array, mask: Uint8Array): number[] {
  return Array.from(scores, (score, i) => (mask[i] ? score : Number.NEGATIVE_INFINITY))
}

function largest(values: readonly number[]): number {
  return values.reduce((a, b) => Math.max(a, b))
}
