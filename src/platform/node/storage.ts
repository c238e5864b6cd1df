/**
 * The Storage port over a folder. A write replaces the file atomically: temporary file, fsync, rename, fsync of the folder. Writes to one
 * name run in order. Names are relative, use forward slashes, and cannot leave the folder (`storage_name`). A system error such as a full
 * disk or missing permissions fails with `storage`, which names the file and the reason.
 */
import { appendFile, mkdir, readdir, readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Storage } from '../../ports/storage.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { mayBeOpen, remove } from './system/busy-files.ts'
import { DRAFT_SUFFIX, replaceWhole } from './system/whole-file.ts'

/** `called` names the folder in error messages. `verify` runs before each change, and rejects to forbid it. */
export function folderStorage(folder: string, called = 'the data folder', verify = async (): Promise<void> => undefined): Storage {
  const queues = new Map<string, Promise<void>>()

  /** Runs `write` after every earlier write to `name`. */
  function inTurn(name: string, write: () => Promise<void>): Promise<void> {
    const next = (queues.get(name) ?? Promise.resolve()).then(verify).then(write)
    const settled = next
      .catch(() => undefined)
      .finally(() => {
        if (queues.get(name) === settled) queues.delete(name)
      })
    queues.set(name, settled)
    return next
  }

  return {
    read: (name) =>
      attempt(called, 'read', name, async () => {
        try {
          const file = await readFile(join(folder, checked(name)))
          // A small Buffer may lie in a pool. A large one is not copied, because it may hold a replay buffer.
          return file.length === file.buffer.byteLength ? new Uint8Array(file.buffer) : new Uint8Array(file)
        } catch (error) {
          if (codeOf(error) === 'ENOENT') return null
          throw error
        }
      }),

    write: (name, bytes, options) =>
      inTurn(name, () =>
        attempt(called, 'write', name, async () => {
          const path = join(folder, checked(name))
          await mkdir(dirname(path), { recursive: true, mode: 0o700 })
          await replaceWhole({ path, content: bytes, secret: options?.secret === true })
        }),
      ),

    append: (name, bytes) =>
      inTurn(name, () =>
        attempt(called, 'write', name, async () => {
          const path = join(folder, checked(name))
          await mkdir(dirname(path), { recursive: true, mode: 0o700 })
          await appendFile(path, bytes)
        }),
      ),

    remove: (name) => inTurn(name, () => attempt(called, 'remove', name, () => remove(join(folder, checked(name))))),

    list: (name) =>
      attempt(called, 'list', name, async () => {
        try {
          const entries = await readdir(name === '' ? folder : join(folder, checked(name)), { withFileTypes: true })
          const names = entries.filter((entry) => entry.isFile()).map((entry) => entry.name)
          return names.filter((entry) => !entry.endsWith(DRAFT_SUFFIX)).sort()
        } catch (error) {
          if (codeOf(error) === 'ENOENT') return []
          throw error
        }
      }),
  }
}

function checked(name: string): string {
  const parts = name.split('/')
  const fine = parts.every((part) => part !== '' && part !== '.' && part !== '..' && !/[\\:\0]/.test(part) && !part.endsWith(DRAFT_SUFFIX))
  if (!fine) {
    throw new GrapevineError('storage_name', 'local', `"${name}" is no name inside a data folder: use plain names with forward slashes.`, {
      name,
    })
  }
  return name
}

async function attempt<T>(called: string, verb: string, name: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work()
  } catch (error) {
    if (error instanceof GrapevineError) throw error
    const reason = messageOf(error)
    const message = isDiskFull(error)
      ? `The disk of ${called} is full, and ${name} could not be written; make room there.`
      : `Cannot ${verb} ${name} in ${called}: ${reason}${mayBeOpen(error) ? '; close the program that has the file open' : ''}.`
    throw new GrapevineError('storage', 'local', message, { name, reason })
  }
}

/** Whether the error means that the disk is full or the user's quota is exhausted. */
export function isDiskFull(error: unknown): boolean {
  return ['ENOSPC', 'EDQUOT'].includes(String(codeOf(error)))
}

function codeOf(error: unknown): unknown {
  return error instanceof Error && 'code' in error ? error.code : undefined
}
