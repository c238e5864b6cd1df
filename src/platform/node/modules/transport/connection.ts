/**
 * The calling side (the client) of the link to a thread that runs a module's code (the host); see protocol.ts. While the client waits, it
 * forwards the host's printed output and faults, and reports the calls of the host's instances to the hang watchdog. So a hung host looks
 * like a hung instance in the client's thread.
 */
import { MessageChannel, type Worker, type WorkerOptions } from 'node:worker_threads'
import { beforeCall } from '../../../../envs/life/instances.ts'
import { isLeaving } from '../../../../envs/life/threads.ts'
import { LEAVE_WATCH_MS } from '../../../../envs/python/limits.ts'
import type { FaultTeller } from '../../../../envs/types.ts'
import { showPrinted } from '../../../../util/prints.ts'
import { drain, sharedWords } from '../../../../util/threads/shared.ts'
import { noteThrown } from '../../../../util/thrown.ts'
import { startWorker } from '../../entries/start-worker.ts'
import { restoredError } from '../../threads/thread-errors.ts'
import { ANSWERED, type Answer, ASKED, CALLS, type Call, ENDED, LIFE, type Link, OPENING, type Reply, STEPS, WORDS } from './protocol.ts'

/**
 * A check that runs while a client waits for `method`, and throws to end the wait. The check must throw once the host's `life` is ENDED.
 */
export type GiveUp = (life: number, waitedMs: number, method: string) => void

/** Starts a host thread, whose `workerData` holds `job` and the host's end of the link. The thread does not keep the process alive. */
export function startHost(entry: string, job: object, options: WorkerOptions = {}): Link & { readonly thread: Worker } {
  const [{ port1, port2 }, words] = [new MessageChannel(), sharedWords(WORDS)]
  words[ASKED] = OPENING
  const thread = startWorker(entry, { ...options, workerData: { ...job, words, port: port2 }, transferList: [port2] })
  // The client learns of the host's exit from shared memory. This listener only keeps an error in the host from ending this thread too.
  thread.on('error', () => undefined).unref()
  return { port: port1, words, thread }
}

export class Connection {
  readonly #link: Link
  readonly #giveUp: GiveUp
  readonly #faults: FaultTeller | undefined
  readonly #answers = new Map<number, Answer>()
  readonly #queued: Call[] = []
  #lastId = OPENING
  #calls = 0
  #steps = 0
  /** When the last call was sent, or the host was last seen to call an instance. */
  #movedAtMs = 0

  constructor(link: Link, giveUp: GiveUp, faults?: FaultTeller) {
    this.#link = link
    this.#giveUp = giveUp
    this.#faults = faults
  }

  /** Also receives the replies that arrive while this thread's event loop runs. A BroadcastChannel without a listener would drop them. */
  listenToEvents(): void {
    this.#link.port.addEventListener('message', (event) => this.#take((event as MessageEvent<Reply>).data))
    this.#link.port.unref()
  }

  /**
   * Queues a call, and returns its id. Without `call`, the call is only counted and no message is sent, which an environment thread takes
   * as a step. The queue is sent by `flush`, or when a result is needed.
   */
  begin(call?: Omit<Call, 'id'>): number {
    this.#lastId = (this.#lastId + 1) | 0
    if (call !== undefined) this.#queued.push({ id: this.#lastId, ...call })
    return this.#lastId
  }

  flush(): void {
    const { port, words } = this.#link
    if (words[ASKED] === this.#lastId) return
    if (this.#queued.length > 0) port.postMessage(this.#queued.splice(0))
    this.#movedAtMs = performance.now()
    Atomics.store(words, ASKED, this.#lastId)
    Atomics.notify(words, ASKED)
  }

  /** Whether `result` would return at once for every call. */
  get isDone(): boolean {
    return Atomics.load(this.#link.words, ANSWERED) === this.#lastId || Atomics.load(this.#link.words, LIFE) === ENDED
  }

  /** Blocks until the call `id`, by default the last one, has settled. Throws what the call or `giveUp` threw. */
  result(id = this.#lastId, method = ''): unknown {
    this.flush()
    const answer = this.#answers.get(id) ?? this.#await(id, method)
    this.#answers.delete(id)
    if (answer === undefined || 'value' in answer) return answer?.value
    const { code, message, name, stack, thrownId } = answer.error
    if (code !== null) throw restoredError(answer.error)
    const error = Object.assign(new Error(message), { name, stack, thrownId })
    // Do not record an error from `close`, because it would replace the fault that caused the instance to be closed.
    throw method === 'close' ? error : noteThrown(error)
  }

  /** Handles the replies that have arrived, without blocking. */
  listen(): void {
    drain(this.#link.port, this.#take)
  }

  /**
   * Handles the replies that have arrived, and reports the host's progress to the hang watchdog. Returns the time, on the clock of
   * `performance.now()`, at which a call was last sent or the host last made progress.
   */
  look(): number {
    const { words } = this.#link
    this.listen()
    const calls = Atomics.load(words, CALLS)
    if (calls !== this.#calls) this.#movedAtMs = performance.now()
    if (calls !== this.#calls || isLeaving()) beforeCall()
    this.#calls = calls
    for (const steps = Atomics.load(words, STEPS); this.#steps !== steps; this.#steps = (this.#steps + 1) | 0) this.#faults?.stepped?.()
    return this.#movedAtMs
  }

  #await(id: number, method: string): Answer | undefined {
    const { words } = this.#link
    // Sleeps are counted instead of reading a clock, so time in which the process was suspended does not count.
    for (let waitedMs = 0; ;) {
      const [life, answered] = [Atomics.load(words, LIFE), Atomics.load(words, ANSWERED)]
      this.look()
      if (answered === this.#lastId || this.#answers.has(id)) return this.#answers.get(id)
      this.#giveUp(life, waitedMs, method)
      if (Atomics.wait(words, ANSWERED, answered, LEAVE_WATCH_MS) === 'timed-out') waitedMs += LEAVE_WATCH_MS
    }
  }

  readonly #take = (reply: Reply): void => {
    if ('printed' in reply) showPrinted(reply.printed)
    else if ('fault' in reply) this.#faults?.tell(reply.fault)
    else this.#answers.set(reply.id, reply)
  }
}
