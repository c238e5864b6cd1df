/** The tasks on an engine of ours, exactly as A2C uses it: forward, its loss, backward, clipped Adam step. */

import type { Engine, EngineNetwork } from '../../../src/engines/engine.ts'
import { ActorCriticLoss } from '../../../src/learn/algorithms/actor-critic-loss.ts'
import { initialParameters } from '../../../src/learn/networks/initialise.ts'
import { createPolicyHead } from '../../../src/learn/networks/policy-head.ts'
import { seededRandom } from '../../../src/util/random.ts'
import { median } from '../runner/statistics.ts'
import { networks, type Task } from './tasks.ts'

const LEARNING_RATE = 3e-4
const MAX_NORM = 0.5
const ENTROPY = 0.01
const VALUE = 0.5

/** A run's time is the median of this many stretches of about STRETCH_MS. */
export const STRETCHES = 7
export const STRETCH_MS = 60
/** Enough for V8's optimising compiler to finish. */
const WARM_UP_MS = 400

/** One run of `task`, to be called again and again. */
export function prepare(
  engine: Engine,
  task: Task,
  spec = networks[task.network],
): { readonly run: () => void; readonly dispose: () => void } {
  const network = engine.build(spec, task.batch)
  const parameters = network.allocate()
  network.write(parameters, network.initial ?? initialParameters(spec, 1))
  const random = seededRandom('bench', task.network)
  const size = spec.input.reduce((product, length) => product * length, 1)
  // Images are sparse in MinAtar and the sum of a product does not depend on it; MLPs see numbers around 0.
  const image = spec.input.length === 3
  const observations = Float32Array.from({ length: task.batch * size }, () => {
    const u = random.uniform()
    return image ? (u < 0.2 ? 1 : 0) : 4 * u - 2
  })
  const run = task.kind === 'inference' ? inference() : update(network)
  return { run, dispose: () => network.dispose() }

  function inference() {
    return () => {
      network.forward(parameters, observations, task.batch)
      network.output('logits')
      network.output('value')
    }
  }

  function update(network: EngineNetwork) {
    const n = task.batch
    const classes = spec.heads[0]!.size
    const actions = Int32Array.from({ length: n }, () => random.below(classes))
    const advantages = Float32Array.from({ length: n }, () => 2 * random.uniform() - 1)
    const returns = Float32Array.from({ length: n }, () => 2 * random.uniform() - 1)
    const policy = createPolicyHead(network, { kind: 'discrete', n: classes })
    const loss = new ActorCriticLoss(network, policy, n, { valueCoefficient: VALUE, entropyCoefficient: ENTROPY })
    const gradient = network.allocate()
    const optimiser = network.createOptimiser({ kind: 'adam', beta1: 0.9, beta2: 0.999, epsilon: 1e-8 })
    return () => {
      network.forward(parameters, observations, n)
      loss.score(actions)
      loss.differentiate(actions, advantages, returns)
      network.backward(parameters, observations, n, gradient)
      network.step(optimiser, parameters, gradient, LEARNING_RATE, MAX_NORM)
    }
  }
}

/** The CPU time of one `run`, after a warm-up. */
export function microsecondsOf(run: () => void): number {
  run()
  for (let spent = 0; spent < WARM_UP_MS * 1e3;) spent += stretch(run, 1)
  const count = Math.ceil((STRETCH_MS * 1e3) / stretch(run, 3))
  return median(Array.from({ length: STRETCHES }, () => stretch(run, count)))
}

/** Microseconds of one run, in CPU time: what others do on the machine then only disturbs caches. */
function stretch(run: () => void, count: number): number {
  const start = process.cpuUsage()
  for (let i = 0; i < count; i++) run()
  const { user, system } = process.cpuUsage(start)
  return (user + system) / count
}
