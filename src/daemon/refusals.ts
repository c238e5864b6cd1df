/**
 * Checks whether a daemon could start with given settings, without locking the data folder. `start --hosts` replaces an earlier `start
 * --hosts` that still runs in the same folder. This check comes first, so that a mistaken command does not stop a working run.
 */

import { layout } from '../engines/layout/layout.ts'
import { inheritedWeights } from '../learn/defaults/inherited.ts'
import { withPartsOf } from '../learn/defaults/inherited-inputs.ts'
import { requireFits } from '../learn/footprint.ts'
import { cannotListen } from '../network/node.ts'
import { checkCompatible, checkResumable } from '../peer/joining/compatible.ts'
import { planRun, takenWeights } from '../peer/joining/create.ts'
import { checkGoal } from '../peer/joining/join.ts'
import { currentManifest, forStoredRun } from '../peer/joining/stored-run.ts'
import { askDaemon } from '../platform/node/control.ts'
import { defaultMemoryLimit } from '../platform/node/memory-watchdog.ts'
import { systemRandom } from '../platform/node/random.ts'
import { folderStorage } from '../platform/node/storage.ts'
import { readInitialWeights } from '../saved/initial-weights.ts'
import type { PeerSettings } from '../settings/settings.ts'
import { loadCheckpoint } from '../store/checkpoints.ts'
import { swarmKeyOf } from './control/access-files.ts'
import { withRememberedAccess } from './control/closed-run.ts'
import { withInitialPolicy } from './initial-policy.ts'
import { listenError, tcpOf } from './process/free-port.ts'

/**
 * Checks the swarm key, the ports, and the run to resume or the weights of `--init-from`, and throws the error that the daemon would throw
 * for them. `folder` must hold a run.
 */
export async function requireStartable(settings: PeerSettings, folder: string): Promise<void> {
  const { run, continues, initFrom } = await withInitialPolicy(settings)
  await swarmKeyOf((await withRememberedAccess(settings, folder)).swarmKey)
  await requirePorts(settings, folder)
  const storage = folderStorage(folder)
  const checkpoint = await loadCheckpoint(storage, folder, 'resume' in run ? run.runDigits : undefined)
  const { facts } = checkpoint
  if (continues || 'resume' in run) {
    const [manifest, own] = [
      currentManifest(checkpoint, settings.environmentOptions),
      await forStoredRun(settings, checkpoint, storage, folder),
    ]
    // Changed files are left to `requireSameBehaviour`, which refuses them together with what else differs.
    return checkGoal(
      settings,
      manifest.program ? checkCompatible(manifest, own, true) : checkResumable(manifest, own, facts.edit).environment,
    )
  }
  if (initFrom === null || !('newRun' in run)) return
  const weights = await readInitialWeights(initFrom)
  const plan = planRun(run.newRun, systemRandom, facts.peer, settings)
  requireFits(plan, settings, defaultMemoryLimit())
  // If Grapevine is used as a library, a custom model is built only when the daemon starts, so its shapes cannot be checked yet.
  if (settings.networkModule !== null && plan.network.own === undefined) return
  const { slices, parameterCount } = layout(plan.network)
  takenWeights(
    slices,
    new Float32Array(parameterCount),
    inheritedWeights(withPartsOf(weights, run.newRun)?.weights ?? weights, plan, run.newRun.logStdInit).tensors,
    initFrom,
  )
}

/**
 * Throws if the swarm's or the dashboard's port is unavailable. A port that the daemon in `folder` holds counts as free, because that
 * daemon is stopped first.
 */
async function requirePorts({ listen, http }: PeerSettings, folder: string): Promise<void> {
  // A daemon that is starting, stopping or frozen does not answer, and then any port in use may be its own.
  const held = (await askDaemon(folder, 'ports').catch(() => null)) as readonly number[] | null
  const obstacle = async (at: ReturnType<typeof tcpOf>) => {
    const error = at && (await listenError(at.host, at.port))
    return error?.code === 'EADDRINUSE' && (held?.includes(at!.port) ?? true) ? null : error
  }
  for (const address of listen) {
    const error = await obstacle(tcpOf(address))
    if (error !== null) throw cannotListen(error, [address])
  }
  const error = await obstacle(http)
  if (error !== null) throw (await import('../observe/dashboard/server.ts')).cannotServe(error, http!)
}
