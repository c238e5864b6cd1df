/**
 * The compiled kernels: builds of src/engines/wasm/kernels/assembly (what sets them apart: assembly/simd.ts), loaded from the files beside this module,
 * which npm's prepare step makes. Instances hold no state: all of it lies in the memory they are given, and several threads may run on one memory.
 */

import { existsSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { GrapevineError } from '../../../util/errors.ts'
import { ownFile } from '../../../util/own-files.ts'
import { compileEagerly } from './compile.ts'
import { type NativeBuild, nativeImports, runsNatively } from './native.ts'
import { isFrom, sourcesDigest } from './sources.ts'

export type KernelBuild = 'relaxed' | 'deterministic' | 'wide' | NativeBuild

/** Addresses in bytes, counts in floats. */
export interface KernelExports {
  /** Walks a program (assembly/program.ts). */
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
  dot(x: number, y: number, count: number): number
  /** Counts are multiples of 8; coefficients in the order of assembly/optimisers.ts. */
  sgd(parameters: number, gradient: number, velocity: number, count: number, coefficients: number): void
  rmsprop(parameters: number, gradient: number, square: number, count: number, coefficients: number): void
  adam(parameters: number, gradient: number, first: number, second: number, count: number, coefficients: number): void
  repack(direction: number, packed: number, plain: number, rows: number, columns: number, column: number, panel: number): void
}

export interface Kernels {
  readonly build: KernelBuild
  readonly memory: WebAssembly.Memory
  /** May be sent to another thread, which then need not compile it again. */
  readonly module: WebAssembly.Module
  readonly exports: KernelExports
}

/** The native builds differ only in what they import. */
type KernelFile = Exclude<KernelBuild, NativeBuild> | 'native'

const modules = new Map<KernelFile, WebAssembly.Module | null>()

/** null: this machine cannot run that build. Throws GrapevineError `kernels_missing` when it was never made, or made from other sources. */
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
