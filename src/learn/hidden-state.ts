/**
 * Tests whether an environment is partially observable, that is, whether earlier observations predict something that the current one does
 * not. Two small networks learn to predict the reward and the change of each observed value. Both networks get the observation and the
 * action, and the second also gets earlier observations. Their errors are compared on held-out steps.
 */
import type { Engine } from '../engines/engine.ts'
import { RunningMoments } from '../envs/wrappers/moments.ts'
import type { Transitions } from '../ports/learner.ts'
import { type SeededRandom, seededRandom } from '../util/random.ts'
import { initialParameters } from './networks/initialise.ts'

/** How many steps back the earlier observations lie. A lag stops at the episode's start, so Infinity means its first observation. */
const LAGS = [1, 2, 3, 4, Number.POSITIVE_INFINITY]
/** Up to this many discrete actions are one-hot encoded. */
const MOST_CHOICES = 32
/** Values are clipped at this many standard deviations, so that no single step decides. */
const CLIP = 5
/**
 * An observed value is predicted only if its mean squared change exceeds this fraction of its variance. Smaller changes may be only the
 * drift of the observation normaliser.
 */
const LEAST_CHANGE = 1e-4
/**
 * The updates of one fit. The network without earlier observations gets a second, longer fit (`again`) on the values that it predicted
 * worse than the other network.
 */
const UPDATES = { usual: 400, again: 1_600 }
const FIT = { batch: 128, learningRate: 0.02, heldOut: 1_024 }
const LAYER = { kind: 'dense', units: 32, activation: 'relu' } as const

/**
 * A predicted value depends on hidden state if three things hold. The current observation leaves more than the fraction `unexplained` of
 * its variance. Earlier observations remove more than the fraction `removed` of that error. And this gain exceeds `errors` standard errors.
 * Both fractions are large, because earlier observations also help a little wherever the dynamics are merely hard to fit.
 */
const HIDDEN = { unexplained: 0.1, removed: 0.35, errors: 4 }

/** Whether `transitions` show that the environment is partially observable. The generator yields often, so that other work can run. */
export function* hasHiddenState(engine: Engine, transitions: Transitions): Generator<void, boolean> {
  const rows = rowsOf(transitions)
  yield
  const present = standardised(rows.map((row) => row.present))
  yield
  const withPast = standardised(rows.map((row) => row.present.concat(row.past)))
  yield
  function* suspectsAmong(values: readonly number[], updates: number): Generator<void, number[]> {
    const targets = standardised(rows.map(({ target }) => values.map((k) => target[k]!)))
    const without = yield* heldOutErrors(engine, present, targets, rows.length, updates)
    const gains = (yield* heldOutErrors(engine, withPast, targets, rows.length, UPDATES.usual)).map((error, i) => without[i]! - error)
    const { mean: left } = momentsOf(without, FIT.heldOut)
    const { mean, m2 } = momentsOf(gains, FIT.heldOut)
    const least = (k: number) => Math.max(HIDDEN.removed * left[k]!, (HIDDEN.errors * Math.sqrt(m2[k]!)) / FIT.heldOut)
    return values.filter((_, k) => left[k]! > HIDDEN.unexplained && mean[k]! > least(k))
  }
  const spread = momentsOf(transitions.observations, transitions.ends.length).m2
  const changes = (k: number) => rows.reduce((sum, { target }) => sum + target[k]! * target[k]!, 0) > LEAST_CHANGE * spread[k]!
  const suspects = yield* suspectsAmong([...spread.keys()].filter(changes).concat(spread.length), UPDATES.usual)
  return suspects.length > 0 && (yield* suspectsAmong(suspects, UPDATES.again)).length > 0
}

function rowsOf({ environments, observations, actions, rewards, ends }: Transitions) {
  const choices = actions.length === ends.length && actions.every(Number.isInteger) ? Math.max(...actions) + 1 : 0
  const rowOf = (values: Float32Array, row: number, size = values.length / ends.length) => {
    const numbers: number[] = []
    for (let k = 0; k < size; k++) numbers.push(values[row * size + k]!)
    return numbers
  }
  const seen = Array.from(ends, (_, row) => rowOf(observations, row))
  const ages = new Int32Array(environments)
  return seen.slice(0, -environments).map((now, row) => {
    const age = ages[row % environments]!
    ages[row % environments] = ends[row] ? 0 : age + 1
    const changeTo = (other: number[]) => other.map((value, k) => value - now[k]!)
    const [last, ...earlier] = LAGS.map((lag) => seen[row - environments * Math.min(lag, age)]!)
    const oneHot = Array.from({ length: choices > MOST_CHOICES ? 0 : choices }, (_, choice) => Number(choice === actions[row]))
    return {
      present: now.concat(rowOf(actions, row), oneHot),
      past: changeTo(last!).concat(...earlier),
      target: changeTo(ends[row] ? now : seen[row + environments]!).concat(rewards[row]!),
    }
  })
}

function momentsOf(values: Float32Array, count: number) {
  const moments = new RunningMoments(values.length / count)
  moments.add(values, count)
  return moments.own()
}

function standardised(rows: readonly number[][]): Float32Array {
  const size = rows[0]!.length
  const values = new Float32Array(rows.length * size)
  for (const [i, row] of rows.entries()) values.set(row, i * size)
  const { mean, m2 } = momentsOf(values, rows.length)
  for (let k = 0; k < size; k++) {
    const std = Math.sqrt(m2[k]! / rows.length)
    for (let i = k; i < values.length; i += size) values[i] = Math.max(-CLIP, Math.min(CLIP, (values[i]! - mean[k]!) / std || 0))
  }
  return values
}

/** Fits a network to all but the last of `count` rows, and returns its squared errors on those last rows [heldOut, targets]. */
function* heldOutErrors(
  engine: Engine,
  inputs: Float32Array,
  targets: Float32Array,
  count: number,
  updates: number,
): Generator<void, Float32Array> {
  const width = inputs.length / count
  const size = targets.length / count
  const trained = count - FIT.heldOut
  const spec = { input: [width], torso: [LAYER, LAYER], heads: [{ name: 'value', layers: [], size, gain: 0.1 }], vectors: [] }
  const network = engine.build(spec, FIT.heldOut)
  const parameters = network.allocate()
  const gradient = network.allocate()
  const random = seededRandom(0)
  const optimiser = network.createOptimiser({ kind: 'adamw', beta1: 0.9, beta2: 0.99, epsilon: 1e-8, weightDecay: 0.3 })
  network.write(parameters, initialParameters(spec, 0))
  const batch = new Float32Array(FIT.batch * width)
  const batchTargets = new Float32Array(FIT.batch * size)
  const rows = new Int32Array(FIT.batch)
  for (let update = 0; update < updates; update++) {
    drawRows(random, trained, rows)
    gather(inputs, rows, batch)
    gather(targets, rows, batchTargets)
    network.forward(parameters, batch, FIT.batch)
    subtract(network.output('value'), batchTargets, network.outputGradient('value'))
    network.backward(parameters, batch, FIT.batch, gradient)
    network.step(optimiser, parameters, gradient, FIT.learningRate * (1 - update / updates), null)
    yield
  }
  network.forward(parameters, inputs.subarray(trained * width), FIT.heldOut)
  const errors = network.output('value').map((output, i) => output - targets[trained * size + i]!)
  network.dispose()
  return errors.map((error) => error * error)
}

function drawRows(random: SeededRandom, count: number, rows: Int32Array): void {
  for (let i = 0; i < rows.length; i++) rows[i] = random.below(count)
}

/** Copies the `rows` of `table` to `batch`. */
function gather(table: Float32Array, rows: Int32Array, batch: Float32Array): void {
  const width = batch.length / rows.length
  for (let i = 0; i < rows.length; i++) for (let k = 0; k < width; k++) batch[i * width + k] = table[rows[i]! * width + k]!
}

function subtract(from: Float32Array, values: Float32Array, out: Float32Array): void {
  for (let i = 0; i < out.length; i++) out[i] = from[i]! - values[i]!
}
