/** `node updates.ts ENGINE WORK` times one update of a network, as updates.py does for PyTorch. WORK is an UpdateWork as JSON. */
import { createEngine } from '../../../src/engines/create.ts'
import type { Engine } from '../../../src/engines/engine.ts'
import { FloatRows, type ObservationRows, observationsOf, StoredRows } from '../../../src/learn/collect/observation-rows.ts'
import { initialParameters } from '../../../src/learn/networks/initialise.ts'
import type { EngineName } from '../../../src/ports/learner-settings.ts'
import type { NetworkSpec } from '../../../src/ports/model.ts'
import { seededRandom } from '../../../src/util/random.ts'

export interface UpdateWork {
  /** [n], or [height, width, frames] for stacked frames of bytes. */
  readonly input: readonly number[]
  readonly convolutions: readonly { readonly filters: number; readonly kernel: number; readonly stride: number }[]
  /** The units of the hidden dense layers. */
  readonly layers: readonly number[]
  readonly outputs: number
  readonly batch: number
  /** The rollout has this many minibatches, which take turns. */
  readonly minibatches: number
  readonly seconds: number
}

/** So small that the weights, and with them the share of active units, stay as they began. */
const LEARNING_RATE = 1e-6
const MAX_GRADIENT_NORM = 0.5
const LEAST_UPDATES = 3

const random = seededRandom('updates')

function specOf({ input, convolutions, layers, outputs }: UpdateWork): NetworkSpec {
  return {
    input,
    torso: [
      ...convolutions.map((layer) => ({ kind: 'conv', ...layer, activation: 'relu' }) as const),
      ...layers.map((units) => ({ kind: 'dense', units, activation: 'relu' }) as const),
    ],
    heads: [{ name: 'output', layers: [], size: outputs, gain: 1 }],
    vectors: [],
  }
}

/** Random observations of one environment. Each image drops the oldest frame of the one before it, and adds a new one. */
function rolloutOf(shape: readonly number[], count: number): ObservationRows {
  const width = shape.reduce((product, size) => product * size)
  const frames = shape[2]
  const randomByte = () => random.below(256) * (1 / 255)
  if (frames === undefined) return new FloatRows(Float32Array.from({ length: count * width }, randomByte), width)
  const part = { name: 'observation', kind: 'picture', shape, frames, scaling: { offsets: [0], factors: [1 / 255] } } as const
  const [low, high] = [new Float32Array(width), new Float32Array(width).fill(1)]
  const seen = new StoredRows({ kind: 'box', shape, low, high, parts: [part] }, count, 1)
  const image = Float32Array.from({ length: width }, randomByte)
  for (let row = 0; row < count; row++) {
    image.copyWithin(0, 1)
    for (let k = frames - 1; k < width; k += frames) image[k] = randomByte()
    seen.write(row, image)
  }
  return seen
}

function millisecondsOf(engine: Engine, work: UpdateWork): number {
  const { batch, minibatches, seconds } = work
  const spec = specOf(work)
  const network = engine.build(spec, batch)
  const [parameters, gradient] = [network.allocate(), network.allocate()]
  network.write(parameters, initialParameters(spec, 0))
  const optimiser = network.createOptimiser({ kind: 'adam', beta1: 0.9, beta2: 0.999, epsilon: 1e-8 })
  const seen = rolloutOf(work.input, batch * minibatches)
  const order = Uint32Array.from({ length: seen.count }, () => random.below(seen.count))
  const step = [optimiser, parameters, gradient, LEARNING_RATE, MAX_GRADIENT_NORM] as const

  /** The gradient of the outputs' mean square. */
  const differentiate = (update: number) => {
    const first = (update % minibatches) * batch
    const observations = observationsOf(network, seen, order.subarray(first, first + batch))
    network.forward(parameters, observations, batch)
    const [output, outputGradient] = [network.output('output'), network.outputGradient('output')]
    const length = batch * work.outputs
    for (let k = 0; k < length; k++) outputGradient[k] = (2 * output[k]!) / length
    network.backward(parameters, observations, batch, gradient)
  }
  const timeFor = (durationMs: number) => {
    const beganMs = performance.now()
    let updates = 1
    for (; updates < LEAST_UPDATES || performance.now() - beganMs < durationMs; updates++) {
      differentiate(updates)
      if (network.queueStep) network.queueStep(...step)
      else network.step(...step)
    }
    differentiate(updates)
    // The last step waits for the device, so all queued work is within the time.
    const norm = network.step(...step)
    if (!(norm > 0 && Number.isFinite(norm))) throw new Error(`The gradient's norm is ${norm}.`)
    return (performance.now() - beganMs) / updates
  }

  timeFor(seconds * 500)
  const milliseconds = timeFor(seconds * 1_000)
  network.dispose()
  return milliseconds
}

if (import.meta.main) {
  const [name, work] = process.argv.slice(2)
  const engine = await createEngine(name as EngineName, { deterministic: false })
  const milliseconds = millisecondsOf(engine, JSON.parse(work!))
  const message = `Grapevine's ${engine.name} on ${engine.device ?? `one core, with the kernels ${engine.kernels}`}.`
  console.log(JSON.stringify({ event: 'timed', milliseconds, message }))
}
