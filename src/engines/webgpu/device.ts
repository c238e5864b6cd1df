/**
 * A GPU device as a learner's thread sees it: a queue of commands for the thread that owns the device. Only `wait` blocks. Nothing throws
 * if the device fails. `wait` then returns false, `failure` says why, and later commands are dropped.
 */
import { once } from 'node:events'
import { MessageChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads'
import { ownEntry } from '../../util/own-files.ts'
import { newWorker } from '../../util/threads/new-worker.ts'
import { awaitWord, sharedWords } from '../../util/threads/shared.ts'
import { type Adapter, ANSWERED, type Command, type DeviceData, FAILED, type Message, type Read, SENT } from './commands.ts'

/** A device that has not answered for this long counts as lost. A software adapter may need a minute to compile and run a large network. */
const ANSWER_DEADLINE_MS = 120_000

/** Starts the device's thread, which ends with the calling one. Rejects with an Error whose message is the reason, as a clause. */
export async function openDevice(index: number): Promise<Device> {
  const { port1, port2 } = new MessageChannel()
  const workerData: DeviceData = { port: port2, words: sharedWords(2), index }
  const thread = newWorker(ownEntry('engines/webgpu/device-thread'), { workerData, transferList: [port2], name: 'gpu' })
  const [adapter] = await once(thread, 'message')
  thread.on('error', () => undefined).unref()
  return new Device(adapter, port1, workerData.words, () => void thread.terminate())
}

export class Device {
  readonly adapter: Adapter
  /** Why the device is no longer used, as a clause. */
  failure: string | null = null
  /** How often `wait` has returned true. */
  waits = 0
  /** What to do while the device still works, if it has to be given up. */
  readonly beforeLeaving = new Set<() => void>()
  readonly #port: MessagePort
  readonly #words: Int32Array
  readonly #stop: () => void
  #commands: Command[] = []
  #reads: Read[] = []
  #ids = 0

  constructor(adapter: Adapter, port: MessagePort, words: Int32Array, stop: () => void) {
    this.adapter = adapter
    this.#port = port
    this.#words = words
    this.#stop = stop
  }

  /** Creates a zeroed buffer, and returns its id. If the device cannot have one so large, it is given up; `what` names the contents. */
  buffer(bytes: number, what: string): number {
    const { mostBytes } = this.adapter
    const mib = (size: number): number => Math.ceil(size / 1_048_576)
    if (bytes > mostBytes) this.#leave(`${what} take ${mib(bytes)} MiB, and its largest buffer has ${mib(mostBytes)} MiB`)
    const id = this.newId()
    this.queue({ kind: 'buffer', id, bytes: Math.max(bytes, Float32Array.BYTES_PER_ELEMENT) })
    return id
  }

  newId(): number {
    return ++this.#ids
  }

  /** The values of a `write` are read when the queue is sent, and if they are in shared memory, at any time until the next `wait`. */
  queue(command: Command): void {
    if (this.failure === null) this.#commands.push(command)
  }

  /** Makes the next `wait` fill `into`, which must be in shared memory, from the buffer's byte `at` on. */
  read(id: number, at: number, into: Float32Array): void {
    if (this.failure === null && into.length > 0) this.#reads.push({ id, at, into })
  }

  /** Lets the device begin the queued commands. */
  send(): void {
    if (this.#commands.length > 0) this.#post(null)
  }

  /** Waits until all commands and reads are done. Returns false, with no read done, if the device has failed. */
  wait(): boolean {
    if (this.failure !== null) return false
    this.#post(this.#reads)
    this.#reads = []
    if (!awaitWord(this.#words, ANSWERED, (answered) => answered !== this.waits % 2, ANSWER_DEADLINE_MS)) {
      this.failure = `it has not answered for ${ANSWER_DEADLINE_MS / 1000} s`
      // A late answer would overwrite what the CPU has computed since.
      this.#stop()
    } else if (Atomics.load(this.#words, ANSWERED) === FAILED) this.failure = String(receiveMessageOnPort(this.#port)?.message)
    else this.waits++
    return this.failure === null
  }

  /** Destroys the device, whose thread then ends. To the networks, that is a loss like any other. */
  destroy(): void {
    this.queue({ kind: 'destroy' })
    this.send()
  }

  #leave(reason: string): void {
    for (const save of this.beforeLeaving) save()
    this.destroy()
    this.failure ??= reason
  }

  #post(reads: Message['reads']): void {
    this.#port.postMessage({ commands: this.#commands, reads } satisfies Message)
    this.#commands = []
    Atomics.add(this.#words, SENT, 1)
    Atomics.notify(this.#words, SENT)
  }
}
