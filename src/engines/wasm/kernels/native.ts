/**
 * Loads the addon with the native kernels (folder native), and provides its functions as imports of the native build. The addon is
 * optional. If it is outdated or does not load, or the CPU lacks the instructions, another build is used.
 */
import { existsSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { ownFile } from '../../../util/own-files.ts'
import { Heap } from './memory.ts'
import { isFrom, sourcesDigest } from './sources.ts'

export type NativeBuild = 'avx2' | 'avx512'

/** Each export takes a block of the kernels' memory, and returns a function that runs the call which is then in that block. */
type Addon = Partial<Record<NativeBuild, (block: Uint32Array) => () => void>>

export const ADDON_FILE: string = fileURLToPath(ownFile(`engines/wasm/kernels/kernels-${process.platform}-${process.arch}.node`))

/** The size of a call's block: its own address, the kernel's number, twelve fields, and the six axes of a matrix product with four each. */
const CALL_BYTES = 4 * (2 + 12 + 6 * 4)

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

/** The imports that assembly/native.ts declares, for one kernel instance. Each instance writes its calls into a block of its own. */
export function nativeImports(build: NativeBuild, memory: WebAssembly.Memory): WebAssembly.ModuleImports {
  opened ??= open()
  const bind = opened.addon[build]
  if (bind === undefined) return {}
  const address = new Heap(memory).allocate(CALL_BYTES)
  // A shared memory never moves when it grows, so the addon can keep the block's place.
  const block = new Uint32Array(memory.buffer, address, CALL_BYTES / 4)
  block[0] = address
  return { BLOCK: address, run: bind(block) }
}
