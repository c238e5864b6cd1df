/**
 * Writes the file that a flag such as `--out` names. Only a missing or empty file, or an earlier one of the same kind, is replaced. A path
 * that cannot be used fails with `usage`, and a full disk with `storage`.
 */
import { createReadStream } from 'node:fs'
import { stat } from 'node:fs/promises'
import { resolve } from 'node:path'
import { text } from 'node:stream/consumers'
import { requireWritable, writeOutputs } from '../platform/node/output-file.ts'
import { flag } from '../util/advice.ts'
import { GrapevineError, messageOf, usageError } from '../util/errors.ts'

/** The number of bytes at the start of an existing file in which its kind's mark is looked for. */
const MARK_BYTES = 4_096

/** A kind of file. `what` names it in messages, as in "report", and `mark` matches its beginning. */
export interface OutputKind {
  readonly what: string
  readonly mark: RegExp
}

/** The outputs for the flags that have a path. Throws `usage` if one may not or cannot be written, or is among the `others`, by flag. */
export async function outputFlags<Flag extends string>(
  kinds: Readonly<Record<Flag, OutputKind>>,
  paths: Readonly<Partial<Record<NoInfer<Flag>, unknown>>>,
  others: Readonly<Record<string, string>> = {},
): Promise<Partial<Record<Flag, OutputFlag>>> {
  const taken = new Map(Object.entries(others).map(([name, path]) => [resolve(path), name]))
  const outputs: Partial<Record<Flag, OutputFlag>> = {}
  for (const name of Object.keys(kinds) as Flag[]) {
    if (paths[name] === undefined) continue
    const path = String(paths[name])
    const same = taken.get(resolve(path))
    if (same) throw usageError(`${flag(same)} and ${flag(name)} both name ${resolve(path)}; give each its own file.`)
    taken.set(resolve(path), name)
    outputs[name] = new OutputFlag(kinds[name], flag(name), path)
    await outputs[name].check()
  }
  return outputs
}

export class OutputFlag {
  readonly path: string
  readonly #kind: OutputKind
  readonly #flag: string

  constructor(kind: OutputKind, flag: string, path: string) {
    this.path = path
    this.#kind = kind
    this.#flag = flag
  }

  /** Fails now, and not after hours of work, if the file may not or cannot be written. */
  async check(): Promise<void> {
    await this.requireOurs()
    await requireWritable(this.path).catch((error: unknown) => Promise.reject(this.#failure(error)))
  }

  /** Fails if the path names a file of another kind. */
  async requireOurs(): Promise<void> {
    const before = await this.#beginning()
    if (before && !this.#kind.mark.test(before))
      throw usageError(`${resolve(this.path)} is there already and is no ${this.#kind.what}; name another file with ${this.#flag}.`)
  }

  async write(content: string | Uint8Array): Promise<void> {
    await this.check()
    await writeOutputs({ [this.path]: content }, { makesFolders: false }).catch((error: unknown) => Promise.reject(this.#failure(error)))
  }

  /** Null if the file does not exist, or is a pipe or a device, which must not be read. */
  async #beginning(): Promise<string | null> {
    const found = await stat(this.path).catch(() => null)
    if (!found?.isFile() && !found?.isDirectory()) return null
    return text(createReadStream(this.path, { end: MARK_BYTES - 1 })).catch((error: unknown) => Promise.reject(this.#failure(error)))
  }

  #failure(error: unknown): GrapevineError {
    const { reason = messageOf(error), lacksRoom } = error instanceof GrapevineError ? error.data : ({} as GrapevineError['data'])
    if (lacksRoom && error instanceof GrapevineError) return error
    return usageError(`Cannot write the ${this.#kind.what} to ${resolve(this.path)} (${this.#flag}): ${reason}.`)
  }
}
