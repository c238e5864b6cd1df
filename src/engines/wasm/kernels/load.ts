/**
 * Loads the compiled kernels from the .wasm files beside this module, which npm's prepare step builds from the folder assembly.
 * assembly/simd.ts describes the builds. An instance keeps all its state in the memory that it is given, and several threads may share one
 * memory.
 */

import { existsSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { GrapevineError } from '../../../util/errors.ts'
import { ownFile } from '../../../util/own-files.ts'
import { compileEagerly } from './compile.ts'
import { type NativeBuild, nativeImports, runsNatively } from './native.ts'
import { isFrom, sourcesDigest } from './sources.ts'

export type KernelBuild = 'relaxed' | 'deterministic' | 'wide' | NativeBuild

/** The functions that every build exports. Addresses are in bytes, and counts in floats. */
export interface KernelExports {
  /** Runs a kernel program (assembly/program.ts). */
  run(
    steps: number,
    once: number,
    count: number,
    chunk: number,
    parameters: number,
    observations: number,
    gradient: number,
    begin: number,
    end: number,
  ): void
  axpy(y: number, x: number, count: number, k: number): void
  /** `count` is a multiple of 8. */
  follow(y: number, x: number, count: number, k: number): void
  scaleChange(y: number, x: number, count: number, factor: number): void
  dot(x: number, y: number, count: number): number
  /** For the three optimisers, `count` is a multiple of 8, and the coefficients are in the order given in assembly/optimisers.ts. */
  sgd(parameters: number, gradient: number, velocity: number, count: number, coefficients: number): void
  rmsprop(parameters: number, gradient: number, square: number, count: number, coefficients: number): void
  adam(parameters: number, gradient: number, first: number, second: number, count: number, coefficients: number): void
  repack(direction: number, packed: number, plain: number, rows: number, columns: number, column: number, panel: number): void
}

export interface Kernels {
  readonly build: KernelBuild
  readonly memory: WebAssembly.Memory
  /** The compiled module. It can be sent to another thread, which then need not compile it again. */
  readonly module: WebAssembly.Module
  readonly exports: KernelExports
}

/** The native builds share one file, because they differ only in their imports. */
type KernelFile = Exclude<KernelBuild, NativeBuild> | 'native'

const modules = new Map<KernelFile, WebAssembly.Module | null>()

/**
 * Returns null if this machine cannot run the build. Throws GrapevineError `kernels_missing` if the build is missing or was compiled from
 * other sources.
 */
export function loadKernels(memory: WebAssembly.Memory, build: KernelBuild): Kernels | null {
  if (isNative(build) && !runsNatively(build)) return null
  const module = compiled(isNative(build) ? 'native' : build)
  return module === null ? null : { build, memory, module, exports: instantiate(module, memory, build) }
}

export function instantiate(module: WebAssembly.Module, memory: WebAssembly.Memory, build: KernelBuild): KernelExports {
  const native = isNative(build) ? nativeImports(build, memory) : {}
  return new WebAssembly.Instance(module, { env: { memory }, native }).exports as unknown as KernelExports
}

function isNative(build: KernelBuild): build is NativeBuild {
  return build === 'avx2' || build === 'avx512'
}

function compiled(build: KernelFile): WebAssembly.Module | null {
  const known = modules.get(build)
  if (known !== undefined) return known
  const bytes = read(build)
  const module = WebAssembly.validate(bytes) ? compileEagerly(bytes, build === 'wide' || build === 'native') : null
  modules.set(build, module)
  return module
}

function read(build: KernelFile): Uint8Array<ArrayBuffer> {
  const file = ownFile(`engines/wasm/kernels/kernels-${build}.wasm`)
  if (!existsSync(file)) throw missing(`The compiled kernels are missing at ${fileURLToPath(file)}`)
  const bytes = new Uint8Array(readFileSync(file))
  const digest = sourcesDigest()
  if (digest !== null && !isFrom(bytes, digest))
    throw missing(`The kernels at ${fileURLToPath(file)} were compiled from other sources than are here`)
  return bytes
}

function missing(what: string): GrapevineError {
  return new GrapevineError('kernels_missing', 'local', `${what}; run npm run build:kernels.`)
}
