/**
 * A temporary copy of an environment's files as they were when a comparison began. Hosts get their files from it, and the runs of this
 * machine move to it once an original is edited. The copy mirrors the file system from its root, with links to everything that is not
 * copied, so relative paths still lead to installed packages, large data and folders for logs.
 */
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, extname, join } from 'node:path'
import { MAX_START_COPY_BYTES } from '../../limits.ts'
import type { Inputs } from './inputs.ts'

export class StartCopy {
  readonly #root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'grapevine-start-')))
  readonly #listed: Inputs['listed']
  /** The copy of each original that has one. */
  readonly #copies = new Map<string, string>()
  /** The original folders that have a counterpart here. */
  readonly #folders = new Set<string>()
  /** The files and links that were made here, each with the time of its last change. */
  readonly #made = new Map<string, number>()

  /** Copies the smallest files first, up to MAX_START_COPY_BYTES. A file that cannot be copied is treated like one that is too large. */
  constructor(all: readonly Inputs[]) {
    this.#listed = new Map(all.flatMap(({ listed }) => [...listed]))
    const places = new Map(all.flatMap(({ own, outside }) => [...outside.map((path) => [path, path] as const), ...own]))
    const files = [...places].map(([place, path]) => ({ place, path, bytes: fs.statSync(path, { throwIfNoEntry: false })?.size ?? 0 }))
    let left = MAX_START_COPY_BYTES
    for (const { place, path, bytes } of files.sort((a, b) => a.bytes - b.bytes)) {
      left -= bytes
      this.#addFolder(dirname(place))
      if (left >= 0 && this.#make(place, (at) => fs.copyFileSync(path, at, fs.constants.COPYFILE_FICLONE)))
        this.#copies.set(path, this.at(place))
      else this.#make(place, (at) => fs.symlinkSync(path, at))
    }
  }

  /** The counterpart of an absolute path. The colon of a drive cannot be part of a name. */
  at(place: string): string {
    return join(this.#root, place.replace(/^([A-Za-z]):/, '$1'))
  }

  copyOf(path: string): string | undefined {
    return this.#copies.get(path)
  }

  /** Adds the links, after which a process can run in the counterpart of the working directory. */
  link(): void {
    this.#addFolder(process.cwd())
    for (const folder of this.#folders) {
      for (const name of attempt(() => fs.readdirSync(folder)) ?? []) {
        const path = join(folder, name)
        // Python's cache would have the edited code, and a data file that was added to a listed folder is no part of the task.
        if (name === '__pycache__' || this.#listed.get(folder)?.includes(extname(name))) continue
        if (path === this.#root || this.#folders.has(path) || this.#made.has(this.at(path))) continue
        // On Windows, only a junction needs no privilege.
        this.#make(path, (at) => fs.symlinkSync(path, at, fs.statSync(path).isDirectory() ? 'junction' : 'file'))
      }
    }
  }

  /** Removes the copy, except for what the environment has written there. Returns the folder that holds such files, or null. */
  remove(): string | null {
    for (const [path, changedMs] of this.#made) attempt(() => fs.lstatSync(path).mtimeMs === changedMs && fs.unlinkSync(path))
    const folders = [...this.#folders].map((folder) => this.at(folder)).sort((a, b) => b.length - a.length)
    for (const folder of [...folders, this.#root]) {
      attempt(() => fs.rmSync(join(folder, '__pycache__'), { recursive: true }))
      attempt(() => fs.rmdirSync(folder))
    }
    return fs.existsSync(this.#root) ? this.#root : null
  }

  #addFolder(folder: string): void {
    if (this.#folders.has(folder)) return
    fs.mkdirSync(this.at(folder), { recursive: true })
    for (let above = folder; !this.#folders.has(above); above = dirname(above)) this.#folders.add(above)
  }

  #make(place: string, create: (at: string) => void): boolean {
    const at = this.at(place)
    const made = attempt(() => {
      create(at)
      return this.#made.set(at, fs.lstatSync(at).mtimeMs)
    })
    return made !== undefined
  }
}

/** An entry that is missing from the copy shows when a run plays the sample there, so a single error need not end the comparison. */
function attempt<T>(work: () => T): T | undefined {
  try {
    return work()
  } catch {
    return undefined
  }
}
