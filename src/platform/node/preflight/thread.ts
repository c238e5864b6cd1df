/**
 * The main thread's handle on a preflight thread, which tries out the user's environment or network before a run. The errors that this
 * class throws say in which call of the user's code the thread crashed or hung.
 */

import { GrapevineError } from '../../../util/errors.ts'
import { sharedWords } from '../../../util/threads/shared.ts'
import { closeOnSignals } from '../interrupts.ts'
import { LEARNER_STOP_MS } from '../limits.ts'
import { CalledThread } from '../threads/called-thread.ts'
import type { Calls, ResultOf } from '../threads/serve-calls.ts'
import { CALLS, PREFLIGHT_WORDS, STAGE, STAGES, type Stage } from './protocol.ts'

const WHAT = {
  load: 'loading what tries it',
  import: 'importing it',
  make: 'its function "make"',
  reset: 'its reset()',
  step: 'its step()',
  check: 'a call of its environment',
  build: 'its function',
  pass: 'a pass through its model',
} as const satisfies Record<Stage, string>

export class PreflightThread<Api extends Calls> {
  /** The shared memory in which the thread shows its progress (see protocol.ts). */
  readonly words = sharedWords(PREFLIGHT_WORDS)
  readonly #thread: CalledThread<Api>
  readonly #limitMs: number

  /** A crash or exit of the thread, or one call that lasts `limitMs`, throws an error with `code` whose message begins with `what`. */
  constructor(entry: string, code: string, what: string, limitMs: number) {
    this.#limitMs = limitMs
    this.#thread = new CalledThread<Api>(entry, { workerData: this.words, name: 'preflight' }, (failure) => {
      const silence =
        failure.kind === 'stalled' ? `did not return within ${limitMs / 1_000} s` : 'ended the program; leave out process.exit()'
      const how = failure.kind === 'threw' ? `crashed (${failure.message})` : silence
      const clause = `${WHAT[this.#stage]} ${how}`
      return new GrapevineError(code, 'local', `${what}: ${clause}.`, {
        stage: this.#stage,
        ...(failure.kind === 'stalled' && { stalled: clause }),
      })
    })
  }

  get isOver(): boolean {
    return this.#thread.isOver
  }

  get #stage(): Stage {
    return STAGES[Atomics.load(this.words, STAGE)]!
  }

  call<Name extends keyof Api & string>(name: Name, ...args: Parameters<Api[Name]>): Promise<ResultOf<Api, Name>> {
    const progress = () => (this.#stage === 'load' ? null : `${this.#stage} ${Atomics.load(this.words, CALLS)}`)
    const deadline = { progress, limitMs: this.#limitMs, pollMs: this.#limitMs / 4 }
    return this.#thread.call(name, args, { deadline }).finally(closeOnSignals())
  }

  end(): Promise<void> {
    return this.#thread.isOver ? this.#thread.terminate() : this.#thread.end(LEARNER_STOP_MS)
  }
}
