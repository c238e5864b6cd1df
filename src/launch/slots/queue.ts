/**
 * Hands each job to the next free slot of several machines. A machine that is lost gives its jobs back, and they go first to the next free
 * slot. The launcher logs in to such a machine again while jobs remain. This file reaches machines only through `Machine`.
 */
import type { Clock } from '../../ports/clock.ts'
import { JOB_LOSSES, RESTARTS } from '../limits.ts'

/** How a job ended. A job that is `lost` did not fail by itself, and may run again. */
export type Outcome<Answer> = { readonly answer: Answer } | { readonly failure: string } | { readonly lost: string }

/** One connection to a machine. No method throws. */
export interface Connection<Job, Answer> {
  readonly slots: number
  readonly isLost: boolean
  /** Whether the machine is lost for good. */
  readonly isUnfit: boolean
  run(job: Job): Promise<Outcome<Answer>>
  /** Ends the running jobs, and resolves when their processes are gone. It may be called several times. */
  close(): Promise<void>
}

export interface Machine<Job, Answer> {
  readonly name: string
  /** Resolves with null if the machine cannot be used, or once `signal` aborts. `isAgain` is true after the machine was lost. */
  connect(signal: AbortSignal, isAgain: boolean): Promise<Connection<Job, Answer> | null>
}

export interface QueueListener<Job, Answer> {
  /** Called whenever the number of slots of all connected machines changes. */
  slots(count: number): void
  began(job: Job, machine: string): void
  /** Called for each job that began, unless the queue was aborted first. A job that is `lost` waits for another slot. */
  ended(job: Job, machine: string, outcome: Outcome<Answer>): void
}

export class JobQueue<Job, Answer> {
  readonly #waiting: Job[]
  readonly #listener: QueueListener<Job, Answer>
  readonly #clock: Pick<Clock, 'sleep'>
  readonly #losses = new Map<Job, number>()
  readonly #over = new AbortController()
  /** Resolved, and replaced, whenever an idle slot has a reason to look at the queue again. */
  #changed = Promise.withResolvers<void>()
  #unfinished: number
  #slots = 0

  constructor(jobs: readonly Job[], listener: QueueListener<Job, Answer>, clock: Pick<Clock, 'sleep'>) {
    this.#waiting = [...jobs]
    this.#unfinished = jobs.length
    this.#listener = listener
    this.#clock = clock
  }

  /**
   * Resolves when all jobs have ended, when no machine is left, or when `signal` has aborted. All connections are closed by then. Rejects
   * with an error that the listener throws.
   */
  async run(machines: readonly Machine<Job, Answer>[], signal: AbortSignal): Promise<void> {
    if (this.#unfinished === 0 || signal.aborted) return
    const end = () => this.#end()
    signal.addEventListener('abort', end)
    const served = await Promise.allSettled(machines.map((machine) => this.#serve(machine)))
    signal.removeEventListener('abort', end)
    for (const one of served) if (one.status === 'rejected') throw one.reason
  }

  async #serve(machine: Machine<Job, Answer>): Promise<void> {
    let connection = await machine.connect(this.#over.signal, false)
    for (let returns = 0; connection !== null; returns++) {
      await this.#fill(machine.name, connection)
      connection = returns < RESTARTS.most && !connection.isUnfit ? await this.#reconnect(machine) : null
    }
  }

  async #reconnect(machine: Machine<Job, Answer>): Promise<Connection<Job, Answer> | null> {
    const { signal } = this.#over
    for (let attempt = 0; attempt < RESTARTS.attempts && !signal.aborted; attempt++) {
      // The wait rejects if the queue ends meanwhile.
      await this.#clock.sleep(Math.min(RESTARTS.lastMs, RESTARTS.firstMs * 2 ** attempt), signal).catch(() => undefined)
      const connection = signal.aborted ? null : await machine.connect(signal, true)
      if (connection !== null) return connection
    }
    return null
  }

  /** Keeps the slots of one connection busy until it is lost or the queue ends. */
  async #fill(name: string, connection: Connection<Job, Answer>): Promise<void> {
    const close = () => void connection.close()
    this.#over.signal.addEventListener('abort', close)
    this.#slots += connection.slots
    try {
      this.#listener.slots(this.#slots)
      await Promise.all(Array.from({ length: connection.slots }, () => this.#work(name, connection)))
      this.#slots -= connection.slots
      this.#listener.slots(this.#slots)
    } catch (error) {
      this.#end()
      throw error
    } finally {
      this.#over.signal.removeEventListener('abort', close)
      await connection.close()
    }
  }

  async #work(name: string, connection: Connection<Job, Answer>): Promise<void> {
    while (!this.#over.signal.aborted && !connection.isLost) {
      const job = this.#waiting.shift()
      if (job === undefined) await this.#changed.promise
      else {
        this.#listener.began(job, name)
        this.#take(job, name, await connection.run(job))
      }
    }
  }

  #take(job: Job, name: string, outcome: Outcome<Answer>): void {
    // After an abort, only an answer counts, because the abort itself may have caused any other outcome.
    if (this.#over.signal.aborted && !('answer' in outcome)) return
    const losses = (this.#losses.get(job) ?? 0) + 1
    if ('lost' in outcome && losses < JOB_LOSSES) {
      this.#losses.set(job, losses)
      this.#waiting.unshift(job)
      this.#listener.ended(job, name, outcome)
      this.#wake()
      return
    }
    this.#listener.ended(
      job,
      name,
      'lost' in outcome ? { failure: `it was cut off ${losses} times, last because ${outcome.lost}` } : outcome,
    )
    if (--this.#unfinished === 0) this.#end()
  }

  #end(): void {
    this.#over.abort()
    this.#wake()
  }

  #wake(): void {
    this.#changed.resolve()
    this.#changed = Promise.withResolvers()
  }
}
