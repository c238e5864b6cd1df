/**
 * The program's handle on the thread in which the library loads environments, trains and evaluates (entry.ts). That thread may block, and
 * has its own registry and console. An environment that only the program has is lent to it.
 */

import { rmSync } from 'node:fs'
import { MessageChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads'
import { LENT_FILE } from '../../envs/source.ts'
import { type Loan, lend } from '../../platform/node/modules/remote/lending.ts'
import { MAX_EXCEPTIONS, NOTES_VARIABLE, tracebackFor } from '../../platform/node/notes.ts'
import { CalledThread, type ThreadFailure } from '../../platform/node/threads/called-thread.ts'
import type { ResultOf } from '../../platform/node/threads/serve-calls.ts'
import { CALLER_VARIABLE, type NamedCaller } from '../../util/advice.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { temporaryFolder } from '../../util/temporary-folder.ts'
import type { Named } from '../environments.ts'
import type { LibraryCalls } from './entry.ts'
import type { Notice } from './protocol.ts'

export class LibraryThread {
  /** A folder that lasts as long as the thread. The environment's threads and processes leave their tracebacks there. */
  readonly notes = temporaryFolder()
  readonly #thread: CalledThread<LibraryCalls>
  readonly #port: MessagePort
  readonly #listener: (notice: Notice) => void
  readonly #loans: Loan[] = []
  /** The latest errors of the lent environments, as they were thrown. */
  #thrown: readonly unknown[] = []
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
    const onThrown = (error: unknown): void => {
      this.#thrown = [error, ...this.#thrown.filter((other) => messageOf(other) !== messageOf(error))].slice(0, MAX_EXCEPTIONS)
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

  /** The error in the program's terms, with the environment's own error as its cause if it mentions one. */
  #explained({ code, fault, message, data }: GrapevineError): GrapevineError {
    const cause = this.causeOf(message)
    return Object.assign(new GrapevineError(code, fault, withNames(message), data), cause === undefined ? {} : { cause })
  }

  /** The environment's error that `message` mentions: the object itself if it was thrown in this thread, and otherwise a copy. */
  causeOf(message: string): unknown {
    const own = this.#thrown.find((error) => message.includes(messageOf(error).replace(/\.$/, '')))
    const stack = own === undefined ? tracebackFor(this.notes, message) : null
    return stack === null ? own : errorOf(stack)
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

/** JavaScript's stack begins with the error's name and message, and Python's traceback ends with them. */
function errorOf(stack: string): Error {
  const head = stack.startsWith('Traceback')
    ? stack.split('\n').findLast((line) => /^[\w.]+(: |$)/.test(line))
    : stack.split('\n    at ')[0]
  const [, name = 'Error', message = head] = /^([\w.]+)(?: \[\w+\])?: (.*)/s.exec(head ?? '') ?? []
  return Object.defineProperties(new Error(message), { name: { value: name }, stack: { value: stack } })
}

function failed(failure: ThreadFailure): GrapevineError {
  if (failure.kind === 'ended') return new GrapevineError('stopped', 'local', 'This peer was stopped.')
  const how = failure.kind === 'threw' ? `failed with "${failure.message}"` : 'was ended; leave process.exit() out of the environment'
  return new GrapevineError('environment_failed', 'local', `The thread that runs the environment ${how}.`)
}
