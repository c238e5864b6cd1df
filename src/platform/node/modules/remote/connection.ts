/** The client's side of remote instances (protocol.ts): this thread's connection to one owner. */
import { BroadcastChannel, MessageChannel, type MessagePort, receiveMessageOnPort, threadId } from 'node:worker_threads'
import { beforeCall } from '../../../../envs/python/life/instances.ts'
import { isLeaving } from '../../../../envs/python/life/threads.ts'
import { LEAVE_WATCH_MS } from '../../../../envs/python/limits.ts'
import { lentName } from '../../../../envs/source.ts'
import { GrapevineError } from '../../../../util/errors.ts'
import { showPrinted } from '../../../../util/prints.ts'
import { startWorker } from '../../entries/start-worker.ts'
import { LEARNER_HANG_MS } from '../../limits.ts'
import { restoredError } from '../../threads/thread-errors.ts'
import { sharedWords } from '../threaded/protocol.ts'
import { type Call, ENDED, type Greeting, MODULE, type OwnerData, type Port, PULSE, type Reply, WORDS } from './protocol.ts'

/** The milliseconds after which a call counts as hung in a thread that no watchdog guards. The margin lets a watchdog act first. */
const CALL_TIMEOUT_MS = LEARNER_HANG_MS + 5_000

type Answer = Exclude<Reply, { readonly printed: string }>

const connections = new Map<string, Connection>()

/** `file` is a module's path, whose owner is a new thread, or the name under which the user's program lends an environment. */
export function connectionTo(file: string): Connection {
  const known = connections.get(file) ?? new Connection(file)
  connections.set(file, known)
  return known
}

export class Connection {
  readonly #name: string
  readonly #words = sharedWords(WORDS)
  readonly #port: Port
  readonly #answers = new Map<number, Answer>()
  #queued: Call[] = []
  #calls = 0
  #instances = MODULE

  constructor(file: string) {
    this.#name = lentName(file) ?? file
    this.#port = lentName(file) === null ? toNewThread(file, this.#words) : toProgram(file, this.#words)
    // A reply arrives as an event if this thread's event loop runs before anything waits for the reply.
    this.#port.addEventListener('message', (event) => this.#take((event as MessageEvent<Reply>).data))
    this.#port.unref()
  }

  newInstance(): number {
    return ++this.#instances
  }

  /** Queues a call, and returns its id. The queue is sent by `flush`, or when a result is needed. */
  begin(instance: number, method: string, args: readonly unknown[]): number {
    this.#queued.push({ id: ++this.#calls, instance, method, args })
    return this.#calls
  }

  flush(): void {
    if (this.#queued.length > 0) this.#port.postMessage(this.#queued.splice(0))
  }

  /** Blocks until the call `id` of `method` has settled. Throws what the call threw, `environment_hung` and `environment_failed`. */
  result(id: number, method: string): unknown {
    this.flush()
    const answer = this.#answers.get(id) ?? this.#await(id, method)
    this.#answers.delete(id)
    if ('value' in answer) return answer.value
    const { code, message, stack } = answer.error
    throw code === null ? Object.assign(new Error(message), { stack }) : restoredError(answer.error)
  }

  call(instance: number, method: string, ...args: unknown[]): unknown {
    return this.result(this.begin(instance, method, args), method)
  }

  #await(id: number, method: string): Answer {
    const [words, port] = [this.#words, this.#port as MessagePort]
    for (const beganMs = performance.now(); ; ) {
      const [pulse, isEnded] = [Atomics.load(words, PULSE), Atomics.load(words, ENDED) === 1]
      for (let packet = receiveMessageOnPort(port); packet !== undefined; packet = receiveMessageOnPort(port)) this.#take(packet.message)
      const answer = this.#answers.get(id)
      if (answer !== undefined) return answer
      if (isLeaving()) beforeCall()
      if (isEnded) throw this.#failure('environment_failed', 'ended its thread; catch its errors, and leave out process.exit()')
      if (performance.now() - beganMs > CALL_TIMEOUT_MS)
        throw this.#failure(
          'environment_hung',
          `did not come back from ${method}() for ${CALL_TIMEOUT_MS / 1_000} s; let its promise settle`,
        )
      Atomics.wait(words, PULSE, pulse, LEAVE_WATCH_MS)
    }
  }

  #take(reply: Reply): void {
    if ('printed' in reply) showPrinted(reply.printed)
    else this.#answers.set(reply.id, reply)
  }

  #failure(code: string, what: string): GrapevineError {
    return new GrapevineError(code, 'local', `The environment ${this.#name} ${what}.`, { isFinal: true })
  }
}

function toNewThread(file: string, words: Int32Array): Port {
  const { port1, port2 } = new MessageChannel()
  const thread = startWorker('owner-worker', { workerData: { file, words, port: port2 } satisfies OwnerData, transferList: [port2] })
  // An exit is read from shared memory. Without a listener, an error would end this thread too.
  thread.on('error', () => undefined).unref()
  return port1
}

/** A BroadcastChannel reaches the program from any thread, but keeps no messages, so this waits until the program listens. */
function toProgram(lent: string, words: Int32Array): Port {
  const greeting: Greeting = { channel: `${lent} ${threadId}`, words }
  const [lobby, port] = [new BroadcastChannel(lent), new BroadcastChannel(greeting.channel)]
  lobby.postMessage(greeting)
  lobby.close()
  for (let ms = 0; ms < CALL_TIMEOUT_MS; ms += LEAVE_WATCH_MS) {
    if (Atomics.wait(words, PULSE, 0, LEAVE_WATCH_MS) !== 'timed-out') return port
    if (isLeaving()) beforeCall()
  }
  port.close()
  const message = `The environment ${lentName(lent)} lives in the program's thread, which has not answered for ${CALL_TIMEOUT_MS / 1_000} s; let its event loop run.`
  throw new GrapevineError('environment_hung', 'local', message)
}
