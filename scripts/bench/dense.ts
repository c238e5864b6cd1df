/**
 * Our dense layers beside the same matrix products in NumPy's OpenBLAS, which stands for what the machine can do.
 *
 *   npm run bench -- dense [--python PYTHON]
 *
 * PYTHON has scripts/bench/vs-jax/requirements.txt; without it only our side is timed.
 */
import { parseArgs } from 'node:util'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import { initialParameters } from '../../src/learn/networks/initialise.ts'
import type { LayerSpec, NetworkSpec } from '../../src/ports/model.ts'
import { seededRandom } from '../../src/util/random.ts'
import { stretch } from './engine/ours.ts'
import { ask, type PythonProgram, requirePython } from './python/program.ts'
import { markdownTable } from './runner/report.ts'
import { median } from './runner/statistics.ts'

/** Batches and hidden layers of vs-jax's cases a to c. */
const SHAPES = [
  { batch: 100, units: 64 },
  { batch: 256, units: 256 },
  { batch: 256, units: 64 },
] as const

/** Square layers in a row. They are linear, so that no zero saves work. */
const LAYERS = 3
const ROUNDS = 7
/** Floating-point operations of one round: about 40 ms. */
const ROUND_OPERATIONS = 2e9

interface Products {
  readonly batch: number
  readonly units: number
  readonly backward: boolean
}

export async function main(args: string[]): Promise<void> {
  const { values } = parseArgs({ args, options: { python: { type: 'string' } } })
  const python = values.python === undefined ? null : await requirePython(values.python, 'vs-jax/serve.py')
  if (python !== null) console.log(python.first)
  const rows: string[][] = []
  for (const shape of SHAPES) for (const backward of [false, true]) rows.push(await compare({ ...shape, backward }, python))
  python?.child.stdin.end()
  console.log(
    markdownTable(['dense layers', 'ours, GFLOP/s', ...(python === null ? [] : ['OpenBLAS, GFLOP/s', 'ours over OpenBLAS'])], rows),
  )
}

async function compare(products: Products, python: PythonProgram | null): Promise<string[]> {
  const { batch, units, backward } = products
  // A backward pass has two products for each layer, and one for the first.
  const operations = 2 * batch * units * units * (backward ? 3 * LAYERS - 1 : LAYERS)
  const count = Math.ceil(ROUND_OPERATIONS / operations)
  const { run, dispose } = prepare(products)
  // Until the optimising compiler is through with it.
  stretch(run, 3 * count)
  const times = { ours: [] as number[], theirs: [] as number[] }
  for (let round = 0; round < ROUNDS; round++) {
    times.ours.push(stretch(run, count))
    if (python !== null) times.theirs.push((await ask(python, { products: { ...products, layers: LAYERS, count } })) as number)
  }
  dispose()
  const [ours, theirs] = [operations / median(times.ours) / 1e3, operations / median(times.theirs) / 1e3]
  const title = `batch ${batch}, ${units} x ${units}, ${backward ? 'forward and backward' : 'forward'}`
  return [title, ours.toFixed(1), ...(python === null ? [] : [theirs.toFixed(1), (ours / theirs).toFixed(2)])]
}

function prepare({ batch, units, backward }: Products): { readonly run: () => void; readonly dispose: () => void } {
  const torso = Array<LayerSpec>(LAYERS - 1).fill({ kind: 'dense', units, activation: 'linear' })
  const spec: NetworkSpec = { input: [units], torso, heads: [{ name: 'out', layers: [], size: units, gain: 1 }], vectors: [] }
  const network = createWasmEngine({ deterministic: false }).build(spec, batch)
  const [parameters, gradient] = [network.allocate(), network.allocate()]
  network.write(parameters, initialParameters(spec, 1))
  const random = seededRandom('bench', 'dense')
  const values = Float32Array.from({ length: batch * units }, () => 2 * random.uniform() - 1)
  const inputs = network.inputs.subarray(0, values.length)
  inputs.set(values)
  const run = (): void => {
    network.forward(parameters, inputs, batch)
    if (!backward) return
    network.outputGradient('out').set(values)
    network.backward(parameters, inputs, batch, gradient)
  }
  return { run, dispose: () => network.dispose() }
}
