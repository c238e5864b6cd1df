/** Action probabilities and values from the outputs of a policy's network; python/grapevine/_inside.py does the same. */
import type { PolicyFacts } from '../ports/policy.ts'
import { GrapevineError } from '../util/errors.ts'
import { exp } from '../util/maths.ts'
import { requireLength } from '../util/shapes.ts'
import { choicesIn } from './observing.ts'

/** One forward pass. */
export interface Seen {
  readonly facts: PolicyFacts
  /** 1 for each discrete action that is allowed. */
  readonly mask: Uint8Array
  output(name: string): Float32Array | null
}

/** A function of one observation, or of an array of them with an array of masks. */
export interface Batched<Options extends { readonly actionMask?: unknown }, Result> {
  (observation: ArrayLike<number>, options?: Options): Result
  (
    observations: readonly ArrayLike<number>[],
    options?: Omit<Options, 'actionMask'> & { readonly actionMask?: readonly Options['actionMask'][] },
  ): Result[]
}

export function batched<Options extends { readonly actionMask?: unknown }, Result>(
  one: (observation: ArrayLike<number>, options: Options) => Result,
): Batched<Options, Result> {
  const any = (given: ArrayLike<number>, options = {} as Options) => {
    if (!Array.isArray(given) || (given.length > 0 && Object(given[0]) !== given[0])) return one(given, options)
    const masks = options.actionMask as readonly unknown[] | undefined
    if (masks !== undefined) requireLength('actionMask of a batch', masks, given.length)
    return given.map((observation, i) => one(observation, { ...options, actionMask: masks?.[i] }))
  }
  return any as Batched<Options, Result>
}

/** Throws `usage` where there are no discrete actions. */
export function requireChoices(choices: readonly number[]): void {
  if (choices.length === 0) throw new GrapevineError('usage', 'local', 'Continuous actions have no probabilities; draw samples with act.')
}

/** In the order of a flat mask. */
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

/** In the units of the environment's rewards. Throws `usage` where the file does not hold it. */
export function valueIn({ facts, mask, output }: Seen): number {
  const [value, advantages] = [output('value')?.[0], output('advantage')]
  const mean = advantages === null ? 0 : advantages.reduce((a, b) => a + b) / advantages.length
  const q = advantages?.map((advantage) => value! + advantage - mean) ?? output('q')
  const best = q === null ? value : largest(masked(q, mask))
  if (best === undefined)
    throw new GrapevineError(
      'usage',
      'local',
      `A policy of ${facts.algorithm} has no value function, since its critics stay in training; grapevine eval measures its return.`,
    )
  if (facts.rewardScale === undefined && facts.wrappers.some(({ id }) => id === 'normaliseRewards'))
    throw new GrapevineError(
      'usage',
      'local',
      "This policy's file is of an earlier version, without the scale of its values; export it again.",
    )
  return best * (facts.rewardScale ?? 1)
}

function masked(scores: Float32Array, mask: Uint8Array): number[] {
  return Array.from(scores, (score, i) => (mask[i] ? score : Number.NEGATIVE_INFINITY))
}

function largest(values: readonly number[]): number {
  return values.reduce((a, b) => Math.max(a, b))
}
