/**
 * The swarm key, a shared secret without which no peer can connect, for a run that launches peers on other machines. It is kept in the
 * launching peer's data folder.
 */

import { randomBytes } from 'node:crypto'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { swarmKeyOf } from '../daemon/control/access-files.ts'
import { writeNewFile } from '../platform/node/system/new-file.ts'
import { hasRemote } from '../settings/machines/hosts.ts'
import type { PeerSettings } from '../settings/settings.ts'
import { encodeSwarmKey } from '../store/formats/swarm-key.ts'
import { isLoopback } from '../util/addresses/address.ts'
import { flag } from '../util/advice.ts'
import { GrapevineError, messageOf } from '../util/errors.ts'
import { SWARM_KEY_BYTES } from '../wire/limits.ts'

/**
 * Adds a swarm key to the settings, so that a swarm across several machines is private. A key that the user gave is kept; otherwise the
 * data folder keeps one key for all its runs. No key is added if all hosts are local, or the peer listens only on loopback.
 */
export async function withSwarmKey(settings: PeerSettings, folder: string): Promise<PeerSettings> {
  if (settings.swarmKey !== null || settings.listen.every(isLoopback) || !hasRemote(settings.hosts)) return settings
  const file = join(settings.dataDir ?? folder, 'swarm.key')
  try {
    await mkdir(folder, { recursive: true, mode: 0o700 })
    await writeNewFile(file, encodeSwarmKey(randomBytes(SWARM_KEY_BYTES)), true)
  } catch (error) {
    const isThere = (error as NodeJS.ErrnoException).code === 'EEXIST'
    const message = `Cannot use the data folder ${folder}: ${messageOf(error)}; choose another with ${flag('data-dir')}.`
    if (!isThere) throw new GrapevineError('data_dir', 'local', message, { folder })
  }
  return { ...settings, swarmKey: { file } }
}

/** The swarm key in the format of its file, or null if the swarm has none. */
export async function swarmKeyText({ swarmKey }: PeerSettings): Promise<string | null> {
  const key = await swarmKeyOf(swarmKey)
  return key === null ? null : new TextDecoder().decode(encodeSwarmKey(key))
}
