/** Loads the daemon and starts its threads ahead of need, while the environment is loaded and rehearsed elsewhere. */

import { rankKernels } from '../engines/wasm/builds.ts'
import { allowKernels, raiseAhead } from '../platform/node/learner/watched-thread.ts'
import type { PeerSettings } from '../settings/settings.ts'
import type { CreateDaemon } from './run-daemon.ts'

/** Loads what every daemon needs. With the `settings` of a new run in Python, this also starts the threads of that run's learner. */
export async function prepareDaemon(settings: PeerSettings | null): Promise<void> {
  await loadDaemon()
  rankKernels()
  if (settings === null || settings.modules.length === 0) return
  raiseAhead()
  await (await import('./shards-ahead.ts')).raiseShardsAhead(settings)
}

/** Imports the daemon on demand, because libp2p takes longer to load than everything else here. */
export async function loadDaemon(): Promise<CreateDaemon> {
  const { createPeer } = await import('../daemon/daemon.ts')
  allowKernels()
  return createPeer
}
