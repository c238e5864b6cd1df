/**
 * Loads the addon with the native kernels (folder native), and provides its functions as imports of the native build. The addon is
 * optional. If it is outdated or does not load, or the CPU lacks the instructions, another build is used.
 */
import { existsSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { ownFile } from '../../../util/own-files.ts'
import { isFrom, sourcesDigest } from './sources.ts'

export type NativeBuild = 'avx2' | 'avx512'

type Addon = Partial<Record<NativeBuild, (memory: Uint8Array, call: Uint32Array) => void>>

export const ADDON_FILE: string = fileURLToPath(ownFile(`engines/wasm/kernels/kernels-${process.platform}-${process.arch}.node`))

/** The layout of a call's arguments: the kernel's number and ten fields, followed by the axes of a matrix product. */
const CALL_WORDS = 11
const AXES = 6
const AXIS_WORDS = 4

/** Why no native build can run here. */
export type NativeObstacle = 'platform' | 'not in package' | 'not compiled' | 'forbidden' | 'unloadable' | 'cpu'

/** Whether the addon can be compiled for this system. */
export const HAS_NATIVE_KERNELS: boolean = process.platform === 'linux' && process.arch === 'x64'

let opened: { readonly addon: Addon; readonly obstacle: NativeObstacle | null } | undefined

export function runsNatively(build: NativeBuild): boolean {
  opened ??= open()
  return build in opened.addon
}

/** The reason why no native build can run here, or null if one can. */
export function nativeObstacle(): NativeObstacle | null {
  opened ??= open()
  return opened.obstacle
}

function open(): NonNullable<typeof opened> {
  const without = (obstacle: NativeObstacle) => ({ addon: {}, obstacle })
  if (!HAS_NATIVE_KERNELS) return without('platform')
  const module = { exports: {} }
  try {
    const digest = sourcesDigest()
    if (!existsSync(ADDON_FILE)) return without(digest === null ? 'not in package' : 'not compiled')
    if (digest !== null && !isFrom(readFileSync(ADDON_FILE), digest)) return without('not compiled')
    process.dlopen(module, ADDON_FILE)
  } catch (error) {
    return without((error as NodeJS.ErrnoException).code === 'ERR_DLOPEN_DISABLED' ? 'forbidden' : 'unloadable')
  }
  return { addon: module.exports, obstacle: 'avx2' in module.exports ? null : 'cpu' }
}

/** The imports that assembly/native.ts declares, for one kernel instance. */
export function nativeImports(build: NativeBuild, memory: WebAssembly.Memory): WebAssembly.ModuleImports {
  opened ??= open()
  const run = opened.addon[build]
  if (run === undefined) return {}
  // A shared memory never moves when it grows, so a view of its first byte gives the addon a permanent base address.
  const start = new Uint8Array(memory.buffer, 0, 1)
  const words = new Uint32Array(CALL_WORDS + AXES * AXIS_WORDS)
  return {
    setAxis(axis: number, step: number, period: number, jump: number, table: number): void {
      const at = CALL_WORDS + axis * AXIS_WORDS
      words[at] = step
      words[at + 1] = period
      words[at + 2] = jump
      words[at + 3] = table
    },
    call(...given: number[]): void {
      for (let i = 0; i < CALL_WORDS; i++) words[i] = given[i]!
      run(start, words)
    },
  }
}
