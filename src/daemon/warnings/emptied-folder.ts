/** Warns if the data folder is deleted while its peer runs, by mistake or by a clean-up program. */

import type { DataFolder } from '../../platform/node/data-folder.ts'
import type { Storage } from '../../ports/storage.ts'
import { hasIdentity } from '../../store/identity.ts'

/** `resume` returns the command that resumes the run. Warns at most once, and never rejects. */
export async function watchFolder(
  { path, remade: folderRecreated }: DataFolder,
  storage: Storage,
  warn: (code: string, message: string) => void,
  resume: () => string,
) {
  await folderRecreated
  // Do not warn if only the lock file was removed.
  if (await hasIdentity(storage).catch(() => true)) return
  const message = `The data folder ${path} was removed or emptied while this peer ran. Checkpoints are written there again, but grapevine status and grapevine stop do not reach this peer any more. To fix that, stop it with Ctrl-C and resume with: ${resume()}`
  warn('folder_emptied', message)
}
