/**
 * A trained policy that acts on one observation at a time, outside of training. It normalises and stacks observations, and clips and
 * rescales actions, as the wrappers did in training.
 */

import { product } from '../engines/layout/slices.ts'
import { OUTCOME_SIZE, writeAction } from '../envs/trials/feedback.ts'
import { greedyCategorical, sampleCategorical, sampleGaussian } from '../learn/maths/distributions.ts'
import { forbid } from '../learn/maths/masks.ts'
import { ForwardPass } from '../learn/networks/forward.ts'
import type { ActionStage, PolicyFacts, PolicyFile } from '../ports/policy.ts'
import { GrapevineError } from '../util/errors.ts'
import { tanh } from '../util/maths.ts'
import { type SeededRandom, seededRandom } from '../util/random.ts'
import { requireLength } from '../util/shapes.ts'
import { type Batched, batched, gaussianIn, type MeanAndStd, probabilitiesIn, qValuesIn, type Seen, valueIn } from './inside.ts'
import { choicesIn, observedWidth, type Stage, stagesOf } from './observing.ts'
import { flattened, type Observation } from './sequences.ts'

/** How an action is chosen. */
export interface ActOptions {
  /** Takes the most probable action instead of a sample (default false). Value-based policies always act greedily. */
  readonly deterministic?: boolean
  /** The same seed and observation give the same action. Without a seed, sampling continues the current random stream. */
  readonly seed?: number
  /**
   * One flag per discrete action, as the environment gives them in `info.actionMask`. A forbidden action is never taken. If the action has
   * several discrete components, either concatenate their flags or give one list per component (null allows all). A component that allows
   * nothing takes its first value.
   */
  readonly actionMask?: ArrayLike<number | boolean> | readonly (ArrayLike<number | boolean> | null)[] | undefined
  /**
   * Marks the first observation of an episode. This acts like `reset`, except that a meta-learning policy keeps its recurrent state
   * throughout a trial, which is a series of `trialEpisodes` episodes of one task.
   */
  readonly episodeStart?: boolean
  /**
   * The reward for the last action, even if that action ended an episode. A meta-learning policy (trained with `trialEpisodes`) takes the
   * reward as an input, and needs it in every call after its first action; other policies ignore it.
   */
  readonly reward?: number | undefined
}

/** The options of `probabilities`, `meanAndStd`, `value` and `qValues`. */
export type LookOptions = Pick<ActOptions, 'actionMask' | 'episodeStart' | 'reward'>

/** A trained policy that plays one episode at a time. */
export interface Policy {
  /** The environment, spaces and settings that the policy was trained with. */
  readonly facts: PolicyFacts
  /** Chooses an action. `observation` is the environment's observation, flattened; a Sequence may also be a list of rows. */
  act(observation: Observation, options?: ActOptions): number | Float32Array
  /**
   * The probability that the next `act` takes each discrete action, in the order of a flat action mask. Stacked frames and recurrent state
   * do not advance.
   */
  readonly probabilities: Batched<LookOptions, Float32Array>
  /**
   * The Gaussian that continuous actions are drawn from: in the environment's units and before clipping, or for SAC before tanh. No state
   * advances.
   */
  readonly meanAndStd: Batched<LookOptions, MeanAndStd>
  /**
   * The discounted return that the critic expects, in the units of the rewards. For DQN it is the best allowed Q value, and for SAC the
   * smaller Q value of the deterministic action. No state advances.
   */
  readonly value: Batched<LookOptions, number>
  /** DQN only: each action's Q value in the units of the rewards, or minus infinity if the action is forbidden. No state advances. */
  readonly qValues: Batched<LookOptions, Float32Array>
  /** Clears stacked frames and recurrent state. Call this at the start of an episode or, with `trialEpisodes`, of a trial. */
  reset(): void
}

/** A policy that also exposes its last action in the form that learners need. */
export interface TrainedPolicy extends Policy {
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
}

/** Creates a policy from a decoded policy file. */
export function policyOf(file: PolicyFile, { pass, random, after }: Acting = {}): TrainedPolicy {
  const made = new NetworkPolicy(
    file,
    pass ?? new ForwardPass(file.facts, file.parameters, ACTING_OUTPUTS),
    random ?? seededRandom(0, 'policy'),
  )
  if (after instanceof NetworkPolicy) made.continueFrom(after)
  return made
}

const warned = new WeakSet<Policy>()

/** Warns, once per policy, that the policy was called without an action mask. */
export function warnOfMask(policy: Policy): void {
  if (warned.has(policy)) return
  warned.add(policy)
  // biome-ignore lint/suspicious/noConsole: a policy that acts alone has no events, and browsers have no other place for a warning
  console.warn(
    'Grapevine: This policy was trained with action masks and got none, so it may take forbidden actions; call act(observation, { actionMask }).',
  )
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
  /** A scratch copy of this policy that computes all outputs, including the value, without advancing this policy's state. */
  #probe: NetworkPolicy | undefined
  #critics: ForwardPass | undefined

  readonly probabilities = batched((observation, options: LookOptions) => {
    if (options.actionMask === undefined && this.facts.masked) warnOfMask(this)
    return probabilitiesIn(this.#look(observation, options))
  })

  readonly value = batched((observation, options: LookOptions) => valueIn(this.#look(observation, options)))

  readonly qValues = batched((observation, options: LookOptions) => qValuesIn(this.#look(observation, options)))

  readonly meanAndStd = batched((observation, options: LookOptions) => gaussianIn(this.#look(observation, options)))

  constructor(file: PolicyFile, forward: Pass, random: SeededRandom) {
    const { facts } = file
    this.#file = file
    this.facts = facts
    this.#random = random
    this.#forward = forward
    this.#width = product(facts.observationShape)
    this.#observed = new Float32Array(observedWidth(facts))
    this.#stages = stagesOf(facts.observe, this.#observed.length)
    const { action } = facts
    this.#sampled = new Float32Array(action.kind === 'discrete' ? 0 : action.size)
    this.#choices = choicesIn(action)
    this.#mask = new Uint8Array(this.#choices.reduce((sum, n) => sum + n, 0))
  }

  act(observation: Observation, options: ActOptions = {}): number | Float32Array {
    const { deterministic = false, seed } = options
    const { action, trialEpisodes = 0 } = this.facts
    if (seed !== undefined && !Number.isSafeInteger(seed))
      throw new GrapevineError('seed', 'local', `A seed is a whole number, not ${seed}.`)
    this.#see(observation, options)
    const masked = options.actionMask !== undefined
    if (!masked && this.facts.masked) warnOfMask(this)
    if (seed !== undefined) this.#random = seededRandom(seed, 'policy')
    this.#taken = this.#choose(deterministic, masked)
    const row = this.#sampled.length === 0 ? this.#taken : [...this.#taken, ...this.#move(deterministic)]
    if (trialEpisodes > 0) writeAction(this.#choices, row, this.#observed.fill(0), this.#width)
    return action.kind === 'discrete' ? row[0]! : Float32Array.from(row)
  }

  /** Takes over the stacked frames and the recurrent state. */
  continueFrom(other: NetworkPolicy): void {
    this.#forward.memory?.set(other.#forward.memory ?? [])
    for (const [i, { state }] of this.#stages.entries()) state?.set(other.#stages[i]!.state!)
  }

  #look(observation: Observation, options: LookOptions): Seen {
    const { facts, parameters, critics } = this.#file
    this.#critics ??= critics && new ForwardPass(critics, critics.parameters)
    this.#probe ??= new NetworkPolicy({ facts, parameters }, new ForwardPass(facts, parameters), this.#random)
    const probe = this.#probe
    probe.continueFrom(this)
    probe.#observed.set(this.#observed)
    probe.#episodes = this.#episodes
    probe.#mask.fill(1)
    const seen = probe.#see(observation, options)
    return { facts, ...seen, critics: this.#critics, mask: probe.#mask, output: (name) => probe.#forward.output(name) }
  }

  /** Runs the network on the next observation, and returns what the network read. */
  #see(given: Observation, { actionMask, episodeStart = false, reward }: LookOptions): Pick<Seen, 'observation' | 'input' | 'beyond'> {
    if (typeof given !== 'object' || given === null) {
      throw new GrapevineError('shape', 'local', `act takes an observation of ${this.#width} numbers, not ${given}.`)
    }
    const { flat: observation, beyond } = flattened(this.facts, given)
    requireLength('observation', observation, this.#width)
    this.#observed.set(observation)
    for (let i = 0; i < this.#width; i++) {
      // JSON turns NaN into null, which a typed array would store as 0.
      const value = observation[i] === null ? null : this.#observed[i]
      if (!Number.isFinite(value))
        throw new GrapevineError('observation', 'local', `Element ${i} of the observation is ${value}, not a finite number.`)
    }
    if (actionMask !== undefined) this.#readMask(actionMask)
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
    return { observation, input: x, beyond }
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

  /** Picks a value for each discrete component. Value-based policies have one component, and pick greedily. */
  #choose(deterministic: boolean, masked: boolean): number[] {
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

  #move(deterministic: boolean): Float32Array {
    const { stages } = this.facts.action as { readonly stages: readonly ActionStage[] }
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
