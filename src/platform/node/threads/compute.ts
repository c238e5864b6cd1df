/**
 * The Compute port: hashing, encoding and other passes over arrays. Arrays up to INLINE_PASS_BYTES are processed inline, and larger arrays
 * in one helper thread. The helper starts with the first large array and does not keep the process alive. If it crashes, its pending calls
 * reject and the next call starts a new helper.
 */

import type { Replica } from '../../../ports/replica.ts'
import type { TensorFile } from '../../../ports/tensors.ts'
import type { Compute, FrozenReplica, Pass } from '../../../ports/workers.ts'
import { sealTensors } from '../../../store/formats/sealed-tensors.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { arrayBytes, Garbage, markSeldom } from '../../../util/garbage.ts'
import { takeMadeBytes } from '../../../util/memory.ts'
import { parameterDigest } from '../../../util/sha256.ts'
import { shared } from '../../../util/threads/shared.ts'
import { chunkDigests, freezeReplica } from '../../../wire/frozen.ts'
import type { ComputeCalls } from '../entries/compute-worker.ts'
import { INLINE_PASS_BYTES, PASSED_GARBAGE_BYTES } from '../limits.ts'
import { CalledThread, type CallOptions, type ThreadFailure } from './called-thread.ts'
import type { ResultOf } from './serve-calls.ts'

export class ThreadCompute implements Compute {
  readonly #garbage = new Garbage(PASSED_GARBAGE_BYTES, { all: true })
  #helper: CalledThread<ComputeCalls> | null = null
  #stopped = false

  async digest(values: Float32Array): Promise<Uint8Array> {
    if (values.byteLength <= INLINE_PASS_BYTES) return parameterDigest(values)
    return this.#ask('digest', [shared(values)])
  }

  async chunkDigests(bytes: Uint8Array, chunkBytes: number): Promise<readonly Uint8Array[]> {
    if (bytes.length <= INLINE_PASS_BYTES) return chunkDigests(bytes, chunkBytes)
    return this.#ask('chunkDigests', [shared(bytes), chunkBytes])
  }

  async freeze(replica: Replica): Promise<FrozenReplica> {
    const { parameters, target } = replica
    if (parameters.byteLength + (target?.byteLength ?? 0) <= INLINE_PASS_BYTES) return freezeReplica(replica)
    const handed = { ...replica, parameters: shared(parameters), target: target === null ? null : shared(target) }
    return this.#ask('freeze', [handed])
  }

  async sealTensors(file: TensorFile): Promise<readonly Uint8Array[]> {
    const arrays = Object.values(file.tensors).map(({ data }) => data)
    if (arrays.reduce((sum, { byteLength }) => sum + byteLength, 0) <= INLINE_PASS_BYTES) return [sealTensors(file)]
    const buffers = new Set(arrays.map(({ buffer }) => buffer))
    const own = [...buffers].filter((buffer): buffer is ArrayBuffer => buffer instanceof ArrayBuffer)
    return this.#ask('sealTensors', [file], { transfer: own })
  }

  async pass<I, O>(pass: Pass<I, O>, input: I, bytes: number): Promise<O> {
    if (bytes <= INLINE_PASS_BYTES) return pass.run(input)
    const { result, madeBytes } = await this.#thread().call('pass', [pass.name, input])
    this.#garbage.add(madeBytes + takeMadeBytes())
    return result as O
  }

  async stop(): Promise<void> {
    this.#stopped = true
    await this.#helper?.terminate()
  }

  async #ask<Name extends keyof ComputeCalls>(
    name: Name,
    args: Parameters<ComputeCalls[Name]>,
    options?: CallOptions,
  ): Promise<ResultOf<ComputeCalls, Name>['result']> {
    const { result } = await this.#thread().call(name, args, options)
    // Count garbage here too: a peer that has nobody to average with never calls `pass`, but still copies its parameters for heartbeats,
    // joiners and checkpoints.
    this.#garbage.add(arrayBytes(result) + takeMadeBytes())
    return result
  }

  #thread(): CalledThread<ComputeCalls> {
    if (this.#stopped) throw lost({ kind: 'ended' })
    if (this.#helper === null || this.#helper.isOver) {
      markSeldom()
      this.#helper = new CalledThread('compute-worker', { name: 'helper' }, lost)
    }
    return this.#helper
  }
}

function lost(failure: ThreadFailure): GrapevineError<'helper_lost'> {
  const reason = failure.kind === 'threw' ? failure.message : failure.kind === 'ended' ? 'this peer is stopping' : 'it ended by itself'
  return new GrapevineError('helper_lost', 'local', `The helper thread did not finish its work because ${reason}.`, { reason })
}
