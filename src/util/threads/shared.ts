/** How threads talk without their event loops: through shared memory, and by reading a port synchronously. */
import { type BroadcastChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads'

export type Port = MessagePort | BroadcastChannel

export function sharedWords(count: number): Int32Array {
  return new Int32Array(new SharedArrayBuffer(count * Int32Array.BYTES_PER_ELEMENT))
}

/** Returns the array in shared memory, so that a message can pass it without a copy. It is copied only if it is not shared yet. */
export function shared<T extends ArrayBufferView>(array: T): T {
  if (array.buffer instanceof SharedArrayBuffer) return array
  const bytes = new Uint8Array(new SharedArrayBuffer(array.byteLength))
  bytes.set(new Uint8Array(array.buffer, array.byteOffset, array.byteLength))
  return Reflect.construct(array.constructor, [bytes.buffer])
}

/** A shallow copy of `fields` whose typed arrays are in shared memory. */
export function withSharedArrays<T extends object>(fields: T): T {
  return Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, ArrayBuffer.isView(value) ? shared(value) : value])) as T
}

/** Passes each waiting message to `take`, in order. Node accepts a BroadcastChannel here, although its type declarations do not. */
export function drain<Message>(port: Port, take: (message: Message) => void): void {
  for (let packet = receiveMessageOnPort(port as MessagePort); packet; packet = receiveMessageOnPort(port as MessagePort))
    take(packet.message)
}

/** A waiting thread spins this many times (about 100 microseconds) before it sleeps, because a wake-up often takes longer than the wait. */
const SPINS = 20_000

/** Waits until `good` is true of the word at `place`. Returns false if `deadlineMs` passes without a wake-up. */
export function awaitWord(words: Int32Array, place: number, good: (value: number) => boolean, deadlineMs?: number): boolean {
  for (let i = 0; i < SPINS; i++) if (good(Atomics.load(words, place))) return true
  for (;;) {
    const seen = Atomics.load(words, place)
    if (good(seen)) return true
    if (Atomics.wait(words, place, seen, deadlineMs) === 'timed-out') return false
  }
}
