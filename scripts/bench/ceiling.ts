/**
 * The kernels beside the processor's ceiling: the GFLOP/s of forward and backward passes through PPO's default network, on one thread. Only
 * the multiplications and additions of matrix products count as work. Needs a C compiler.
 *
 *   ceiling    multiply-adds in registers (ceiling/multiply-add.c)
 *   products   the default network with ReLU and without layer norms, so that nearly all its time goes to products
 *   default    the default network, with SiLU and layer norms
 *   wasm       the same, with the WebAssembly kernels that Arm, Windows and browsers use
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import { initialParameters } from '../../src/learn/networks/initialise.ts'
import type { NetworkSpec } from '../../src/ports/model.ts'
import { sumOf } from '../../src/util/numbers.ts'
import { seededRandom } from '../../src/util/random.ts'
import { microsecondsOf } from './engine/ours.ts'
import { inCheckout } from './measures/command.ts'
import type { Run, Study } from './runner/study.ts'
import { CASES } from './vs-jax/cases.ts'

interface CeilingRun extends Run {
  readonly batch: number
  readonly work: 'registers' | 'products' | 'network'
  readonly kernels?: 'relaxed'
}

export const study: Study<CeilingRun> = {
  setup: { batch: Number(CASES.default!.hyperparameters.batchSize) },
  sides: {
    ceiling: { work: 'registers' },
    products: { work: 'products' },
    default: { work: 'network' },
    wasm: { work: 'network', kernels: 'relaxed' },
  },
  seeds: { first: 1, count: 5 },
  figure: { name: 'gigaflops', better: 'higher' },
  measure: async (run) => ({ figures: { gigaflops: run.work === 'registers' ? inRegisters() : await inKernels(run) } }),
}

function inRegisters(): number {
  const folder = mkdtempSync(join(tmpdir(), 'grapevine-ceiling-'))
  const program = join(folder, 'multiply-add')
  try {
    execFileSync('cc', ['-O3', '-march=native', '-ffp-contract=fast', inCheckout('scripts/bench/ceiling/multiply-add.c'), '-o', program])
    return Number(execFileSync(program, { encoding: 'utf8' }))
  } finally {
    rmSync(folder, { recursive: true })
  }
}

async function inKernels({ batch, work, kernels, seed }: CeilingRun): Promise<number> {
  const whole = CASES.default!.planned!.network
  const spec = work === 'products' ? withProductsAlone(whole) : whole
  const network = (await createWasmEngine({ deterministic: false, ...(kernels && { kernels }) })).build(spec, batch)
  const [parameters, gradient, random] = [network.allocate(), network.allocate(), seededRandom(seed, 'ceiling')]
  network.write(parameters, initialParameters(spec, seed))
  const noise = (length: number): Float32Array => Float32Array.from({ length }, () => random.uniform() - 0.5)
  const [observations, ofOutput] = [noise(batch * spec.input[0]!), noise(batch)]
  const microseconds = microsecondsOf(() => {
    network.forward(parameters, observations, batch)
    for (const { name } of spec.heads) network.outputGradient(name).set(ofOutput)
    network.backward(parameters, observations, batch, gradient)
  })
  return (batch * operationsOf(spec)) / microseconds / 1_000
}

function withProductsAlone(spec: NetworkSpec): NetworkSpec {
  const heads = spec.heads.map((head) => ({
    ...head,
    layers: head.layers.flatMap((layer) => (layer.kind === 'dense' ? { ...layer, activation: 'relu' as const } : [])),
  }))
  return { ...spec, heads }
}

/** The operations for one sample. A layer has three products: forward, and the gradients of its weights and, unless it is first, its input. */
function operationsOf({ input, heads }: NetworkSpec): number {
  return sumOf(
    heads.flatMap(({ layers, size }) => {
      const widths = [input[0]!, ...layers.flatMap((layer) => (layer.kind === 'dense' ? layer.units : [])), size]
      return widths.slice(1).map((width, i) => 2 * widths[i]! * width * (i === 0 ? 2 : 3))
    }),
  )
}
