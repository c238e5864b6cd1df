/**
 * A trained policy that acts on one observation at a time, outside of training. It normalises and stacks observations, and clips and
 * rescales actions, as the wrappers did in training.
 */

import { HOLE } from '../envs/contract/limits.ts'
import { subtractOffsets } from '../envs/contract/options/offsets.ts'
import { OUTCOME_SIZE, writeAction } from '../envs/wrappers/trials/feedback.ts'
import { greedyCategorical, sampleCategorical, sampleGaussian } from '../learn/maths/distributions.ts'
import { forbid } from '../learn/maths/masks.ts'
import { ForwardPass } from '../learn/networks/forward.ts'
import type { Offsets } from '../ports/files.ts'
import type { ActionStage, PolicyFacts, PolicyFile } from '../ports/policy.ts'
import { withVisibleControls } from '../util/control-characters.ts'
import { GrapevineError } from '../util/errors.ts'
import { tanh } from '../util/maths.ts'
import { type SeededRandom, seededRandom } from '../util/random.ts'
import { product, requireLength } from '../util/shapes.ts'
import type { ActionMask, ActOptions, Policy } from './forms/types.ts'
import { batched, gaussianIn, probabilitiesIn, qValuesIn, type Seen, valueIn } from './inside.ts'
import { type Beyond, choicesIn, observedWidth, type Stage, stagesOf } from './observing.ts'

export interface FlatOptions extends ActOptions {
  /** The rows of each Sequence that the flat observation has no room for. They are normalised in place. */
  readonly beyond?: Beyond
}

/** A policy that takes flat observations, and masks that are flat or have one list for each discrete component. */
export type FlatPolicy = Policy<ArrayLike<number>>

/** A policy that also exposes its last action in the form that learners need. */
export interface TrainedPolicy extends FlatPolicy {
  /** The last action as learners store it: discrete components first, then continuous ones before clipping and rescaling. */
  readonly sampled: Float32Array
}

/** The network outputs that acting needs. Only custom models have `q`. */
const ACTING_OUTPUTS = ['logits', 'mean', 'logStd', 'advantage', 'q']

/** A forward pass on one observation. `output` returns a result of the last `run`, or null if there is no output of that name. */
export interface Pass extends Pick<ForwardPass, 'run' | 'output'> {
  /** The recurrent state, as in ForwardPass. Absent if the network is not recurrent. */
  readonly memory?: Float32Array | Float64Array
}

interface Acting {
  /** Runs the network. Defaults to the plain TypeScript implementation. */
  readonly pass?: Pass | undefined
  /** The random stream for sampling actions. */
  readonly random?: SeededRandom
  /** An earlier policy of the same run that has played the episode so far. Its stacked frames and recurrent state are copied. */
  readonly after?: TrainedPolicy | null
  /** Set if observations come from the user's own environment. Grapevine's instances have already subtracted `facts.offsets`. */
  readonly subtractsOffsets?: boolean
}

/** Creates a policy from a decoded policy file. */
export function policyOf(file: PolicyFile, { pass, random, after, subtractsOffsets }: Acting = {}): TrainedPolicy {
  const made = new NetworkPolicy(
    file,
    pass ?? new ForwardPass(file.facts, file.parameters, ACTING_OUTPUTS),
    random ?? seededRandom(0, 'policy'),
    subtractsOffsets ? file.facts.offsets : undefined,
  )
  if (after instanceof NetworkPolicy) made.continueFrom(after)
  return made
}

const warned = new WeakMap<FlatPolicy, Set<string>>()

/** Prints each warning once per policy. */
export function warnOnce(policy: FlatPolicy, message: string): void {
  const given = warned.get(policy) ?? new Set()
  if (given.has(message)) return
  warned.set(policy, given.add(message))
  // biome-ignore lint/suspicious/noConsole: a policy that acts alone has no events, and browsers have no other place for a warning
  console.warn(`Grapevine: ${withVisibleControls(message)}`)
}

export function warnOfMask(policy: FlatPolicy): void {
  warnOnce(
    policy,
    'This policy was trained with action masks and got none, so it may take forbidden actions; call act(observation, { actionMask }).',
  )
}

/** Throws `shape` unless `observation` has `width` elements. */
export function requireFlat(facts: PolicyFacts, observation: ArrayLike<number>, width: number): void {
  if (observation?.length === width && typeof observation === 'object') return
  if (typeof observation?.[0] === 'number') requireLength('observation', observation, width)
  throw new GrapevineError('shape', 'local', `This policy takes an observation as an array of ${width} numbers: ${whyFlat(facts)}.`)
}

/** Explains why a policy takes and returns only flat arrays instead of the environment's structured values, and what to do about it. */
export function whyFlat({ forms, declaredSpaces, spaces = [] }: PolicyFacts): string {
  if (forms === 'flat') return "it was loaded with { forms: 'flat' }"
  return (declaredSpaces ?? spaces).length > 1
    ? 'its agents have different spaces, so call forAgent'
    : "its file does not describe the environment's spaces, so export it again"
}

class NetworkPolicy implements TrainedPolicy {
  readonly facts: PolicyFacts
  readonly #forward: Pass
  readonly #stages: readonly Stage[]
  /** The current observation (`#width` values), followed for a meta-learning policy by the last action, reward and episode flag. */
  readonly #observed: Float32Array
  readonly #width: number
  readonly #sampled: Float32Array
  /** The number of options in each discrete component of an action. */
  readonly #choices: readonly number[]
  readonly #mask: Uint8Array
  readonly #chosen = new Int32Array(1)
  #random: SeededRandom
  /** The discrete components of the last action. */
  #taken: readonly number[] = []
  /** The number of episodes in which the policy has acted since the last reset. */
  #episodes = 0
  readonly #file: PolicyFile
  readonly #offsets: Offsets | undefined
  /** A scratch copy of this policy that computes all outputs, including the value, without advancing this policy's state. */
  #probe: NetworkPolicy | undefined
  #critics: ForwardPass | undefined

  readonly probabilities = batched((observation: ArrayLike<number>, options) => {
    if (options.actionMask === undefined && this.facts.masked) warnOfMask(this)
    return probabilitiesIn(this.#peek(observation, options))
  })

  readonly value = batched((observation: ArrayLike<number>, options) => valueIn(this.#peek(observation, options)))

  readonly qValues = batched((observation: ArrayLike<number>, options) => qValuesIn(this.#peek(observation, options)))

  readonly meanAndStd = batched((observation: ArrayLike<number>, options) => gaussianIn(this.#peek(observation, options)))

  constructor(file: PolicyFile, forward: Pass, random: SeededRandom, offsets: Offsets | undefined) {
    const { facts } = file
    this.#offsets = offsets
    this.#file = file
    this.facts = facts
    this.#random = random
    this.#forward = forward
    this.#width = product(facts.observationShape)
    this.#observed = new Float32Array(observedWidth(facts))
    // A policy with an empty run id acts for a learner whose statistics are still being gathered, so it gives no warning of constant
    // inputs.
    this.#stages = stagesOf(facts.observe, this.#observed.length, facts.run ? (message) => warnOnce(this, message) : undefined)
    const { action } = facts
    this.#sampled = new Float32Array(action.kind === 'discrete' ? 0 : action.size)
    this.#choices = choicesIn(action)
    this.#mask = new Uint8Array(this.#choices.reduce((sum, n) => sum + n, 0))
  }

  act(observation: ArrayLike<number>, options: FlatOptions = {}): number | Float32Array {
    const { deterministic = false, seed } = options
    const { action, trialEpisodes = 0 } = this.facts
    if (seed !== undefined && !Number.isSafeInteger(seed))
      throw new GrapevineError('seed', 'local', `A seed is a whole number, not ${seed}.`)
    this.#runNetwork(observation, options)
    const masked = options.actionMask !== undefined
    if (!masked && this.facts.masked) warnOfMask(this)
    if (seed !== undefined) this.#random = seededRandom(seed, 'policy')
    this.#taken = this.#discreteAction(deterministic, masked)
    const row = this.#sampled.length === 0 ? this.#taken : [...this.#taken, ...this.#continuousAction(deterministic)]
    if (trialEpisodes > 0) writeAction(this.#choices, row, this.#observed.fill(0), this.#width)
    for (const stage of this.#stages) stage.acted?.(row)
    return action.kind === 'discrete' ? row[0]! : Float32Array.from(row)
  }

  /** Takes over the stacked frames and the recurrent state. */
  continueFrom(other: NetworkPolicy): void {
    this.#forward.memory?.set(other.#forward.memory ?? [])
    for (const [i, { state }] of this.#stages.entries()) state?.set(other.#stages[i]!.state!)
  }

  #peek(observation: ArrayLike<number>, options: FlatOptions): Seen {
    const { facts, parameters, critics } = this.#file
    this.#critics ??= critics && new ForwardPass(critics, critics.parameters)
    this.#probe ??= new NetworkPolicy({ facts, parameters }, new ForwardPass(facts, parameters), this.#random, this.#offsets)
    const probe = this.#probe
    probe.continueFrom(this)
    probe.#observed.set(this.#observed)
    probe.#episodes = this.#episodes
    probe.#mask.fill(1)
    const seen = probe.#runNetwork(observation, options)
    return { facts, ...seen, critics: this.#critics, mask: probe.#mask, output: (name) => probe.#forward.output(name) }
  }

  /** Runs the network on the next observation, and returns what the network read. */
  #runNetwork(observation: ArrayLike<number>, options: FlatOptions): Pick<Seen, 'observation' | 'input' | 'beyond'> {
    const { actionMask, episodeStart = false, reward, beyond = [] } = options
    requireFlat(this.facts, observation, this.#width)
    this.#observed.set(observation)
    for (let i = 0; i < this.#width; i++) {
      // JSON turns NaN into null, which a typed array would store as 0.
      const value = observation[i] === null ? null : this.#observed[i]
      if (Number.isFinite(value) && value !== HOLE) continue
      if (this.facts.observe.some((stage) => stage.kind === 'image' && i >= stage.from && i < stage.from + stage.size)) continue
      const shown = value === HOLE ? 'NaN or infinite' : value
      throw new GrapevineError('observation', 'local', `Element ${i} of the observation is ${shown}, not a finite number.`)
    }
    const seen = this.#offsets && subtractOffsets(Float64Array.from(observation), this.#offsets, this.facts.sequences ?? [], beyond)
    if (seen) this.#observed.set(seen)
    if (actionMask !== undefined) this.#readMask(actionMask ?? this.#mask.fill(1))
    const { trialEpisodes = 0 } = this.facts
    if (episodeStart && this.#episodes >= trialEpisodes) this.reset()
    if (trialEpisodes > 0 && this.#episodes > 0) {
      if (!Number.isFinite(reward)) throw new GrapevineError('reward', 'local', `In a trial act needs the last reward, not ${reward}.`)
      this.#observed.set([reward!, Number(episodeStart)], this.#observed.length - OUTCOME_SIZE)
    }
    if (episodeStart || this.#episodes === 0) this.#episodes++
    let x = this.#observed
    for (const stage of this.#stages) x = stage.apply(x, beyond)
    this.#forward.run(x, beyond)
    return { observation: seen ?? observation, input: x, beyond }
  }

  get sampled(): Float32Array {
    return Float32Array.of(...this.#taken, ...this.#sampled)
  }

  reset(): void {
    for (const stage of this.#stages) stage.state?.fill(0)
    this.#forward.memory?.fill(0)
    this.#observed.fill(0, this.#width)
    this.#episodes = 0
  }

  /** Throws `shape` if the mask has the wrong length. */
  #readMask(mask: NonNullable<ActionMask>): void {
    const lists = mask as readonly (ArrayLike<unknown> | null)[]
    const flat = typeof lists[0] === 'object' ? lists.flatMap((own, k) => Array.from(own ?? Array(this.#choices[k]).fill(1))) : lists
    requireLength('actionMask', flat, this.#mask.length)
    this.#mask.set(Array.from<unknown, number>(flat, (flag) => (flag ? 1 : 0)))
    let first = 0
    for (const n of this.#choices) {
      if (!this.#mask.subarray(first, first + n).includes(1)) this.#mask[first] = 1
      first += n
    }
  }

  /** Picks a value for each discrete component. Value-based policies have one component, and pick greedily. */
  #discreteAction(deterministic: boolean, masked: boolean): number[] {
    if (this.#choices.length === 0) return []
    const values = this.#forward.output('advantage') ?? this.#forward.output('q')
    const scores = values ?? this.#output('logits')
    if (masked) forbid(scores, this.#mask)
    let end = 0
    return this.#choices.map((n) => {
      end += n
      const own = scores.subarray(end - n, end)
      if (deterministic || values !== null) greedyCategorical(own, n, this.#chosen)
      else sampleCategorical(own, n, this.#random, this.#chosen)
      return this.#chosen[0]!
    })
  }

  #continuousAction(deterministic: boolean): Float32Array {
    const { stages } = this.facts.action as { readonly stages: readonly ActionStage[] }
    const mean = this.#output('mean')
    if (deterministic) this.#sampled.set(mean)
    else {
      const logStd = this.#output('logStd')
      for (const stage of stages) if (stage.kind === 'squash') clampInPlace(logStd, stage.logStd)
      sampleGaussian(mean, logStd, this.#random, this.#sampled)
    }
    const action = this.#sampled.slice()
    for (const stage of stages) {
      for (let i = 0; i < action.length; i++) action[i] = applyActionStage(stage, action[i]!, i)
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

function clampInPlace(values: Float32Array, [least, most]: readonly [number, number]): void {
  for (let i = 0; i < values.length; i++) values[i] = Math.min(Math.max(values[i]!, least), most)
}

function applyActionStage(stage: ActionStage, value: number, i: number): number {
  if (stage.kind === 'squash') return tanh(value)
  if (stage.kind === 'clip')
    return Math.min(Math.max(value, stage.low[i] ?? Number.NEGATIVE_INFINITY), stage.high[i] ?? Number.POSITIVE_INFINITY)
  const [from, to] = stage.from
  return stage.low[i]! + ((stage.high[i]! - stage.low[i]!) * (value - from)) / (to - from)
}
