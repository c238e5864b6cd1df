/**
 * A tree is a set of files that is copied to a host as a whole: Grapevine's package, or an environment. Its id is a digest of its contents.
 */
import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import { dirname, join, relative, sep } from 'node:path'

export interface TreeFile {
  /** The path within the tree, with forward slashes. */
  readonly name: string
  /** SHA-256 in hex. */
  readonly digest: string
  readonly executable: boolean
}

/** A file of a tree, with its location on this machine. */
export interface SourceFile extends TreeFile {
  readonly path: string
  readonly bytes: number
}

/** Hashes the files in `paths`, which maps names in the tree to local paths. */
export async function sourceFiles(paths: ReadonlyMap<string, string>): Promise<SourceFile[]> {
  const files: SourceFile[] = []
  for (const name of [...paths.keys()].sort()) {
    const path = paths.get(name)!
    const [digest, { size, mode }] = await Promise.all([digestOf(path), stat(path)])
    files.push({ name, digest, executable: (mode & 0o100) !== 0, path, bytes: size })
  }
  return files
}

/** Lists the files below `root`/`folder` as [name, path] pairs, without Python's bytecode caches. */
export async function pathsBelow(root: string, folder: string): Promise<[string, string][]> {
  const entries = await readdir(join(root, folder), { recursive: true, withFileTypes: true })
  const paths = entries.filter((entry) => !entry.isDirectory() && !entry.parentPath.endsWith('__pycache__'))
  return paths.map(({ parentPath, name }) => join(parentPath, name)).map((path) => [slashed(relative(root, path)), path])
}

export function treeId(files: readonly TreeFile[]): string {
  return shortDigest(JSON.stringify(files.map(({ name, digest, executable }) => [name, digest, executable])))
}

/**
 * A digest of 48 bits, which is enough to distinguish one user's folders. It is short because it becomes part of the paths of Unix sockets,
 * whose length is limited.
 */
export function shortDigest(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 12)
}

export async function digestOf(path: string): Promise<string> {
  const hash = createHash('sha256')
  for await (const chunk of createReadStream(path)) hash.update(chunk)
  return hash.digest('hex')
}

export function commonFolder([first = '', ...others]: readonly string[]): string {
  let folder = first
  for (const other of others) while (folder !== dirname(folder) && !join(other, sep).startsWith(join(folder, sep))) folder = dirname(folder)
  return folder
}

export function slashed(path: string): string {
  return path.replaceAll(sep, '/')
}
