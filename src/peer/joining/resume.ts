/**
 * Resumes the run in a data folder by loading its newest intact checkpoint into a learner. If a trusted peer has newer weights, they are
 * copied, so that a long-absent peer does not drag the swarm back. The position in the schedules and that peer's normaliser statistics come
 * with them, while this peer keeps its own step count and optimiser moments. A peer that cannot trust any other copies weights only from
 * the peer that the user had it join through.
 *
 * Throws `no_checkpoint` or `bad_checkpoint` from the store, `cannot_join` if this machine can no longer run the manifest, and `state` if
 * the checkpoint does not fit the settings.
 */

import { savedRunMs, savedSnapshot } from '../../learn/state.ts'
import type { PeerId } from '../../ports/network.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { loadAddresses } from '../../store/addresses.ts'
import { loadCheckpoint } from '../../store/checkpoints.ts'
import { leadingFetched } from '../../store/hosts.ts'
import { loadRunAccess } from '../../store/run-access.ts'
import type { PeerPorts } from '../run/run.ts'
import { adoptNewer, buildRun, type ObtainedRun } from './join.ts'
import { replicaRule } from './own-trust.ts'
import { knownSecret, localSecret } from './secret.ts'
import { forStoredRun, stateFor } from './stored-run.ts'
import { storedLearned } from './upgrade-learned.ts'

/**
 * `folder` is the data folder's path, for messages. `warn` reports each damaged checkpoint that was skipped. `link` holds the addresses
 * that a browser tab was opened with.
 */
export async function resumeRun(
  settings: PeerSettings,
  ports: PeerPorts,
  folder: string,
  signal: AbortSignal,
  warn: (code: string, message: string) => void,
  link: readonly string[] = [],
): Promise<ObtainedRun> {
  const runDigits = 'resume' in settings.run ? settings.run.runDigits : settings.program?.run
  const checkpoint = await loadCheckpoint(ports.storage, folder, runDigits)
  const { name, damaged, state, facts, manifestBytes } = checkpoint
  for (const { name: bad, problem } of damaged) {
    warn('bad_checkpoint', `The checkpoint ${bad} cannot be used (${problem}); resuming from ${name}, which is older.`)
  }
  signal.throwIfAborted()
  const own = await forStoredRun(settings, checkpoint, ports.storage, folder)
  const run = await buildRun(manifestBytes, own, ports, {
    stored: true,
    joined: facts.joined === true,
    steps: facts.steps,
    edit: facts.edit,
  })
  signal.throwIfAborted()
  // A best checkpoint that an evaluation chose has no training state, so the optimiser and this peer's counters begin again.
  if ('counters' in state || run.manifest.program) await run.learner.restoreState(stateFor(run, checkpoint))
  else await run.learner.adopt({ ...savedSnapshot(state, {}), version: facts.version, steps: facts.steps })
  // In a hyperparameter search, a peer keeps its own candidates, however far ahead other peers are.
  if ('search' in run.manifest) return { run, joined: null }
  const given = 'join' in settings.run ? settings.run.join : link
  const { storage } = ports
  // The peers of `--hosts` may have trained further and finished, so that no peer responds. Use the newest checkpoint fetched from them.
  const fetched = await leadingFetched(storage, facts)
  if (fetched !== undefined) await run.learner.adopt(savedSnapshot(fetched.state, {}))
  // `source` is the peer that this one once joined through. It counts as chosen by the user, as the `given` addresses do.
  const { source } = await loadRunAccess(storage, run.id)
  const secret =
    (await knownSecret(settings.run, run.id, storage)) ?? (source === null ? null : await localSecret(settings, run.id, source, ports))
  const rule = replicaRule(run, ports, settings, secret)
  const mayGive = (peer: PeerId, address: string, inTime: AbortSignal) => rule(peer, peer === source || given.includes(address), inTime)
  const addresses = [...new Set([...given, ...(await loadAddresses(storage, run.id))])]
  const resumedAtMs = Math.max(savedRunMs(state), savedRunMs(fetched?.state ?? {}))
  const joined = await adoptNewer(addresses, fetched?.facts ?? facts, run, ports, signal, warn, mayGive)
  // `steps` counts the steps of all peers that the weights have learned from, and `lostSteps` those that this peer lost in crashes.
  const stored = storedLearned(fetched ?? { facts, state })
  const learned = { ...stored, steps: joined?.steps ?? stored.steps, lostSteps: facts.learned?.lostSteps ?? 0 }
  return { run: { ...run, resumedAtMs, learned, needsSampling: (fetched?.facts ?? facts).needsSampling }, joined }
}
