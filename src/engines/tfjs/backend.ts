/**
 * Loads TensorFlow.js with the best available backend: `tensorflow` (native, from an optional package), else `wasm`, else `cpu`. Each
 * thread has one TensorFlow.js with one current backend, so `use` must make ours current before each pass.
 */

import { createRequire } from 'node:module'
import { dirname, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { BackendName } from '../../ports/learner-settings.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { IS_SOURCE, ownFile } from '../../util/own-files.ts'
import { withoutNewErrorListeners } from '../../util/process-listeners.ts'
import { configureNative, nativePackages } from '../../util/tensorflow-installation.ts'
import { BACKEND_NAMES } from '../capabilities.ts'
import { completeNativeBackend, completeWasmBackend } from './kernels.ts'
import { type LoadedNative, loadNative, type NativeOperations } from './native.ts'

export type Tfjs = typeof import('@tensorflow/tfjs')

export interface TfjsBackend {
  readonly tf: Tfjs
  readonly name: BackendName
  readonly usesGpu: boolean
  /** The native fused operations. Null on other backends, and in deterministic runs, whose rounding must not change between releases. */
  readonly native: NativeOperations | null
  /** Why installed backends that would have been preferred do not work. */
  readonly failures: readonly string[]
  use(): void
}

/**
 * The command that installs the native backend. In a git clone of Grapevine, npm skips an optional peer dependency unless it is requested
 * as another kind of dependency.
 */
export const INSTALL_NATIVE = `npm install ${IS_SOURCE ? '--no-save --save-dev ' : ''}@tensorflow/tfjs-node`

let loaded: LoadedNative = { operations: null, failures: [] }

/** Loads the backend `wanted`, or by default the first one that works. Throws `engine_unavailable` if that fails. */
export async function loadBackend(wanted?: BackendName, deterministic = false): Promise<TfjsBackend> {
  const { default: tf } = await import('@tensorflow/tfjs')
  // Drops the cpu backend's banner, and the warnings about a second copy of the library.
  tf.enableProdMode()
  const failures: string[] = []
  for (const name of wanted === undefined ? BACKEND_NAMES : [wanted]) {
    try {
      const native = name === 'tensorflow' ? registerNative(tf, deterministic, failures) : null
      if (name === 'tensorflow' && native === null) continue
      if (name === 'wasm') await registerWasm(tf)
      if (await withoutNewErrorListeners(() => tf.setBackend(name)))
        return { tf, name, usesGpu: native?.usesGpu === true, native: deterministic ? null : native, failures, use: () => use(tf, name) }
      failures.push(`the backend ${name} does not start`)
    } catch (error) {
      failures.push(`the backend ${name} does not start (${messageOf(error).split('\n')[0]})`)
    }
  }
  throw unavailable(wanted, failures)
}

function unavailable(wanted: BackendName | undefined, failures: readonly string[]): GrapevineError {
  const what = wanted === undefined ? flag('engine', 'tfjs') : flag('backend', wanted)
  const why =
    failures.length > 0
      ? `${failures.join('; ')}. Install it again`
      : `@tensorflow/tfjs-node is not installed in the working folder, beside the network module or Grapevine, or globally. Run "${INSTALL_NATIVE}"`
  return new GrapevineError('engine_unavailable', 'local', `${what} cannot be used here: ${why}, or leave ${what} out.`)
}

function registerNative(tf: Tfjs, deterministic: boolean, failures: string[]): NativeOperations | null {
  if (loaded.operations === null) {
    configureNative({ deterministic })
    loaded = loadNative(tf, nativePackages())
    if (loaded.operations !== null) completeNativeBackend(tf)
  }
  failures.push(...loaded.failures)
  return loaded.operations
}

async function registerWasm(tf: Tfjs): Promise<void> {
  const wasm = await import('@tensorflow/tfjs-backend-wasm')
  wasm.setWasmPaths(binaries() + sep)
  completeWasmBackend(tf)
}

/** The folder of the backend's .wasm files. In the published package they are beside this module. */
function binaries(): string {
  if (!IS_SOURCE) return fileURLToPath(ownFile('engines/tfjs/'))
  return dirname(createRequire(import.meta.url).resolve('@tensorflow/tfjs-backend-wasm'))
}

/** An initialised backend becomes current synchronously, so the promise of `setBackend` can be ignored. */
function use(tf: Tfjs, name: BackendName): void {
  if (tf.getBackend() !== name) void tf.setBackend(name)
}
