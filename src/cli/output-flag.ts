/** Writes the file that a flag such as `--out` names. A path that cannot be used fails with `usage`, and a full disk with `storage`. */
import { resolve } from 'node:path'
import { requireWritable, writeOutputs } from '../platform/node/output-file.ts'
import { GrapevineError, messageOf, usageError } from '../util/errors.ts'

export class OutputFlag {
  readonly #what: string
  readonly #flag: string
  readonly #path: string

  /** `what` names the content in messages, as in "the report". */
  constructor(what: string, flag: string, path: string) {
    this.#what = what
    this.#flag = flag
    this.#path = path
  }

  /** Fails now, and not after hours of work, if the file cannot be written. An earlier file stays as it is. */
  check(): Promise<void> {
    return requireWritable(this.#path).catch((error: unknown) => Promise.reject(this.failure(error)))
  }

  write(content: string | Uint8Array): Promise<void> {
    return writeOutputs({ [this.#path]: content }, { makesFolders: false }).catch((error: unknown) => Promise.reject(this.failure(error)))
  }

  failure(error: unknown): GrapevineError {
    const { reason = messageOf(error), lacksRoom } = error instanceof GrapevineError ? error.data : ({} as GrapevineError['data'])
    if (lacksRoom && error instanceof GrapevineError) return error
    return usageError(`Cannot write ${this.#what} to ${resolve(this.#path)} (${this.#flag}): ${reason}.`)
  }
}
