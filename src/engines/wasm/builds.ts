/**
 * Chooses the build of the kernels for this machine. There are four kinds (kernels/assembly/simd.ts): deterministic (plain 128-bit SIMD),
 * relaxed (with fused multiply-add), wide (256-bit SIMD) and native (an addon for AVX2 or AVX-512).
 *
 * The wide build is compiled by an experimental pass of V8, so it is used only if it matches the deterministic build bit for bit on a probe
 * network that uses every kernel. A native build is used whenever it gives nearly the same numbers, and is not timed, so that noise cannot
 * reject it. Without a native build, the others are ranked by their speed on layers as large as those that dominate training.
 */

import type { NetworkSpec } from '../../ports/model.ts'
import { GrapevineError } from '../../util/errors.ts'
import { seededRandom } from '../../util/random.ts'
import { type KernelBuild, type Kernels, loadKernels } from './kernels/load.ts'
import { createMemory, Heap } from './kernels/memory.ts'
import { kernelRanking, setKernelRanking } from './kernels/ranking.ts'
import { fastestOfEach } from './kernels/timing.ts'
import { KernelNetwork } from './network.ts'

/** The batch size of the probe network. It fills whole tiles of the matrix kernels and leaves a remainder, so both code paths run. */
const PROBE_ROWS = 21

/**
 * The relative tolerance for a native build's probe results. Fused multiply-adds change them by a hundredth of this, and a wrong kernel by
 * far more.
 */
const NATIVE_TOLERANCE = 1e-3

/** The batch size for timing. One pass takes 0.3 ms, so most passes finish before another process gets the core. */
const TIMED_ROWS = 48
/** The number of timed passes per build. The builds take turns, and all passes together take 15 ms. */
const TIMED_RUNS = 10
/**
 * The factor by which the relaxed build must be faster to be preferred, as its results differ from those of other machines. On x86 the wide
 * build takes 0.75 times as long as the relaxed build with AVX2, and 1.7 times without. The deterministic build takes 1.3 times as long if
 * the CPU has fused multiply-add, and the same time otherwise.
 */
const RELAXED_HANDICAP = 1.1

const usesFusedMultiplyAdd = (build: KernelBuild): boolean => build !== 'deterministic' && build !== 'wide'

const timed: NetworkSpec = {
  input: [64],
  torso: [
    { kind: 'dense', units: 256, activation: 'tanh' },
    { kind: 'dense', units: 256, activation: 'tanh' },
  ],
  heads: [{ name: 'a', layers: [], size: 8, gain: 1 }],
  vectors: [],
}

const probe: NetworkSpec = {
  input: [9, 8, 3],
  torso: [
    { kind: 'conv', filters: 16, kernel: 3, stride: 1, activation: 'relu' },
    { kind: 'conv', filters: 24, kernel: 3, stride: 2, activation: 'silu' },
    { kind: 'layerNorm' },
    { kind: 'dense', units: 72, activation: 'tanh' },
  ],
  heads: [
    {
      name: 'a',
      layers: [
        { kind: 'dense', units: 24, activation: 'relu' },
        { kind: 'dense', units: 72, activation: 'tanh' },
      ],
      size: 2,
      gain: 1,
    },
    { name: 'b', layers: [], size: 19, gain: 1 },
    { name: 'c', layers: [{ kind: 'dense', units: 9, activation: 'silu' }], size: 1, gain: 1 },
  ],
  vectors: [],
}

/**
 * Loads the fastest build that `options` allows. In the result, `relaxed` is true if `options` allows results that differ in the last bit
 * from other machines', and this machine has such a build.
 */
export function chooseKernels(
  memory: WebAssembly.Memory,
  options: { readonly deterministic: boolean; readonly kernels?: KernelBuild },
): { readonly kernels: Kernels; readonly relaxed: boolean } {
  const ranking = rankKernels()
  const allowed = options.deterministic ? ranking.filter((build) => !usesFusedMultiplyAdd(build)) : ranking
  const build = options.kernels ?? allowed[0]
  const kernels = build === undefined ? null : loadKernels(memory, build)
  if (kernels === null) {
    throw new GrapevineError('no_simd', 'local', 'This machine runs no WebAssembly SIMD; use a 64-bit CPU.')
  }
  return { kernels, relaxed: !options.deterministic && ranking.some(usesFusedMultiplyAdd) }
}

/** The builds that run here, fastest first. They are measured unless this thread already has a ranking. */
export function rankKernels(): readonly KernelBuild[] {
  return kernelRanking() ?? setKernelRanking(rank())
}

function rank(): readonly KernelBuild[] {
  const load = (build: KernelBuild) => loadKernels(createMemory('fixed'), build)
  const [reference, wide] = [load('deterministic'), load('wide')]
  if (reference === null) return []
  const expected = probed(reference)
  const agrees = (kernels: Kernels | null, tolerance: number) => kernels !== null && areClose(probed(kernels), expected, tolerance)
  const isWideRight = agrees(wide, 0)
  // The native build falls back to the wide build's code for whatever the addon does not do, so it needs a correct wide build.
  const native = isWideRight ? (load('avx512') ?? load('avx2')) : null
  if (agrees(native, NATIVE_TOLERANCE)) return [native!.build, 'wide', 'deterministic']
  const right = [load('relaxed'), reference, isWideRight ? wide : null].filter((kernels) => kernels !== null)
  const milliseconds = fastestOfEach(TIMED_RUNS, right.map(largePass))
  return fastestFirst(right.map(({ build }, i) => ({ build, milliseconds: milliseconds[i]! })))
}

/** Sorts the builds by their measured time, after multiplying the relaxed build's time by RELAXED_HANDICAP. */
export function fastestFirst(timings: readonly { readonly build: KernelBuild; readonly milliseconds: number }[]): readonly KernelBuild[] {
  return timings
    .map(({ build, milliseconds }) => ({ build, cost: milliseconds * (build === 'relaxed' ? RELAXED_HANDICAP : 1) }))
    .sort((a, b) => a.cost - b.cost)
    .map(({ build }) => build)
}

/** Returns a function that runs a forward and a backward pass of the `timed` network. */
function largePass(kernels: Kernels): () => void {
  const network = new KernelNetwork(timed, TIMED_ROWS, kernels, new Heap(kernels.memory))
  const parameters = network.allocate()
  const gradient = network.allocate()
  // Any values will do, except zeros, which are skipped, and denormals, which are slow.
  parameters.data.fill(0.01)
  const observations = new Float32Array(TIMED_ROWS * timed.input[0]!).fill(0.5)
  return () => {
    network.forward(parameters, observations, TIMED_ROWS)
    network.outputGradient('a').set(network.output('a'))
    network.backward(parameters, observations, TIMED_ROWS, gradient)
  }
}

/** Returns all results of a forward pass, a backward pass and several optimiser steps of the `probe` network. */
function probed(kernels: Kernels): readonly Float32Array[] {
  const network = new KernelNetwork(probe, PROBE_ROWS, kernels, new Heap(kernels.memory))
  const random = seededRandom('probe')
  const numbers = (length: number) => new Float32Array(length).map(() => 2 * random.uniform() - 1)
  const parameters = network.allocate()
  const gradient = network.allocate()
  const values = numbers(network.parameterCount)
  // Make half of this layer's ReLU outputs zero, so that the probe covers the sparse kernels.
  const reluBias = network.slices.find(({ name }) => name === 'a/dense1/bias')!
  values.fill(-100, reluBias.offset, reluBias.offset + reluBias.length / 2)
  network.write(parameters, values)
  const observations = numbers(PROBE_ROWS * probe.input.reduce((product, length) => product * length, 1))
  network.forward(parameters, observations, PROBE_ROWS)
  for (const { name } of network.outputs) network.outputGradient(name).set(network.output(name))
  network.backward(parameters, observations, PROBE_ROWS, gradient)
  const seen = [...network.outputs.map(({ name }) => new Float32Array(network.output(name))), new Float32Array(gradient.data)]
  const adam = network.createOptimiser({ kind: 'adam', beta1: 0.9, beta2: 0.99, epsilon: 1e-5 })
  const rmsprop = network.createOptimiser({ kind: 'rmsprop', decay: 0.9, epsilon: 1e-5, epsilonInside: false })
  const sgd = network.createOptimiser({ kind: 'sgd', momentum: 0.9 })
  for (const optimiser of [adam, rmsprop, sgd, adam]) network.step(optimiser, parameters, gradient, 1e-3, 1)
  const target = network.allocate()
  network.follow(target, parameters, 0.3)
  seen.push(...[parameters, target, ...adam.moments, ...rmsprop.moments, ...sgd.moments].map(({ data }) => new Float32Array(data)))
  return seen
}

/** `tolerance` is relative to each array's largest magnitude. With 0, the bits must be equal. */
function areClose(found: readonly Float32Array[], expected: readonly Float32Array[], tolerance: number): boolean {
  return expected.every((values, part) => {
    const others = found[part]!
    let largest = 0
    let error = 0
    for (let i = 0; i < values.length; i++) {
      if (tolerance === 0 && !Object.is(values[i], others[i])) return false
      largest = Math.max(largest, Math.abs(values[i]!))
      error = Math.max(error, Math.abs(values[i]! - others[i]!))
    }
    return error <= tolerance * largest
  })
}
