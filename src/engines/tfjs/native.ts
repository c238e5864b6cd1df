/**
 * Loads native TensorFlow, and runs those of its operations that TensorFlow.js does not offer: fused gradients, variables and optimiser
 * steps.
 */
import { createRequire } from 'node:module'
import { join } from 'node:path'
import util from 'node:util'
import type { Tensor } from '@tensorflow/tfjs'
import { messageOf } from '../../util/errors.ts'

type Tfjs = typeof import('@tensorflow/tfjs')

interface Attribute {
  readonly name: string
  readonly type: number
  readonly value: unknown
}

/** The part of tfjs-node's backend that we use. */
interface NodeBackend {
  readonly isUsingGpuDevice: boolean
  readonly binding: Readonly<Record<'TF_FLOAT' | `TF_ATTR_${'TYPE' | 'SHAPE' | 'STRING' | 'BOOL'}`, number>>
  executeMultipleOutputs(operation: string, attributes: readonly Attribute[], inputs: readonly Tensor[], outputs: number): Tensor[]
}

/** TensorFlow's reserved name for a variable that shares nothing and is freed with its handle. */
const ANONYMOUS_VARIABLE = 'cd2c89b7-88b7-44c8-ad83-06c2a9158347'

/** All operations are on float32. Their results belong to the current `tidy`, and no gradient tape sees them. */
export class NativeOperations {
  readonly usesGpu: boolean
  readonly #backend: NodeBackend
  readonly #floatTypeAttribute: Attribute
  readonly #floatDtypeAttribute: Attribute

  constructor(backend: NodeBackend) {
    this.usesGpu = backend.isUsingGpuDevice
    this.#backend = backend
    this.#floatTypeAttribute = { name: 'T', type: backend.binding.TF_ATTR_TYPE, value: backend.binding.TF_FLOAT }
    this.#floatDtypeAttribute = { ...this.#floatTypeAttribute, name: 'dtype' }
  }

  run(operation: string, ...inputs: readonly Tensor[]): Tensor {
    return this.#backend.executeMultipleOutputs(operation, [this.#floatTypeAttribute], inputs, 1)[0]!
  }

  product(a: Tensor, b: Tensor, transposed?: 'a' | 'b'): Tensor {
    const flags = transposed ? [{ name: `transpose_${transposed}`, type: this.#backend.binding.TF_ATTR_BOOL, value: true }] : []
    return this.#backend.executeMultipleOutputs('MatMul', [this.#floatTypeAttribute, ...flags], [a, b], 1)[0]!
  }

  /**
   * Creates a variable and returns its handle. The variable shares memory with `value` and with the results of `read`; `update` copies on
   * write while those tensors exist.
   */
  variable(value: Tensor): Tensor {
    const { TF_ATTR_SHAPE, TF_ATTR_STRING } = this.#backend.binding
    const shape = { name: 'shape', type: TF_ATTR_SHAPE, value: value.shape }
    const name = { name: 'shared_name', type: TF_ATTR_STRING, value: ANONYMOUS_VARIABLE }
    const handle = this.#backend.executeMultipleOutputs('VarHandleOp', [this.#floatDtypeAttribute, shape, name], [], 1)[0]!
    this.#backend.executeMultipleOutputs('AssignVariableOp', [this.#floatDtypeAttribute], [handle, value], 0)
    return handle
  }

  read(variable: Tensor): Tensor {
    return this.#backend.executeMultipleOutputs('ReadVariableOp', [this.#floatDtypeAttribute], [variable], 1)[0]!
  }

  /** Runs an operation that modifies the variables among its inputs. */
  update(operation: string, ...inputs: readonly Tensor[]): void {
    this.#backend.executeMultipleOutputs(operation, [this.#floatTypeAttribute], inputs, 0)
  }
}

export interface LoadedNative {
  /** Null if no package could be loaded. */
  readonly operations: NativeOperations | null
  /** Each package that failed, with its cause. */
  readonly failures: readonly string[]
}

/**
 * Loads the first working package in `folders`. The package may bring its own copy of TensorFlow.js; all copies share one registry of
 * backends.
 */
export function loadNative(tf: Tfjs, folders: readonly string[]): LoadedNative {
  const failures: string[] = []
  for (const folder of folders) {
    try {
      return { operations: loadPackage(tf, folder), failures }
    } catch (error) {
      failures.push(
        `${folder} cannot be loaded (${messageOf(error)
          .split('\n')[0]!
          .replace(/[.\s]+$/, '')})`,
      )
    }
  }
  return { operations: null, failures }
}

function loadPackage(tf: Tfjs, folder: string): NativeOperations {
  const load = createRequire(join(folder, 'index.js'))
  const { version } = load('./package.json') as { version: string }
  if (Number.parseInt(version, 10) !== Number.parseInt(tf.version_core, 10))
    throw new Error(`its version ${version} does not match TensorFlow.js ${tf.version_core}`)
  // tfjs-node 4.22 calls two functions that are deprecated in Node 22 and gone since Node 23.
  Object.assign(util, { isNullOrUndefined: (value: unknown) => value === null || value === undefined, isArray: Array.isArray })
  load(folder)
  const backend = tf.findBackend('tensorflow')
  if (backend == null) {
    if (tf.findBackendFactory('tensorflow') != null) tf.removeBackend('tensorflow')
    throw new Error('its backend does not start')
  }
  return new NativeOperations(backend as unknown as NodeBackend)
}
