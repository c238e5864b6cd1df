/**
 * A learner's actor threads, supervised from the learner thread. An actor that crashes, or whose environments make no progress for
 * ACTOR_HANG_MS, is reported, counted and restarted. Its scratch space in the shared memory is not reused, so each thread restart leaks
 * some memory. Environments that only throw are recreated in the same thread, which leaks none.
 */

import type { Worker } from 'node:worker_threads'
import { TOO_MANY_ROWS } from '../../../envs/contract/options/max-rows.ts'
import { endThread } from '../../../envs/host/life/threads.ts'
import { startWorker } from '../../../envs/host/threads/start-worker.ts'
import { stepPatienceMs } from '../../../envs/identity/source.ts'
import type { ActorJob, ActorThreads, RunningActors } from '../../../learn/collect/actors.ts'
import { messageOf } from '../../../util/errors.ts'
import { restoredError } from '../../../util/threads/thread-errors.ts'
import { ACTOR_HANG_MS, ACTOR_PAUSE_MS, ACTOR_WATCH_MS } from '../limits.ts'
import { shareKernelRanking } from '../threads/kernel-ranking.ts'
import { type ActorFault, type ActorThreadData, beatsWord, lifeWords, restsWord, STOP } from './actor-protocol.ts'

/** Lets actors wait for their environments. The members are those of `Waiting`, but `tell` also gets the actor's index. */
interface ActorOutages {
  readonly worked: Int32Array
  tell(actor: number, cause: string | null): void
}

/** Returns the means to start `count` actor threads. Tests pass a shorter `hangMs`. */
export function actorThreads(count: number, hangMs = ACTOR_HANG_MS, outages?: ActorOutages): ActorThreads {
  return { count, start: (job) => new Pool(job, count, hangMs, outages) }
}

interface ThreadSlot {
  worker: Worker | null
  restarts: number
  /** The actor's progress counter at the last check. */
  beats: number
  movedAtMs: number
  /** The time at which a lost actor is restarted. */
  startAtMs: number
}

class Pool implements RunningActors {
  restarts = 0
  lastFault: string | null = null
  readonly #job: ActorJob
  readonly #hangMs: number
  readonly #outages: ActorOutages | undefined
  readonly #life: Int32Array
  readonly #slots: readonly ThreadSlot[]
  #watchedAtMs = performance.now()
  /** Set when an actor's environments keep failing. `supervise` then throws this error. */
  #failure: Error | null = null

  constructor(job: ActorJob, count: number, hangMs: number, outages: ActorOutages | undefined) {
    this.#outages = outages
    this.#job = job
    this.#hangMs = stepPatienceMs(job.settings.environment.id, hangMs)
    this.#life = new Int32Array(new SharedArrayBuffer(lifeWords(count) * Int32Array.BYTES_PER_ELEMENT))
    this.#slots = Array.from({ length: count }, () => ({ worker: null, restarts: 0, beats: 0, movedAtMs: 0, startAtMs: 0 }))
    this.#slots.forEach((_, index) => {
      this.#start(index)
    })
  }

  supervise(): void {
    if (this.#failure !== null) throw this.#failure
    const nowMs = performance.now()
    if (nowMs - this.#watchedAtMs < Math.min(ACTOR_WATCH_MS, this.#hangMs)) return
    this.#watchedAtMs = nowMs
    for (const [index, slot] of this.#slots.entries()) {
      const beats = Atomics.load(this.#life, beatsWord(index))
      if (slot.worker === null) {
        if (nowMs >= slot.startAtMs) this.#start(index)
      } else if (beats !== slot.beats || Atomics.load(this.#life, restsWord(index)) === 1) {
        slot.beats = beats
        slot.movedAtMs = nowMs
      } else if (nowMs - slot.movedAtMs > this.#hangMs) {
        this.#scheduleRestart(index, slot.worker, `its environments did not move for ${Math.round(this.#hangMs / 1000)} s`)
      }
    }
  }

  stop(): void {
    Atomics.store(this.#life, STOP, 1)
    Atomics.notify(this.#life, STOP)
    for (const slot of this.#slots) {
      if (slot.worker !== null) void endThread(slot.worker, 0)
      slot.worker = null
    }
  }

  #start(index: number): void {
    const slot = this.#slots[index]!
    const data: ActorThreadData = { job: this.#job, index, restarts: slot.restarts, life: this.#life, worked: this.#outages?.worked }
    shareKernelRanking()
    const worker = startWorker('actor-worker', { workerData: data, name: `actor ${index}` })
    slot.worker = worker
    slot.movedAtMs = performance.now()
    worker.on('message', (fault: ActorFault) => this.#hear(index, fault))
    worker.on('error', (error) => this.#scheduleRestart(index, worker, messageOf(error)))
    worker.on('exit', (code) => this.#scheduleRestart(index, worker, `it exited with code ${code}`))
  }

  /** Terminates a lost actor and schedules its restart. Does nothing if that thread was already stopped or replaced. */
  #scheduleRestart(index: number, worker: Worker, reason: string): void {
    const slot = this.#slots[index]!
    if (slot.worker !== worker) return
    void worker.terminate()
    slot.worker = null
    slot.restarts++
    this.#outages?.tell(index, null)
    slot.startAtMs = performance.now() + ACTOR_PAUSE_MS
    this.#count(index, reason)
  }

  #hear(index: number, fault: ActorFault): void {
    if ('outage' in fault) {
      this.#outages?.tell(index, fault.outage)
      return
    }
    if ('error' in fault) {
      if (['environment_failed', TOO_MANY_ROWS].includes(fault.error.code ?? '')) this.#failure ??= restoredError(fault.error)
      this.#count(index, fault.error.message)
      return
    }
    this.restarts++
    this.lastFault = fault.told
  }

  #count(index: number, reason: string): void {
    this.restarts++
    this.lastFault = `Actor ${index} was started again: ${reason}.`
  }
}
