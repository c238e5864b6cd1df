/**
 * Replaces files whole or not at all: the content goes to a draft beside the file, is synced, and is then renamed. A failed write removes
 * its draft and leaves the earlier file as it was. System errors are thrown as they are.
 */

import { chmod, chown, open, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { FileBytes } from '../../../ports/storage.ts'
import { move, remove } from './busy-files.ts'
import { sync, writeNewFile } from './new-file.ts'

/** The ending of drafts. */
export const DRAFT_SUFFIX = '.new'

export interface WholeFile {
  readonly path: string
  readonly content: FileBytes | string
  /** A secret gets mode 0600. Any other file keeps the mode and the owner of the file that it replaces. */
  readonly secret?: boolean
  /** The draft's path, which is overwritten. By default it is the same for each write, so that the next one removes what a crash left. */
  readonly draft?: string
}

/** No file is replaced before the drafts of all `files` are written, so a full disk cannot leave files of different ages. */
export async function replaceWhole(...files: readonly WholeFile[]): Promise<void> {
  const drafted = files.map((file) => ({ draft: file.path + DRAFT_SUFFIX, ...file }))
  try {
    for (const { path, draft, content, secret = false } of drafted) {
      const earlier = secret ? null : await stat(path).catch(() => null)
      await remove(draft)
      // The draft of a private file is private while it is written.
      await writeNewFile(draft, content, secret, earlier?.mode)
      if (!earlier?.isFile()) continue
      // Only root may give a file away, and some file systems have neither owners nor modes.
      await chown(draft, earlier.uid, earlier.gid).catch(() => undefined)
      await chmod(draft, earlier.mode).catch(() => undefined)
    }
    for (const { path, draft } of drafted) await move(draft, path)
  } catch (error) {
    // Free the space, because the disk may be full.
    await Promise.allSettled(drafted.map(({ draft }) => remove(draft)))
    throw error
  }
  for (const folder of new Set(files.map(({ path }) => dirname(path)))) await syncFolder(folder)
}

/** Makes a rename durable. Windows cannot open folders and needs no such call, and a folder that may only be written cannot be opened. */
async function syncFolder(path: string): Promise<void> {
  const folder = process.platform === 'win32' ? null : await open(path, 'r').catch(() => null)
  if (folder !== null) await sync(folder).finally(() => folder.close())
}
