/** Notes the state of an environment's files and listed folders when a comparison begins, and tells which have changed since. */
import { readdirSync, statSync } from 'node:fs'
import { extname } from 'node:path'
import { fileDigest } from '../../../envs/identity/files/digest.ts'
import { LISTED_BYTES_MAX } from '../../../envs/identity/files/limits.ts'
import type { Inputs } from './inputs.ts'

/** A text for each path, which changes with every write. It also changes if a file is edited and then put back. */
export type Stamps = ReadonlyMap<string, string>

export class WatchedFiles {
  readonly atStart: Stamps
  readonly #listed: Inputs['listed']
  readonly #digests: ReadonlyMap<string, string>

  constructor(all: readonly Inputs[]) {
    this.#listed = new Map(all.flatMap(({ listed }) => [...listed]))
    const paths = new Set(all.flatMap(({ own, outside, listed }) => [...own.values(), ...outside, ...listed.keys()]))
    this.atStart = this.stamps([...paths])
    this.#digests = new Map([...paths].map((path) => [path, this.#digest(path)]))
  }

  stamps(paths: readonly string[] = [...this.atStart.keys()]): Stamps {
    return new Map(paths.map((path) => [path, this.#stamp(path)]))
  }

  /** The digest that `path` had at the start. */
  digestOf(path: string): string {
    return this.#digests.get(path)!
  }

  /** Those of `paths` that have been written since `stamps` were taken. */
  writtenSince(stamps: Stamps, paths: readonly string[] = [...stamps.keys()]): string[] {
    return paths.filter((path) => this.#stamp(path) !== stamps.get(path))
  }

  /** Those of `paths` whose contents are not those of the start. */
  changed(paths: readonly string[]): string[] {
    return this.writtenSince(this.atStart, paths).filter((path) => this.#digest(path) !== this.digestOf(path))
  }

  #stamp(path: string): string {
    const extensions = this.#listed.get(path)
    return orMissing(() => {
      if (extensions !== undefined) return String(readdirSync(path).filter((name) => extensions.includes(extname(name))))
      const { ino, size, mtimeNs, ctimeNs } = statSync(path, { bigint: true })
      return `${ino} ${size} ${mtimeNs} ${ctimeNs}`
    })
  }

  /** A very large file is known by its size and time, because hashing it would delay every command by minutes. */
  #digest(path: string): string {
    if (this.#listed.has(path)) return this.#stamp(path)
    return orMissing(() => {
      const { size, mtimeMs } = statSync(path)
      return size > LISTED_BYTES_MAX ? `${size} ${mtimeMs}` : fileDigest(path)
    })
  }
}

function orMissing(read: () => string): string {
  try {
    return read()
  } catch {
    return 'missing'
  }
}
