/**
 * The wrapper normaliseValues. It keeps the statistics with which a learner normalises its value targets (units.ts), so that the
 * scale and offset of rewards do not matter. Rewards pass unchanged. Outside training, the wrapper only holds its statistics.
 */

import { readOptions, wrongOption } from '../../contract/options/options.ts'
import { wasIdle } from '../../contract/team-rows.ts'
import type { VectorBuffers, VectorEnvironment } from '../../contract/types.ts'
import { type Layer, overlay, type WrapContext } from '../layer.ts'
import { EpisodeEnds } from './ends.ts'
import { ValueNormaliser } from './normaliser.ts'
import { RETURN, STEP, VALUE_OPTIONS, type ValueOptions } from './units.ts'

export function readValueOptions(options: Readonly<Record<string, unknown>>): ValueOptions {
  const read = readOptions('normaliseValues', options, { ...VALUE_OPTIONS })
  if (read.gamma >= 0 && read.gamma <= 1) return read
  throw wrongOption('normaliseValues', 'gamma', `must lie in 0 to 1, but it is ${read.gamma}`)
}

export function normaliseValues(inner: VectorEnvironment, options: Readonly<Record<string, unknown>>, context: WrapContext): Layer {
  const values = new ValueNormaliser(readValueOptions(options), context.shared, inner.observationSpace.low.length)
  const layer = { environment: inner, moments: values.moments, values }
  if (context.training === null) return layer
  const [, , horizon] = values.moments
  const counter = new StepCounter(inner, values, new EpisodeEnds(inner, horizon, context.training))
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

/** Adds the steps of one vector environment to the statistics. */
class StepCounter {
  readonly memory
  readonly #inner: VectorEnvironment
  readonly #values: ValueNormaliser
  readonly #ends: EpisodeEnds
  /** [rows] The steps of each running episode. `#returns` has their discounted returns, with the critic's offset removed. */
  readonly #elapsed: Int32Array
  readonly #returns: Float64Array
  /** Scratch buffers for one step's samples, and for the statistics read in that step. */
  readonly #samples: Float64Array
  readonly #means = new Float64Array(STEP.size)
  readonly #variances = new Float64Array(STEP.size)

  constructor(inner: VectorEnvironment, values: ValueNormaliser, ends: EpisodeEnds) {
    this.#inner = inner
    this.#values = values
    this.#ends = ends
    this.#elapsed = new Int32Array(inner.count)
    this.#returns = new Float64Array(inner.count)
    this.#samples = new Float64Array(inner.count * STEP.size)
    this.memory = [this.#elapsed, this.#returns, ...ends.memory]
  }

  begin(row: number, observations: Float32Array): void {
    this.#elapsed[row] = this.#returns[row] = 0
    const { team } = this.#inner
    // A row that is between two episodes has no observation yet.
    if (team?.agents !== 1 || team.present[row] === 1) this.#ends.see(observations, row, 0)
  }

  count(out: VectorBuffers): void {
    const { observations, terminated, truncated } = out
    const elapsed = this.#elapsed
    for (let row = 0; row < elapsed.length; row++) if (!wasIdle(this.#inner.team, row)) elapsed[row]!++
    const lengthsVary = this.#countSteps(out, this.#ends.measure(out, elapsed))
    if (!this.#values.options.popArt) this.#countReturns(out, lengthsVary)
    for (let row = 0; row < elapsed.length; row++) {
      if ((terminated[row]! | truncated[row]!) === 0) this.#ends.see(observations, row, elapsed[row]!)
      else this.begin(row, observations)
    }
  }

  /**
   * Adds the step's samples, and returns whether episode lengths vary. Once any peer has seen lengths vary, every later sample records that
   * fact, so that it is not lost when old samples are given less weight.
   */
  #countSteps({ rewards, terminated }: VectorBuffers, varyHere: boolean): boolean {
    const [steps] = this.#values.moments
    const samples = this.#samples
    const absent = this.#inner.team?.absent
    steps.read(this.#means, this.#variances)
    const lengthsVary = this.#means[STEP.lengthsVary]! > 0 || varyHere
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
}
