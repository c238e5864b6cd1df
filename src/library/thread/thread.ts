/**
 * The program's handle on the thread in which the library loads environments, trains and evaluates (entry.ts). That thread may block, and
 * has its own registry and console. An environment that only the program has is lent to it.
 */

import { rmSync } from 'node:fs'
import { MessageChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads'
import { LENT_FILE } from '../../envs/source.ts'
import { type Loan, lend } from '../../platform/node/modules/remote/lending.ts'
import { lastThrown, NOTES_VARIABLE, tracebackFor } from '../../platform/node/notes.ts'
import { CalledThread, type ThreadFailure } from '../../platform/node/threads/called-thread.ts'
import type { ResultOf } from '../../platform/node/threads/serve-calls.ts'
import { CALLER_VARIABLE, type NamedCaller } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import { temporaryFolder } from '../../util/temporary-folder.ts'
import type { Named } from '../environments.ts'
import type { LibraryCalls } from './entry.ts'
import type { Notice } from './protocol.ts'

/** The codes of the errors and warnings that report the environment's latest fault. */
const OF_FAULTS = ['environment_failed', 'environment_module', 'actor_restarted']

/** The number of errors that are kept. All instances of a run may throw in one step, before the first error is reported. */
const KEPT_ERRORS = 1_024

export class LibraryThread {
  /** A folder that lasts as long as the thread. The environment's threads and processes leave their tracebacks there. */
  readonly notes = temporaryFolder()
  readonly #thread: CalledThread<LibraryCalls>
  readonly #port: MessagePort
  readonly #listener: (notice: Notice) => void
  readonly #loans: Loan[] = []
  /** The latest errors of the lent environments, by their `thrownId`. */
  readonly #thrown = new Map<number, unknown>()
  #thrownCount = 0
  readonly #removeNotes = (): void => rmSync(this.notes, { recursive: true, force: true })

  /** Messages give their advice in the syntax of `caller`. */
  constructor(caller: NamedCaller, listener: (notice: Notice) => void) {
    const { port1, port2 } = new MessageChannel()
    const env = { ...process.env, [CALLER_VARIABLE]: caller, [NOTES_VARIABLE]: this.notes }
    this.#thread = new CalledThread('library/thread/entry', { workerData: port2, transferList: [port2], env, name: 'library' }, failed)
    this.#listener = listener
    this.#port = port1.on('message', listener)
    port1.unref()
    process.on('exit', this.#removeNotes)
  }

  /** The value of `--env` under which the thread finds the environment. */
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

  /** Settles after the listener has got the notices that the thread sent before its answer. */
  async call<Name extends keyof LibraryCalls>(name: Name, ...args: Parameters<LibraryCalls[Name]>): Promise<ResultOf<LibraryCalls, Name>> {
    try {
      return await this.#thread.call(name, args)
    } catch (error) {
      throw error instanceof GrapevineError ? this.#explained(error) : error
    } finally {
      for (let packet = receiveMessageOnPort(this.#port); packet; packet = receiveMessageOnPort(this.#port)) this.#listener(packet.message)
    }
  }

  /** The error in the program's terms, with the environment's own error as its cause if there is one. */
  #explained({ code, fault, message, data }: GrapevineError): GrapevineError {
    const cause = this.causeOf(code, message)
    return Object.assign(new GrapevineError(code, fault, withNames(message), data), cause === undefined ? {} : { cause })
  }

  /** The environment's error behind an error or warning: the object itself if it was thrown in this thread, and otherwise a copy. */
  causeOf(code: string, message: string): unknown {
    const last = lastThrown(this.notes)
    if (last === undefined) return pythonError(tracebackFor(this.notes, message))
    if (last === null || !OF_FAULTS.includes(code)) return undefined
    return this.#thrown.get(last.thrownId ?? 0) ?? errorOf(last)
  }

  /** Resolves when the thread and all instances are gone. */
  async end(): Promise<void> {
    await this.#thread.end()
    await Promise.all(this.#loans.splice(0).map((loan) => loan.end()))
    this.#port.close()
    process.off('exit', this.#removeNotes)
    this.#removeNotes()
  }
}

/** Replaces what stands in for the file of a class or function by its name. */
export function withNames(message: string): string {
  return message.replace(new RegExp(`(?:[Tt]he module )?${LENT_FILE.source}`, 'g'), '$1')
}

/** Python's traceback ends with the exception's name and message. */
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
