/**
 * A trained policy that acts alone, one observation at a time: what normalised, stacked, clipped and rescaled in training does so here, too.
 */

import { likeliestCategorical, sampleCategorical, sampleGaussian } from '../learn/maths/distributions.ts'
import { forbid } from '../learn/maths/masks.ts'
import { bestAction } from '../learn/maths/q-losses.ts'
import { requireLength } from '../learn/maths/shapes.ts'
import { ForwardPass } from '../learn/networks/forward.ts'
import type { ActionStage, PolicyFacts, PolicyFile } from '../ports/policy.ts'
import { GrapevineError } from '../util/errors.ts'
import { tanh } from '../util/maths.ts'
import { type SeededRandom, seededRandom } from '../util/random.ts'
import { type Stage, stagesOf } from './observing.ts'

/** How an action is chosen. */
export interface ActOptions {
  /** The most probable action instead of a sample (default false). Value-based policies always take their best one. */
  readonly deterministic?: boolean
  /** The same seed and observation give the same action; without one, samples go on from those before. */
  readonly seed?: number
  /**
   * Where not every choice is allowed: a flag for each, as the environment gives them (`info.actionMask`); one that is not allowed is never taken. Of an action
   * of several choices the flags of the first come first, or each has a list of its own (null: all allowed). Where a choice allows nothing, its
   * first value is taken.
   */
  readonly actionMask?: ArrayLike<number | boolean> | readonly (ArrayLike<number | boolean> | null)[] | undefined
}

/** A trained policy that plays one episode at a time. */
export interface Policy {
  /** What it was trained for, and how. */
  readonly facts: PolicyFacts
  /** `observation`: floats in the environment's shape. */
  act(observation: ArrayLike<number>, options?: ActOptions): number | Float32Array
  /** An episode begins: what was seen in the one before is forgotten. */
  reset(): void
}

/** As learners see it. */
export interface TrainedPolicy extends Policy {
  /** The last action as learners keep it: choices first, then numbers before they are brought to their bounds. */
  readonly sampled: Float32Array
}

/** What is acted by; `q` is that of a model of one's own. */
const ACTING_OUTPUTS = ['logits', 'mean', 'logStd', 'advantage', 'q']

/** A forward pass of one observation: `output` is that of the last `run`, null where there is none of that name. */
export interface Pass extends Pick<ForwardPass, 'run' | 'output'> {
  /** As of ForwardPass; absent: it has none. */
  readonly memory?: Float32Array | Float64Array
}

interface Acting {
  /** What runs the network; absent: plain TypeScript. */
  readonly pass?: Pass | undefined
  /** What actions are drawn from. */
  readonly random?: SeededRandom
  /** The policy of the same run that has played the episode so far, whose frames and memory this one has. */
  readonly after?: TrainedPolicy | null
}

/** The policy of a file that was read. */
export function policyOf({ facts, parameters }: PolicyFile, { pass, random, after }: Acting = {}): TrainedPolicy {
  const before = after instanceof NetworkPolicy ? after : null
  return new NetworkPolicy(facts, pass ?? new ForwardPass(facts, parameters, ACTING_OUTPUTS), random ?? seededRandom(0, 'policy'), before)
}

class NetworkPolicy implements TrainedPolicy {
  readonly facts: PolicyFacts
  readonly #forward: Pass
  readonly #stages: readonly Stage[]
  readonly #observed: Float32Array
  readonly #sampled: Float32Array
  /** How many there are to choose from in each choice of an action. */
  readonly #choices: readonly number[]
  readonly #mask: Uint8Array
  readonly #chosen = new Int32Array(1)
  #random: SeededRandom
  /** Of the last action. */
  #taken: readonly number[] = []

  constructor(facts: PolicyFacts, forward: Pass, random: SeededRandom, before: NetworkPolicy | null) {
    this.facts = facts
    this.#random = random
    this.#forward = forward
    if (before !== null) forward.memory?.set(before.#forward.memory ?? [])
    this.#observed = new Float32Array(facts.observationShape.reduce((product, size) => product * size, 1))
    const stages = stagesOf(facts.observe, this.#observed.length)
    this.#stages = stages.map((stage, i) => (facts.observe[i]!.kind === 'stack' ? (before === null ? stage : before.#stages[i]!) : stage))
    const { action } = facts
    this.#sampled = new Float32Array(action.kind === 'discrete' ? 0 : action.size)
    this.#choices = action.kind === 'discrete' ? [action.n] : action.kind === 'composite' ? action.choices : []
    this.#mask = new Uint8Array(this.#choices.reduce((sum, n) => sum + n, 0))
  }

  act(observation: ArrayLike<number>, { deterministic = false, seed, actionMask }: ActOptions = {}): number | Float32Array {
    if (typeof observation !== 'object' || observation === null) {
      throw new GrapevineError('shape', 'local', `act takes an observation of ${this.#observed.length} numbers, not ${observation}.`)
    }
    requireLength('observation', observation, this.#observed.length)
    if (seed !== undefined && !Number.isSafeInteger(seed))
      throw new GrapevineError('seed', 'local', `A seed is a whole number, not ${seed}.`)
    this.#observed.set(observation)
    for (let i = 0; i < this.#observed.length; i++) {
      const value = this.#observed[i]!
      if (value - value !== 0)
        throw new GrapevineError('observation', 'local', `Element ${i} of the observation is ${value}, not a finite number.`)
    }
    const masked = actionMask !== undefined
    if (masked) this.#readMask(actionMask)
    let x = this.#observed
    for (const stage of this.#stages) x = stage.apply(x)
    this.#forward.run(x)
    if (seed !== undefined) this.#random = seededRandom(seed, 'policy')
    const { action } = this.facts
    if (action.kind === 'discrete') {
      const choice = this.#choose(action.n, deterministic, masked)
      this.#taken = [choice]
      return choice
    }
    if (action.kind === 'box') return this.#move(action.stages, deterministic)
    this.#taken = this.#chooseEach(deterministic, masked)
    return Float32Array.of(...this.#taken, ...(action.size === 0 ? [] : this.#move(action.stages, deterministic)))
  }

  get sampled(): Float32Array {
    return Float32Array.of(...this.#taken, ...this.#sampled)
  }

  reset(): void {
    for (const stage of this.#stages) stage.reset()
    this.#forward.memory?.fill(0)
  }

  /** Throws `shape` where flags are too many or too few. */
  #readMask(mask: NonNullable<ActOptions['actionMask']>): void {
    const lists = mask as readonly (ArrayLike<unknown> | null)[]
    const flat = typeof mask[0] === 'object' ? lists.flatMap((own, k) => Array.from(own ?? Array(this.#choices[k]).fill(1))) : mask
    requireLength('actionMask', flat, this.#mask.length)
    this.#mask.set(Array.from(flat, (flag) => (flag ? 1 : 0)))
    let first = 0
    for (const n of this.#choices) {
      if (!this.#mask.subarray(first, first + n).includes(1)) this.#mask[first] = 1
      first += n
    }
  }

  #choose(n: number, deterministic: boolean, masked: boolean): number {
    const values = this.#forward.output('advantage') ?? this.#forward.output('q')
    if (values === null) return this.#pick(this.#logits(masked), n, deterministic)
    if (masked) forbid(values, this.#mask)
    return bestAction(values, 0, n)
  }

  #chooseEach(deterministic: boolean, masked: boolean): number[] {
    const logits = this.#logits(masked)
    let first = 0
    return this.#choices.map((n) => {
      const choice = this.#pick(logits.subarray(first, first + n), n, deterministic)
      first += n
      return choice
    })
  }

  /** Those of the last pass, which the next one overwrites. */
  #logits(masked: boolean): Float32Array {
    const logits = this.#output('logits')
    if (masked) forbid(logits, this.#mask)
    return logits
  }

  #pick(logits: Float32Array, n: number, deterministic: boolean): number {
    if (deterministic) likeliestCategorical(logits, n, this.#chosen)
    else sampleCategorical(logits, n, this.#random, this.#chosen)
    return this.#chosen[0]!
  }

  #move(stages: readonly ActionStage[], deterministic: boolean): Float32Array {
    const mean = this.#output('mean')
    if (deterministic) this.#sampled.set(mean)
    else {
      const logStd = this.#output('logStd')
      for (const stage of stages) if (stage.kind === 'squash') within(logStd, stage.logStd)
      sampleGaussian(mean, logStd, this.#random, this.#sampled)
    }
    const action = this.#sampled.slice()
    for (const stage of stages) {
      for (let i = 0; i < action.length; i++) action[i] = moved(stage, action[i]!, i)
      if (stage.kind === 'squash') this.#sampled.set(action)
    }
    return action
  }

  #output(name: string): Float32Array {
    const output = this.#forward.output(name)
    if (output !== null) return output
    throw new GrapevineError('bad_policy', 'local', `The network of this policy has no output "${name}".`, { name })
  }
}

function within(values: Float32Array, [least, most]: readonly [number, number]): void {
  for (let i = 0; i < values.length; i++) values[i] = Math.min(Math.max(values[i]!, least), most)
}

function moved(stage: ActionStage, value: number, i: number): number {
  if (stage.kind === 'squash') return tanh(value)
  if (stage.kind === 'clip')
    return Math.min(Math.max(value, stage.low[i] ?? Number.NEGATIVE_INFINITY), stage.high[i] ?? Number.POSITIVE_INFINITY)
  const [from, to] = stage.from
  return stage.low[i]! + ((stage.high[i]! - stage.low[i]!) * (value - from)) / (to - from)
}
