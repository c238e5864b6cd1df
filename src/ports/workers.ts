/** Runs work that must not block the caller: in threads in the daemon, and inline in the simulator. */
import type { ReplicaEvaluator } from './evaluator.ts'
import type { Learner } from './learner.ts'
import type { LearnerSettings } from './learner-settings.ts'
import type { ProgramSpec } from './program.ts'
import type { Replica } from './replica.ts'
import type { TensorFile } from './tensors.ts'

/**
 * Operations on large arrays, each of which may run in a helper thread. Arrays may be transferred to that thread, so the caller must use
 * the returned ones.
 */
export interface Compute {
  /** SHA-256 of the little-endian bytes of `values`. */
  digest(values: Float32Array): Promise<Uint8Array>
  /** SHA-256 of each `chunkBytes` piece of `bytes`. */
  chunkDigests(bytes: Uint8Array, chunkBytes: number): Promise<readonly Uint8Array[]>
  /**
   * Encodes a safetensors file with a checksum, in consecutive pieces. The arrays of `file` may be transferred or become pieces, and must
   * not be used afterwards.
   */
  sealTensors(file: TensorFile): Promise<readonly Uint8Array[]>
  /** Serialises and hashes a replica for download. `replica` is not modified, and is not read after the promise settles. */
  freeze(replica: Replica): Promise<FrozenReplica>
  /**
   * Runs a pass from average/threaded-passes.ts on `input`. It uses a helper thread if `bytes`, the amount of data that the pass reads, is
   * large.
   */
  pass<I, O>(pass: Pass<I, O>, input: I, bytes: number): Promise<O>
}

/** A named pure function whose input and output can be structured-cloned. */
export interface Pass<I, O> {
  readonly name: string
  readonly run: (input: I) => O
}

export interface FrozenReplica {
  readonly body: Uint8Array
  /** SHA-256 of each piece of the body (see wire/state.ts). */
  readonly chunks: readonly Uint8Array[]
  /** SHA-256 of the parameters. */
  readonly parameterDigest: Uint8Array
}

export interface Workers {
  learner(settings: LearnerSettings): Promise<Learner>
  /** Wraps the training loop that started this peer as the learner of a run with `spec`. Absent if no training loop started it. */
  program?(spec: ProgramSpec): Promise<Learner>
  /** Creates an evaluator for the replicas of a learner with these settings. */
  evaluator(settings: LearnerSettings): ReplicaEvaluator
  readonly compute: Compute
  /** The memory that this peer may use if the user gave no limit. Absent if it is unknown. */
  readonly memoryBytes?: number
  stop(): Promise<void>
}
