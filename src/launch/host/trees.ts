/**
 * The file trees (Grapevine's own files and the environment's) that the launching machine copied to this host, each in `copies/ID/files`
 * with its file list beside it. A new tree is assembled in a draft folder private to this connection, from files of existing trees and
 * files that the launcher sends, and is then renamed into place. So a tree is either complete or absent, no file changes under a running
 * peer, and hosts that share a home folder do not disturb each other. The methods pass on file system errors.
 */
import { randomUUID } from 'node:crypto'
import { appendFileSync, constants, mkdirSync } from 'node:fs'
import { chmod, copyFile, mkdir, readdir, readFile, rename, rm, rmdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { digestOf, type TreeFile, treeId } from '../tree.ts'

const FILES = 'files'
const LIST = 'list.json'

interface Tree {
  readonly files: readonly TreeFile[]
  /** The tree's folder, which is inside the draft until `commit`. */
  folder: string
}

export class Trees {
  readonly #copies: string
  readonly #draft: string
  readonly #trees: Tree[] = []
  /** For each digest, the path of a local file with that content. */
  readonly #sources = new Map<string, string>()
  /** The topmost folder that this connection created. */
  #made: string | undefined
  #failure: unknown = null

  constructor(base: string) {
    this.#copies = join(base, 'copies')
    this.#draft = join(this.#copies, `draft-${randomUUID()}`)
  }

  /** Resolves with the digests of the files that this host lacks. */
  async offer(trees: readonly (readonly TreeFile[])[]): Promise<string[]> {
    this.#made = mkdirSync(this.#draft, { recursive: true, mode: 0o700 })
    for (const files of trees) this.#trees.push({ files, folder: (await this.#whole(files)) ?? join(this.#draft, treeId(files)) })
    const known = await this.#known()
    const missing: string[] = []
    for (const digest of new Set(this.#drafted().flatMap(({ files }) => files.map((file) => file.digest)))) {
      for (const path of known.get(digest) ?? [])
        if (!this.#sources.has(digest) && (await holds(path, digest))) this.#sources.set(digest, path)
      if (this.#sources.has(digest)) continue
      missing.push(digest)
      // Create the file now, because no chunk will arrive if it is empty.
      this.receive(digest, '')
    }
    return missing
  }

  /** Appends the next chunk of a missing file. A failure is thrown later, by `assemble`. */
  receive(digest: string, base64: string): void {
    const path = join(this.#draft, digest)
    this.#sources.set(digest, path)
    try {
      appendFileSync(path, base64, 'base64')
    } catch (error) {
      this.#failure ??= error
    }
  }

  /** Builds the trees in the draft folder, and resolves with the root of each. The trees can be used there until `commit` moves them. */
  async assemble(): Promise<readonly string[]> {
    if (this.#failure !== null) throw this.#failure
    for (const { folder, files } of this.#drafted()) {
      await mkdir(join(folder, FILES), { recursive: true })
      await writeFile(join(folder, LIST), JSON.stringify(files))
      for (const { name, digest, executable } of files) {
        const path = join(folder, FILES, name)
        await mkdir(dirname(path), { recursive: true })
        await copyFile(this.#sources.get(digest)!, path, constants.COPYFILE_FICLONE)
        await chmod(path, executable ? 0o700 : 0o600)
        if (!(await holds(path, digest))) throw new Error(`${name} changed while it was copied; start again`)
      }
    }
    return this.#roots()
  }

  /** Writes a private temporary file that is removed with the draft, and resolves with its path. */
  async scratch(name: string, text: string): Promise<string> {
    await writeFile(join(this.#draft, name), text, { mode: 0o600 })
    return join(this.#draft, name)
  }

  /** Moves the trees to their permanent places, and resolves with the root of each. */
  async commit(): Promise<readonly string[]> {
    for (const tree of this.#drafted()) {
      const usual = join(this.#copies, treeId(tree.files))
      const moveTo = (folder: string) => rename(tree.folder, folder).then(() => folder)
      // The usual path may be taken, by a host that shares this home folder or by a copy that has been modified.
      tree.folder = await moveTo(usual).catch(async () => (await this.#whole(tree.files)) ?? moveTo(`${usual}-${randomUUID().slice(0, 8)}`))
    }
    await this.discard()
    return this.#roots()
  }

  /** Removes the draft, and the folders that were created only for it. */
  async discard(): Promise<void> {
    await rm(this.#draft, { recursive: true, force: true })
    for (let folder = this.#copies; this.#made !== undefined && folder.startsWith(this.#made); folder = dirname(folder))
      await rmdir(folder).catch(() => undefined)
  }

  #drafted(): readonly Tree[] {
    return this.#trees.filter(({ folder }) => folder.startsWith(this.#draft))
  }

  #roots(): readonly string[] {
    return this.#trees.map(({ folder }) => join(folder, FILES))
  }

  /** The folder of an existing tree that has all these files unchanged, or null if there is none. */
  async #whole(files: readonly TreeFile[]): Promise<string | null> {
    const id = treeId(files)
    for (const entry of (await readdir(this.#copies)).filter((name) => name.startsWith(id))) {
      let isWhole = true
      for (const { name, digest } of files) isWhole &&= await holds(join(this.#copies, entry, FILES, name), digest)
      if (isWhole) return join(this.#copies, entry)
    }
    return null
  }

  /** For each digest, the paths that should hold that content according to the file lists of earlier trees. */
  async #known(): Promise<ReadonlyMap<string, readonly string[]>> {
    const known = new Map<string, string[]>()
    for (const entry of await readdir(this.#copies)) {
      const files: readonly TreeFile[] = await readFile(join(this.#copies, entry, LIST), 'utf8')
        .then(JSON.parse)
        .catch(() => [])
      for (const { name, digest } of files) known.set(digest, [...(known.get(digest) ?? []), join(this.#copies, entry, FILES, name)])
    }
    return known
  }
}

/**
 * Whether the file really has this digest. The trees' file lists cannot be trusted, because an environment may have modified its own files.
 */
async function holds(path: string, digest: string): Promise<boolean> {
  return (await digestOf(path).catch(() => null)) === digest
}
