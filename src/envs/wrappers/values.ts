/**
 * The wrapper normaliseValues. It keeps the statistics with which a learner normalises its value targets (value-units.ts), so that the
 * scale and offset of rewards do not matter. Rewards pass unchanged. If the observation has a step counter (clock.ts), a time limit becomes
 * a termination. Outside training, the wrapper only holds its statistics.
 */
import { GrapevineError } from '../../util/errors.ts'
import { wasIdle } from '../agents/team-rows.ts'
import { readOptions } from '../options.ts'
import type { VectorBuffers, VectorEnvironment } from '../types.ts'
import { ClockSearch } from './clock.ts'
import { type Layer, overlay, type WrapContext } from './layer.ts'
import { ValueNormaliser } from './value-normaliser.ts'
import { RETURN, STEP, VALUE_OPTIONS, type ValueOptions } from './value-units.ts'

/** An observation with more elements than this counts as an image, and is not searched for a step counter. */
const MAX_CLOCKED_VALUES = 1_024

export function readValueOptions(options: Readonly<Record<string, unknown>>): ValueOptions {
  const read = readOptions('normaliseValues', options, { ...VALUE_OPTIONS })
  if (read.gamma >= 0 && read.gamma <= 1) return read
  throw new GrapevineError('option', 'local', `Option "gamma" of normaliseValues must lie in 0 to 1, but it is ${read.gamma}.`)
}

export function normaliseValues(inner: VectorEnvironment, options: Readonly<Record<string, unknown>>, context: WrapContext): Layer {
  const values = new ValueNormaliser(readValueOptions(options), context.shared)
  const layer = { environment: inner, moments: values.moments, values }
  if (context.training === null) return layer
  const counter = new StepCounter(inner, values)
  const environment = overlay(
    inner,
    {
      reset(seed, observations) {
        inner.reset(seed, observations)
        for (let row = 0; row < inner.count; row++) counter.begin(row, observations)
      },
      step(actions, out) {
        inner.step(actions, out)
        counter.count(out)
      },
      restarted(flags, observations) {
        for (let row = 0; row < inner.count; row++) if (flags[row] === 1) counter.begin(row, observations)
      },
    },
    counter.memory,
  )
  const discount = (gamma: number): void => {
    values.options = { ...values.options, gamma }
  }
  return { ...layer, environment, discount }
}

/** Indices into `StepCounter.#lengths`, which holds episode lengths in steps. */
const [LONGEST, SHORTEST_TERMINATED, TIME_LIMIT] = [0, 1, 2]

/** Adds the steps of one vector environment to the statistics. */
class StepCounter {
  readonly memory
  readonly #inner: VectorEnvironment
  readonly #values: ValueNormaliser
  readonly #clock: ClockSearch
  readonly #width: number
  /** [rows] The steps of each running episode. `#returns` has their discounted returns, with the critic's offset removed. */
  readonly #elapsed: Int32Array
  readonly #returns: Float64Array
  readonly #lengths = Float64Array.of(0, Number.POSITIVE_INFINITY, 0)
  /** Scratch buffers for one step's samples, and for the statistics read in that step. */
  readonly #samples: Float64Array
  readonly #means = new Float64Array(STEP.size)
  readonly #variances = new Float64Array(STEP.size)

  constructor(inner: VectorEnvironment, values: ValueNormaliser) {
    this.#inner = inner
    this.#values = values
    this.#width = inner.observationSpace.low.length
    this.#clock = new ClockSearch(this.#width <= MAX_CLOCKED_VALUES ? this.#width : 0)
    this.#elapsed = new Int32Array(inner.count)
    this.#returns = new Float64Array(inner.count)
    this.#samples = new Float64Array(inner.count * STEP.size)
    this.memory = [this.#elapsed, this.#returns, this.#lengths, ...this.#clock.memory]
  }

  begin(row: number, observations: Float32Array): void {
    this.#elapsed[row] = this.#returns[row] = 0
    const { team } = this.#inner
    // A row that is between two episodes has no observation yet.
    if (team?.agents !== 1 || team.present[row] === 1) this.#clock.see(observations, row * this.#width, 0)
  }

  count(out: VectorBuffers): void {
    const { observations, terminated, truncated } = out
    const elapsed = this.#elapsed
    this.#measureLengths(out)
    const lengthsVary = this.#countSteps(out)
    if (!this.#values.options.popArt) this.#countReturns(out, lengthsVary)
    for (let row = 0; row < elapsed.length; row++) {
      if (terminated[row] === 1 && !lengthsVary && !wasIdle(this.#inner.team, row)) this.#countHorizon(elapsed[row]!)
      if ((terminated[row]! | truncated[row]!) === 0) this.#clock.see(observations, row * this.#width, elapsed[row]!)
      else this.begin(row, observations)
    }
  }

  /**
   * Tracks episode lengths, and turns truncation at the time limit into termination if the observation has a step counter. A crash of the
   * environment also truncates an episode, so a length counts as the time limit only from its second occurrence.
   */
  #measureLengths({ terminated, truncated }: VectorBuffers): void {
    const lengths = this.#lengths
    const limit = lengths[TIME_LIMIT]!
    const absent = this.#inner.team?.absent
    for (let row = 0; row < terminated.length; row++) {
      if (wasIdle(this.#inner.team, row)) continue
      const length = ++this.#elapsed[row]!
      if (length > lengths[LONGEST]!) lengths[LONGEST] = length
      if (truncated[row] === 1) {
        lengths[TIME_LIMIT] = Math.max(lengths[TIME_LIMIT]!, length)
        if (length === limit && length === lengths[LONGEST] && this.#clock.found !== null) [terminated[row], truncated[row]] = [1, 0]
      }
      // An agent that is absent collects no rewards, as if its episode had been shorter.
      if (absent?.[row] === 1) lengths[SHORTEST_TERMINATED] = 0
      else if (terminated[row] === 1) lengths[SHORTEST_TERMINATED] = Math.min(lengths[SHORTEST_TERMINATED]!, length)
    }
  }

  /**
   * Adds the step's samples, and returns whether episode lengths vary. Once any peer has seen lengths vary, every later sample records that
   * fact, so that it is not lost when old samples are given less weight.
   */
  #countSteps({ rewards, terminated }: VectorBuffers): boolean {
    const [steps] = this.#values.moments
    const samples = this.#samples
    const absent = this.#inner.team?.absent
    steps.read(this.#means, this.#variances)
    const lengthsVary = this.#means[STEP.lengthsVary]! > 0 || this.#lengths[SHORTEST_TERMINATED]! < this.#lengths[LONGEST]!
    let end = 0
    for (let row = 0; row < rewards.length; row++) {
      if (absent?.[row] === 1 || !Number.isFinite(rewards[row])) continue
      samples[end + STEP.reward] = rewards[row]!
      samples[end + STEP.lengthsVary] = Number(lengthsVary)
      samples[end + STEP.terminated] = terminated[row]!
      end += STEP.size
    }
    steps.add(samples, end / STEP.size)
    return lengthsVary
  }

  #countReturns({ rewards, terminated }: VectorBuffers, lengthsVary: boolean): void {
    const { gamma } = this.#values.options
    const { centre, mean } = this.#values.units()
    const samples = this.#samples
    let end = 0
    for (let row = 0; row < rewards.length; row++) {
      if (this.#inner.team?.absent[row] === 1 || !Number.isFinite(rewards[row])) continue
      const shift = lengthsVary ? (terminated[row] === 1 ? 1 : 1 - gamma) * mean : centre
      const value = gamma * this.#returns[row]! + rewards[row]! - shift
      this.#returns[row] = samples[end + RETURN.value] = value
      samples[end + RETURN.square] = value * value
      end += RETURN.size
    }
    this.#values.moments[1].add(samples, end / RETURN.size)
  }

  #countHorizon(length: number): void {
    const { index = -1, start = 0, tick = 0 } = this.#clock.found ?? {}
    this.#values.moments[2].add(Float64Array.of(length, index, start, tick), 1)
  }
}
