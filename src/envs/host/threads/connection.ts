/** The calling side of a link (link.ts). While it waits, it shows what the other thread prints. */
import { MessageChannel, type Worker } from 'node:worker_threads'
import { showPrinted } from '../../../util/prints.ts'
import { drain, sharedWords } from '../../../util/threads/shared.ts'
import { restoredError } from '../../../util/threads/thread-errors.ts'
import { noteThrown } from '../../../util/thrown.ts'
import { beforeCall } from '../life/instances.ts'
import { LEAVE_WATCH_MS } from '../life/limits.ts'
import { isLeaving } from '../life/threads.ts'
import { ANSWERED, type Answer, ASKED, type Call, ENDED, LIFE, type Link, OPENING, type Reply, WORDS } from './link.ts'
import { type Starting, startWorker } from './start-worker.ts'

/** A check that runs while a caller waits for `method`, and throws to end the wait. It must throw once `life` is ENDED. */
export type GiveUp = (life: number, waitedMs: number, method: string) => void

/** The caller's end of a new link, and the end that is to be transferred to the other thread. */
export function newLink(pulse?: Int32Array) {
  const [{ port1, port2 }, words] = [new MessageChannel(), sharedWords(WORDS)]
  words[ASKED] = OPENING
  return { near: { port: port1, words } satisfies Link, far: { port: port2, words, ...(pulse && { pulse }) } satisfies Link }
}

/** Starts a thread, whose `workerData` holds `job` and its end of the link. The thread does not keep the process alive. */
export function startLinked(entry: string, job: object, options: Starting = {}): Link & { readonly thread: Worker } {
  const { near, far } = newLink()
  const thread = startWorker(entry, { ...options, workerData: { ...job, ...far }, transferList: [far.port] })
  // The caller learns of the thread's exit from shared memory. This listener only keeps an error there from ending this thread too.
  thread.on('error', () => undefined).unref()
  return { ...near, thread }
}

export class Connection {
  readonly #link: Link
  readonly #giveUp: GiveUp | undefined
  readonly #answers = new Map<number, Answer>()
  readonly #queued: Call[] = []
  #lastId = OPENING

  /** Without `giveUp`, ask for a result only once it `isDone`. */
  constructor(link: Link, giveUp?: GiveUp) {
    this.#link = link
    this.#giveUp = giveUp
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
    Atomics.store(words, ASKED, this.#lastId)
    Atomics.notify(words, ASKED)
  }

  /** Whether `result` would return at once for every call. */
  get isDone(): boolean {
    return Atomics.load(this.#link.words, ANSWERED) === this.#lastId || Atomics.load(this.#link.words, LIFE) === ENDED
  }

  /** Whether the other thread has ended, and left a call unanswered. */
  get isCutOff(): boolean {
    return Atomics.load(this.#link.words, LIFE) === ENDED && Atomics.load(this.#link.words, ANSWERED) !== this.#lastId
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

  #await(id: number, method: string): Answer | undefined {
    const { words } = this.#link
    // Sleeps are counted instead of reading a clock, so time in which the process was suspended does not count.
    for (let waitedMs = 0; ;) {
      const [life, answered] = [Atomics.load(words, LIFE), Atomics.load(words, ANSWERED)]
      this.listen()
      if (answered === this.#lastId || this.#answers.has(id) || this.#giveUp === undefined) return this.#answers.get(id)
      if (isLeaving()) beforeCall()
      this.#giveUp(life, waitedMs, method)
      if (Atomics.wait(words, ANSWERED, answered, LEAVE_WATCH_MS) === 'timed-out') waitedMs += LEAVE_WATCH_MS
    }
  }

  readonly #take = (reply: Reply): void => {
    if ('printed' in reply) showPrinted(reply.printed)
    else this.#answers.set(reply.id, reply)
  }
}
