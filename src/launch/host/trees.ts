/**
 * The trees of a host, in `copies/ID` with their list of files beside them. A new one is put together in a folder of this connection's own, from
 * files that other trees have and files that the launcher sends, and is then renamed into place. So a tree is whole or absent, no file changes under
 * a running peer, and hosts that share a home folder do not disturb each other. Methods throw what the file system does.
 */
import { randomUUID } from 'node:crypto'
import { appendFileSync, constants, existsSync, mkdirSync } from 'node:fs'
import { chmod, copyFile, mkdir, readdir, readFile, rename, rm, rmdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { digestOf, type TreeFile, treeId } from '../tree.ts'

export class Trees {
  readonly #copies: string
  readonly #draft: string
  #offered: readonly (readonly TreeFile[])[] = []
  /** Of each offered tree; below the draft until it is committed. */
  #folders: string[] = []
  /** A file with that content, by digest. */
  readonly #sources = new Map<string, string>()
  /** The topmost folder that this connection had to make. */
  #made: string | undefined
  #failure: unknown = null

  constructor(base: string) {
    this.#copies = join(base, 'copies')
    this.#draft = join(this.#copies, `draft-${randomUUID()}`)
  }

  /** Resolves with the digests of the files that this host lacks. */
  async offer(trees: readonly (readonly TreeFile[])[]): Promise<string[]> {
    this.#offered = trees
    this.#made = mkdirSync(this.#draft, { recursive: true, mode: 0o700 })
    const known = await this.#known()
    const missing = new Set<string>()
    for (const files of trees) {
      const whole = await this.#whole(files)
      this.#folders.push(whole ?? join(this.#draft, treeId(files)))
      for (const { digest } of whole === null ? files : []) {
        const [path = null] = this.#sources.has(digest) || missing.has(digest) ? [] : await intact(known.get(digest) ?? [], digest)
        if (path !== null) this.#sources.set(digest, path)
        else if (!this.#sources.has(digest)) missing.add(digest)
      }
    }
    for (const digest of missing) this.receive(digest, '')
    return [...missing]
  }

  /** The next part of a missing file. What fails is thrown by `assemble`. */
  receive(digest: string, base64: string): void {
    const path = join(this.#draft, digest)
    this.#sources.set(digest, path)
    try {
      appendFileSync(path, base64, 'base64')
    } catch (error) {
      this.#failure ??= error
    }
  }

  /** Resolves with the folder of each tree. They can be read, and will move when they are committed. */
  async assemble(): Promise<readonly string[]> {
    if (this.#failure !== null) throw this.#failure
    for (const [folder, files] of this.#drafted()) {
      await mkdir(folder, { recursive: true })
      for (const { name, digest, executable } of files) {
        const path = join(folder, name)
        await mkdir(dirname(path), { recursive: true })
        await copyFile(this.#sources.get(digest)!, path, constants.COPYFILE_FICLONE)
        await chmod(path, executable ? 0o700 : 0o600)
        if ((await digestOf(path)) !== digest) throw new Error(`${name} changed while it was copied; start again`)
      }
    }
    return this.#folders
  }

  /** A file that only this user reads, and that goes with the draft. */
  async scratch(name: string, text: string): Promise<string> {
    await writeFile(join(this.#draft, name), text, { mode: 0o600 })
    return join(this.#draft, name)
  }

  /** Resolves with the folder of each tree, for good. */
  async commit(): Promise<readonly string[]> {
    for (const [draft, files] of this.#drafted()) {
      const usual = join(this.#copies, treeId(files))
      // The usual place may be taken: by a host with the same home folder, or by a copy that was changed since.
      const folder = await this.#place(draft, usual, files).catch(
        async () => (await this.#whole(files)) ?? this.#place(draft, `${usual}-${randomUUID().slice(0, 8)}`, files),
      )
      this.#folders = this.#folders.map((one) => (one === draft ? folder : one))
    }
    await this.discard()
    return this.#folders
  }

  /** Removes the draft, and the folders that were made for nothing else. */
  async discard(): Promise<void> {
    await rm(this.#draft, { recursive: true, force: true })
    for (let folder = this.#copies; this.#made !== undefined && folder.startsWith(this.#made); folder = dirname(folder))
      await rmdir(folder).catch(() => undefined)
  }

  #drafted(): [string, readonly TreeFile[]][] {
    return this.#folders.flatMap((folder, i) => (folder.startsWith(this.#draft) ? [[folder, this.#offered[i]!]] : []))
  }

  async #place(draft: string, folder: string, files: readonly TreeFile[]): Promise<string> {
    await rename(draft, folder)
    await rename(await this.scratch('list', JSON.stringify(files)), `${folder}.json`)
    return folder
  }

  /** The folder of a tree that has all these files unchanged; null: there is none. */
  async #whole(files: readonly TreeFile[]): Promise<string | null> {
    const id = treeId(files)
    for (const entry of await readdir(this.#copies)) {
      if (!entry.startsWith(id) || entry.endsWith('.json')) continue
      const folder = join(this.#copies, entry)
      let count = 0
      for (const { name, digest } of files) count += (await intact([join(folder, name)], digest)).length
      if (count === files.length) return folder
    }
    return null
  }

  /** Where the lists of earlier trees say that a content lies, by digest. */
  async #known(): Promise<ReadonlyMap<string, readonly string[]>> {
    const known = new Map<string, string[]>()
    for (const entry of (await readdir(this.#copies)).filter((name) => name.endsWith('.json'))) {
      const list = join(this.#copies, entry)
      const files: readonly TreeFile[] = await readFile(list, 'utf8')
        .then(JSON.parse)
        .catch(() => [])
      for (const { name, digest } of files) known.set(digest, [...(known.get(digest) ?? []), join(list.slice(0, -'.json'.length), name)])
    }
    return known
  }
}

/** The first of `paths` that has this content, or none: an environment may have written to its own files. */
async function intact(paths: readonly string[], digest: string): Promise<string[]> {
  for (const path of paths) if (existsSync(path) && (await digestOf(path)) === digest) return [path]
  return []
}
