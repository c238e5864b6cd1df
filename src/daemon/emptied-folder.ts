/** What a person should hear whose peer lost its data folder while it ran: by a mistake, or to a program that cleans up. */

import type { DataFolder } from '../platform/node/data-folder.ts'
import type { Storage } from '../ports/storage.ts'
import { hasIdentity } from '../store/identity.ts'

/** `resume`: the command for that. Tells once. Never rejects. */
export async function watchFolder(
  { path, remade }: DataFolder,
  storage: Storage,
  warn: (code: string, message: string) => void,
  resume: () => string,
) {
  await remade
  // Somebody may have removed the lock alone.
  if (await hasIdentity(storage).catch(() => true)) return
  const message = `The data folder ${path} was removed or emptied while this peer ran. Checkpoints are written there again, but grapevine status and grapevine stop do not reach this peer any more. To fix that, stop it with Ctrl-C and resume with: ${resume()}`
  warn('folder_emptied', message)
}
