/**
 * The program's handle on the worker thread in which the library loads environments, trains and evaluates (entry.ts). That thread may
 * block, and has its own environment registry and console. An environment that exists only in the program's thread, such as a class, is
 * "lent": it stays in the program's thread, and the worker thread calls it there.
 */

import { rmSync } from 'node:fs'
import { MessageChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads'
import { lastThrown, NOTES_VARIABLE, tracebackFor } from '../../envs/host/notes.ts'
import { LENT_FILE } from '../../envs/identity/source.ts'
import { type Loan, lend } from '../../envs/loading/remote/lending.ts'
import { CalledThread, type ThreadFailure } from '../../platform/node/threads/called-thread.ts'
import type { ResultOf } from '../../platform/node/threads/serve-calls.ts'
import { CALLER_VARIABLE, type NamedCaller } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import { temporaryFolder } from '../../util/temporary-folder.ts'
import type { Named } from '../environments.ts'
import { printable } from '../printable.ts'
import type { LibraryCalls } from './entry.ts'
import type { Notice } from './protocol.ts'

/** The codes of the errors and warnings that are caused by the environment's latest exception. */
const ENVIRONMENT_FAULT_CODES = ['environment_failed', 'environment_module', 'actor_restarted']

/** The number of environment errors that are kept. All instances of a run may throw in one step, before the first error is reported. */
const KEPT_ERRORS = 1_024

export class LibraryThread {
  /** A temporary folder that lasts as long as the thread. The environment's threads and processes write their tracebacks there. */
  readonly notes = temporaryFolder()
  readonly #thread: CalledThread<LibraryCalls>
  readonly #port: MessagePort
  readonly #listener: (notice: Notice) => void
  readonly #loans: Loan[] = []
  /** The latest errors thrown by environments that run in the program's thread, by their `thrownId`. */
  readonly #thrown = new Map<number, unknown>()
  #thrownCount = 0
  readonly #removeNotes = (): void => rmSync(this.notes, { recursive: true, force: true })

  /**
   * `caller` is the interface that the user called, in whose syntax error messages write their advice. `listener` gets the thread's
   * notices.
   */
  constructor(caller: NamedCaller, listener: (notice: Notice) => void) {
    const { port1, port2 } = new MessageChannel()
    const env = { ...process.env, [CALLER_VARIABLE]: caller, [NOTES_VARIABLE]: this.notes }
    this.#thread = new CalledThread('library/thread/entry', { workerData: port2, transferList: [port2], env, name: 'library' }, failed)
    this.#listener = listener
    this.#port = port1.on('message', listener)
    port1.unref()
    process.on('exit', this.#removeNotes)
  }

  /**
   * The value of `--env` with which the worker thread loads the environment. For an environment in the program's thread, this call starts
   * serving it to the worker thread.
   */
  flagOf(environment: Named): string {
    if ('flag' in environment) return environment.flag
    const onThrown = (error: unknown): number => {
      this.#thrown.set(++this.#thrownCount, error).delete(this.#thrownCount - KEPT_ERRORS)
      return this.#thrownCount
    }
    const loan = lend(environment.lent, { notes: this.notes, onThrown })
    this.#loans.push(loan)
    return loan.file
  }

  /**
   * Calls a function in the worker thread. The promise settles only after the listener has received all notices that the thread sent before
   * its answer.
   */
  async call<Name extends keyof LibraryCalls>(name: Name, ...args: Parameters<LibraryCalls[Name]>): Promise<ResultOf<LibraryCalls, Name>> {
    try {
      return await this.#thread.call(name, args)
    } catch (error) {
      throw error instanceof GrapevineError ? printable(this.#explained(error)) : error
    } finally {
      for (let packet = receiveMessageOnPort(this.#port); packet; packet = receiveMessageOnPort(this.#port)) this.#listener(packet.message)
    }
  }

  /**
   * Rewrites an error from the thread with the names that the program knows, and with the environment's own error as its `cause`, if any.
   */
  #explained({ code, fault, message, data }: GrapevineError): GrapevineError {
    const cause = this.causeOf(code, message)
    return Object.assign(new GrapevineError(code, fault, withNames(message), data), cause === undefined ? {} : { cause })
  }

  /**
   * The environment's error that caused an error or warning. It is the original object if it was thrown in the program's thread, and
   * otherwise a copy.
   */
  causeOf(code: string, message: string): unknown {
    const last = lastThrown(this.notes)
    if (last === undefined) return pythonError(tracebackFor(this.notes, message))
    if (last === null || !ENVIRONMENT_FAULT_CODES.includes(code)) return undefined
    return this.#thrown.get(last.thrownId ?? 0) ?? errorOf(last)
  }

  /**
   * Ends the thread. Resolves when the thread has exited and all environment instances are closed. `settlingMs` limits the wait for a call
   * in progress of an instance in the program's thread.
   */
  async end(settlingMs?: number): Promise<void> {
    await this.#thread.end()
    await Promise.all(this.#loans.splice(0).map((loan) => loan.end(settlingMs)))
    this.#port.close()
    process.off('exit', this.#removeNotes)
    this.#removeNotes()
  }
}

/**
 * An environment that is a class or function has a placeholder in place of a file name. This replaces each such placeholder in `message` by
 * the name of the class or function.
 */
export function withNames(message: string): string {
  return message.replace(new RegExp(`(?:[Tt]he module )?${LENT_FILE.source}`, 'g'), '$1')
}

/** Builds an Error from a Python traceback, which ends with the exception's name and message. */
function pythonError(stack: string | null): Error | undefined {
  if (stack === null) return undefined
  const head = stack.split('\n').findLast((line) => /^[\w.]+(: |$)/.test(line)) ?? ''
  const [, name = 'Error', message = head] = /^([\w.]+): (.*)/.exec(head) ?? []
  return errorOf({ name, message, stack })
}

function errorOf({ name, message, stack }: Error): Error {
  return Object.defineProperties(new Error(message), { name: { value: name }, stack: { value: stack } })
}

function failed(failure: ThreadFailure): GrapevineError {
  if (failure.kind === 'ended') return new GrapevineError('stopped', 'local', 'This peer was stopped.')
  const how = failure.kind === 'threw' ? `failed with "${failure.message}"` : 'was ended; leave process.exit() out of the environment'
  return new GrapevineError('environment_failed', 'local', `The thread that runs the environment ${how}.`)
}
