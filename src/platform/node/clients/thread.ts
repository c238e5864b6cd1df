/**
 * A client of the environments' host blocks while its instances work, so the main thread runs each client in a thread. A call of that thread
 * rejects if the user's code crashes, exits or hangs, and says in which of that code's functions.
 */

import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import { sharedWords } from '../../../util/threads/shared.ts'
import type { CallsOf, Client, ClientJob } from '../entries/client-worker.ts'
import { closeOnSignals } from '../interrupts.ts'
import { ACTOR_WATCH_MS, LEARNER_STOP_MS } from '../limits.ts'
import { CalledThread } from '../threads/called-thread.ts'
import type { ResultOf } from '../threads/serve-calls.ts'
import { CALLS, PROGRESS_WORDS, type Stage, stageOf } from './progress.ts'

export interface Running {
  /** The time that one call of the user's code may take. It is infinite where a channel has its own deadline. */
  readonly limitMs: number
  /** Makes the error from a clause, such as `its step() did not return within 30 s`. `stalled` repeats the clause after a hang. */
  failed(clause: string, data: { readonly stage: Stage; readonly stalled?: string }): Error
  /** Present if the client plays a run's policy. Any other client only checks the user's code, so Ctrl-C does not wait long for it. */
  readonly settings?: LearnerSettings
  /** Discards what the user's code prints. */
  readonly isSilent?: boolean
}

export class ClientThread<Name extends Client> {
  readonly progress = sharedWords(PROGRESS_WORDS)
  readonly #thread: CalledThread<CallsOf<Name>>
  readonly #limitMs: number
  readonly #isCheck: boolean
  #ending: Promise<void> | undefined

  constructor(client: Name, { limitMs, failed, settings, isSilent = false }: Running) {
    this.#limitMs = limitMs
    this.#isCheck = settings === undefined
    const workerData: ClientJob = { client, progress: this.progress, settings }
    const options = { workerData, name: client, stdout: isSilent, stderr: isSilent, isCheck: this.#isCheck }
    this.#thread = new CalledThread('client-worker', options, (failure) => {
      const { stage, subject } = stageOf(this.progress)
      const how = {
        stalled: `did not return within ${limitMs / 1_000} s`,
        exited: 'ended the program; leave out process.exit()',
        ended: 'was stopped',
      }
      const clause = `${subject} ${failure.kind === 'threw' ? `crashed (${failure.message})` : how[failure.kind]}`
      return failed(clause, { stage, ...(failure.kind === 'stalled' && { stalled: clause }) })
    })
  }

  get isOver(): boolean {
    return this.#thread.isOver
  }

  call<Call extends keyof CallsOf<Name> & string>(
    name: Call,
    ...args: Parameters<CallsOf<Name>[Call]>
  ): Promise<ResultOf<CallsOf<Name>, Call>> {
    const progress = () => {
      const { stage } = stageOf(this.progress)
      return stage === 'load' ? null : `${stage} ${Atomics.load(this.progress, CALLS)}`
    }
    const deadline = { progress, limitMs: this.#limitMs, pollMs: Math.min(ACTOR_WATCH_MS, this.#limitMs / 4) }
    return this.#thread.call(name, args, { deadline }).finally(this.#isCheck ? closeOnSignals() : undefined)
  }

  /** Lets the thread close its instances, unless it hangs in a check. Resolves when the thread is gone. */
  end(): Promise<void> {
    this.#ending ??= this.#isCheck && this.isOver ? this.#thread.terminate() : this.#thread.end(LEARNER_STOP_MS)
    return this.#ending
  }
}
