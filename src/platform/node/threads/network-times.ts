/** Briefly measures how long a network's passes and updates take on an engine. */
import type { Engine } from '../../../engines/engine.ts'
import { boxSpace } from '../../../envs/contract/spaces.ts'
import { observationsOf, StoredRows } from '../../../learn/collect/observation-rows.ts'
import { initialParameters } from '../../../learn/networks/initialise.ts'
import type { NetworkSpec } from '../../../ports/model.ts'
import { product } from '../../../util/shapes.ts'
import { TIMED_UPDATES } from '../limits.ts'

/** Work that has run twice is not repeated any further once it has taken this long in all. */
const ENOUGH_MS = 300

/** The milliseconds of one optimiser step on `batch` samples. `holdsFrames` says that minibatches come from a rollout's stored frames. */
export function timeUpdate(engine: Engine, spec: NetworkSpec, batch: number, holdsFrames = false): number {
  // Critics with batch normalisation evaluate each sample and its next step in one batch, which is twice as large.
  const { network, parameters, width } = prepared(engine, spec, spec.critics === undefined ? batch : 2 * batch)
  const { critics, inputs } = network
  const criticRows = critics?.normalisesBatches ? 2 * batch : batch
  const criticInputs = inputs.subarray(0, criticRows * width)
  const gradient = network.allocate()
  const optimiser = network.createOptimiser({ kind: 'adam', beta1: 0.9, beta2: 0.999, epsilon: 1e-5 })
  const stored = holdsFrames ? new StoredRows(boxSpace([width], -1, 1), 1, 1) : null
  stored?.write(0, inputs.subarray(0, width))
  const ms = leastMs(() => {
    const observations = stored ? observationsOf(network, stored, new Uint32Array(batch)) : inputs.subarray(0, batch * width)
    // A shared encoder also reads the next observations.
    network.encoder?.forward(parameters, observations, batch)
    network.forward(parameters, observations, batch)
    for (const { name } of network.outputs) network.outputGradient(name).fill(1 / batch)
    network.backward(parameters, observations, batch, gradient)
    // The critics run twice: once as the target network, and once as the trained network.
    for (let pass = 0; pass < 2; pass++) critics?.forward(parameters, criticInputs, criticRows)
    for (const { name } of spec.critics?.heads ?? []) critics!.outputGradient(name).fill(1 / batch)
    critics?.backward(parameters, criticInputs, criticRows, gradient)
    network.step(optimiser, parameters, gradient, 0, null)
  })
  network.dispose()
  return ms
}

/** The milliseconds of a forward pass on each of these numbers of rows. */
export function timeActing(engine: Engine, spec: NetworkSpec, batches: readonly number[]): number[] {
  const { network, parameters, width } = prepared(engine, spec, Math.max(...batches))
  const times = batches.map((rows) => leastMs(() => network.forward(parameters, network.inputs.subarray(0, rows * width), rows)))
  network.dispose()
  return times
}

/** The CPU's kernels skip zeros, so the weights and the inputs must have values. */
function prepared(engine: Engine, spec: NetworkSpec, rows: number) {
  const network = engine.build(spec, rows)
  const parameters = network.allocate()
  network.write(parameters, initialParameters(spec, 0, 'uniform'))
  network.inputs.fill(1)
  return { network, parameters, width: product(spec.input) }
}

function leastMs(work: () => void): number {
  let [least, spent] = [Number.POSITIVE_INFINITY, 0]
  for (let i = 0; i < TIMED_UPDATES && (i < 2 || spent < ENOUGH_MS); i++) {
    const startedAtMs = performance.now()
    work()
    const ms = performance.now() - startedAtMs
    least = Math.min(least, ms)
    // The first run may compile.
    if (i > 0) spent += ms
  }
  return least
}
