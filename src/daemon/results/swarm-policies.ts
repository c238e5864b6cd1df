/**
 * Updates the trusted peers' best policies in a data folder (see peer/policies). If the folder's daemon is running, that daemon fetches
 * them. Otherwise this process briefly locks the folder, and dials the listed peers with the folder's identity, secret and swarm key,
 * without listening on any port.
 */
import { resolve } from 'node:path'
import { createNetwork } from '../../network/host.ts'
import type { PeerStatus } from '../../observe/events.ts'
import { type Fetched, KeptPolicies } from '../../peer/policies/kept.ts'
import { askDaemon } from '../../platform/node/control.ts'
import { openDataFolder } from '../../platform/node/data-folder.ts'
import { lockHolder } from '../../platform/node/lock.ts'
import { systemLog } from '../../platform/node/log.ts'
import { systemRandom } from '../../platform/node/random.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import { loadCheckpoint } from '../../store/checkpoints.ts'
import { loadIdentity } from '../../store/identity.ts'
import { loadRunSecret } from '../../store/run-secret.ts'
import { loadRoster, shapeOf } from '../../store/swarm-policies.ts'
import { messageOf } from '../../util/errors.ts'
import { systemClock } from '../../util/system-clock.ts'
import { encodeCredential } from '../../wire/credential.ts'
import { swarmKeyOf } from '../control/access-files.ts'
import { rememberedAccess } from '../control/closed-run.ts'

export interface SwarmFetch {
  readonly fetched: Fetched
  /** Why no peer could be asked, or null if they were asked. */
  readonly failure: string | null
}

/** `run` is the run id, or empty for the most recently saved run. `current` lists peers that need not be dialled. Never rejects. */
export async function fetchSwarmPolicies(folder: string, run = '', current: readonly string[] = []): Promise<SwarmFetch> {
  try {
    if ((await lockHolder(resolve(folder))) === null) return { fetched: await visit(folder, run, current), failure: null }
    if (run !== '' && ((await askDaemon(folder, 'status')) as PeerStatus).run !== run)
      return { fetched: {}, failure: 'The peer of this data folder is training another run.' }
    return { fetched: await askToFetch(folder), failure: null }
  } catch (error) {
    return { fetched: {}, failure: messageOf(error) }
  }
}

/** Asks the daemon to fetch, and repeats the request until the fetch is done (see control/policies.ts). */
async function askToFetch(folder: string): Promise<Fetched> {
  for (let again = false; ; again = true) {
    const { fetched } = (await askDaemon(folder, 'policies', { again })) as { readonly fetched: Fetched | null }
    if (fetched !== null) return fetched
  }
}

async function visit(path: string, digits: string, current: readonly string[]): Promise<Fetched> {
  const own = await loadCheckpoint(folderStorage(resolve(path)), path, digits)
  const { run, peer: sender } = own.facts
  const roster = await loadRoster(folderStorage(resolve(path)), run)
  const wanted = roster.peers.map(({ id }) => id).filter((id) => !current.includes(id))
  if (wanted.length === 0) return {}
  const swarmKey = await swarmKeyOf((await rememberedAccess(resolve(path), run))?.swarmKey ?? null)
  const folder = await openDataFolder(path)
  try {
    const storage = folderStorage(folder.path, undefined, folder.verify)
    const secret = await loadRunSecret(storage, run)
    const credential = encodeCredential({ incarnation: 0, trustsAll: false, name: null }, { run, sender, secret })
    const ports = { clock: systemClock, random: systemRandom, log: systemLog({ level: 'error', json: true }) }
    const identitySeed = await loadIdentity(storage, systemRandom)
    const network = createNetwork({ ...ports, identitySeed, listen: [], announce: [], mdns: false, swarmKey })
    const { signal } = new AbortController()
    try {
      await network.start(signal)
      const kept = new KeptPolicies({ ports: { ...ports, network, storage }, run, shape: shapeOf(own), roster, credential, signal })
      return await kept.fetch(wanted)
    } finally {
      await network.stop()
    }
  } finally {
    await folder.release()
  }
}
