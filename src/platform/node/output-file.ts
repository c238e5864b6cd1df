/**
 * Writes the files that the user names, such as exports and reports, whole or not at all. A symbolic link stays, and the file that it leads
 * to is replaced. A pipe, a device or `/dev/stdout` cannot be replaced, and is written to.
 */
import { randomBytes } from 'node:crypto'
import { constants, writeFileSync } from 'node:fs'
import { access, mkdir, open, readlink, realpath, stat, writeFile } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { mayBeOpen, remove } from './system/busy-files.ts'
import { writeNewFile } from './system/new-file.ts'
import { DRAFT_SUFFIX, replaceWhole, type WholeFile } from './system/whole-file.ts'

/** The names under which a process finds its own open files. The group is the descriptor. */
const DESCRIPTOR = new RegExp(`^/(?:dev|proc/${process.pid})/fd/(\\d+)$`)

const DRAFT_NAME = /[^'\s]*\.grapevine-[0-9a-f]{12}\.new/

type Target = { readonly file: string } | { readonly stream: string | number }

/** Writes the contents, which are keyed by their paths, and creates missing folders unless `makesFolders` is false. Fails with `storage`. */
export async function writeOutputs(contents: Readonly<Record<string, Uint8Array | string>>, { makesFolders = true } = {}): Promise<void> {
  const paths = Object.keys(contents)
  await explained(paths.length === 1 ? paths[0]! : dirname(paths[0]!), async () => {
    const files: WholeFile[] = []
    for (const [path, content] of Object.entries(contents)) {
      if (makesFolders) await mkdir(dirname(resolve(path)), { recursive: true, mode: 0o700 })
      const target = await targetOf(path)
      if ('file' in target) files.push({ path: target.file, content, draft: draftBeside(target.file) })
      else if (typeof target.stream === 'number') writeFileSync(target.stream, content)
      else await writeFile(target.stream, content)
    }
    await replaceWhole(...files)
  })
}

/** Fails as `writeOutputs` would in a missing or protected folder, and changes nothing. Call it before work that takes long. */
export function requireWritable(path: string): Promise<void> {
  return explained(path, async () => {
    const target = await targetOf(path)
    if (!('file' in target)) return
    const draft = draftBeside(target.file)
    await writeNewFile(draft, '', false)
    await remove(draft)
  })
}

async function targetOf(path: string): Promise<Target> {
  const found = await stat(path).catch((error: NodeJS.ErrnoException) => (error.code === 'ENOENT' ? null : Promise.reject(error)))
  // Opening a folder for writing gives the system's error.
  if (found?.isDirectory()) await (await open(path, 'a')).close()
  if (found !== null && !found.isFile() && !found.isSocket()) return { stream: path }
  // Links are followed one at a time, because the last one may lead to a file that does not exist yet. `stat` has ruled out a loop.
  for (let file = path; ;) {
    file = join(await realpath(dirname(file)).catch(() => dirname(resolve(file))), basename(file))
    const descriptor = DESCRIPTOR.exec(file)?.[1]
    if (descriptor !== undefined) return { stream: Number(descriptor) }
    const next = await readlink(file).catch(() => null)
    if (next !== null) {
      file = resolve(dirname(file), next)
      continue
    }
    // A rename would replace even a write-protected file.
    if (found !== null) await access(file, constants.W_OK)
    return found?.isSocket() ? { stream: file } : { file }
  }
}

/** The name is random, so that it is neither one of the user's files nor the draft of another process. */
function draftBeside(file: string): string {
  return join(dirname(file), `.grapevine-${randomBytes(6).toString('hex')}${DRAFT_SUFFIX}`)
}

async function explained(path: string, write: () => Promise<void>): Promise<void> {
  try {
    await write()
  } catch (error) {
    const reason = messageOf(error).replace(DRAFT_NAME, () => path)
    const advice = mayBeOpen(error) ? 'close the program that has the file open' : 'name another place, or make this one writable'
    const { code } = Object(error) as NodeJS.ErrnoException
    const lacksRoom = code === 'ENOSPC' || code === 'EDQUOT' || code === 'EFBIG'
    const message = `Cannot write ${resolve(path)}: ${reason}; ${lacksRoom ? 'make room there, or name a place on another disk' : advice}.`
    throw new GrapevineError('storage', 'local', message, { path, reason, lacksRoom })
  }
}
