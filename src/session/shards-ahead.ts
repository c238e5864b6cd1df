/**
 * Starts the threads of all shards that a new run in Python is expected to get, so that they load while its environment is surveyed.
 * Otherwise the followers would begin to load only when the leader is already creating its instances.
 */
import { explainRun } from '../peer/joining/create.ts'
import { learnerSettings } from '../peer/run/run.ts'
import { expectedShards } from '../platform/node/learner/planned.ts'
import { raiseAhead } from '../platform/node/learner/watched-thread.ts'
import { systemRandom } from '../platform/node/random.ts'
import type { PeerSettings } from '../settings/settings.ts'

/** The placeholder for the peer's id, on which the number of shards does not depend. */
const ANY_PEER = 'this peer'

/** Creates no instance of the environment, and never rejects. */
export async function raiseShardsAhead(settings: PeerSettings): Promise<void> {
  if (!('newRun' in settings.run)) return
  try {
    const { plan } = explainRun(settings.run.newRun, systemRandom, ANY_PEER, null)
    raiseAhead(await expectedShards(learnerSettings(plan, settings, ANY_PEER, false)))
  } catch {
    // The real plan has the survey's findings, and reports any fault that remains.
  }
}
