/** What a learner's thread and the thread that owns its GPU device (device-thread.ts) tell each other. */
import type { MessagePort } from 'node:worker_threads'

/** The indices of two shared words. One counts the messages sent, and the other flips between 0 and 1 with each answer. */
export const SENT = 0
export const ANSWERED = 1
/** The value of the word ANSWERED once the device has failed. The reason then waits on the port. */
export const FAILED = -1

/** A program's uniform buffer holds this many floats. */
export const NUMBERS = 32

export interface DeviceData {
  readonly port: MessagePort
  readonly words: Int32Array
  /** `GpuUse.index` */
  readonly index: number
}

/** The thread's first message, unless it fails. */
export interface Adapter {
  readonly name: string
  readonly isSoftware: boolean
  /** The number of GPUs that take turns. */
  readonly count: number
  /** The number of GPUs before this one that have the same name, and from which WebGPU therefore cannot tell it. */
  readonly twins: number
  /** The size of the largest buffer that a shader can read. */
  readonly mostBytes: number
}

/** One shader, and the number of workgroups that run it. */
export interface Dispatch {
  readonly code: string
  readonly grid: readonly [x: number, y: number]
}

/** Buffers and programs are named by numbers. Offsets are in bytes. */
export type Command =
  | { readonly kind: 'buffer'; readonly id: number; readonly bytes: number }
  | { readonly kind: 'program'; readonly id: number; readonly buffers: number; readonly dispatches: readonly Dispatch[] }
  | { readonly kind: 'free'; readonly id: number }
  | { readonly kind: 'write'; readonly id: number; readonly at: number; readonly values: Float32Array | Uint8Array }
  | { readonly kind: 'copy'; readonly id: number; readonly from: number }
  | { readonly kind: 'run'; readonly id: number; readonly buffers: readonly number[]; readonly numbers: readonly number[] }
  | { readonly kind: 'destroy' }

/** `into` must be in shared memory. */
export interface Read {
  readonly id: number
  readonly at: number
  readonly into: Float32Array
}

export interface Message {
  readonly commands: readonly Command[]
  /** What to read once the commands are done. Null if the sender does not wait for an answer. */
  readonly reads: readonly Read[] | null
}
