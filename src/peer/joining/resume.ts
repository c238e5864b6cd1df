/**
 * Going on with the run of a data folder: the newest whole checkpoint is loaded into a learner, and where a trusted peer of the run is found that is
 * ahead, its weights are taken over, so that a peer long absent does not drag the swarm back. Everything else (steps, moments, normalisers,
 * schedules) stays this peer's own. A peer that can trust none takes weights only from the one that the user had it join through.
 *
 * Ends with GrapevineErrors of the store (`no_checkpoint`, `bad_checkpoint`), `cannot_join` where the run cannot be had here any more, and
 * `state` where the checkpoint does not fit the settings.
 */

import { savedSnapshot } from '../../learn/state.ts'
import type { PeerId } from '../../ports/network.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { loadAddresses } from '../../store/addresses.ts'
import { loadCheckpoint } from '../../store/checkpoints.ts'
import { leadingFetched } from '../../store/hosts.ts'
import { loadRunAccess } from '../../store/run-access.ts'
import type { PeerPorts, Run } from '../run/run.ts'
import type { Adopted } from './adopt.ts'
import { buildRun, catchUp } from './join.ts'
import { grantedTrust, replicaRule } from './own-trust.ts'
import { knownSecret } from './secret.ts'

export interface ResumedRun {
  readonly run: Run
  /** The peer whose newer weights were taken over; null where none was ahead. */
  readonly caughtUp: Adopted | null
}

/** `folder`: its path, as a person reads it. `warn` is told of each checkpoint that was passed over. `link`: the addresses that a browser tab was opened with. */
export async function resumeRun(
  settings: PeerSettings,
  ports: PeerPorts,
  folder: string,
  signal: AbortSignal,
  warn: (code: string, message: string) => void,
  link: readonly string[] = [],
): Promise<ResumedRun> {
  const runDigits = 'resume' in settings.run ? settings.run.runDigits : settings.program?.run
  const { name, damaged, state, facts, manifestBytes } = await loadCheckpoint(ports.storage, folder, runDigits)
  for (const { name: bad, problem } of damaged) {
    warn('bad_checkpoint', `The checkpoint ${bad} cannot be used (${problem}); resuming from ${name}, which is older.`)
  }
  signal.throwIfAborted()
  const run = await buildRun(manifestBytes, { ...settings, dataDir: settings.dataDir ?? folder }, ports, {
    stored: true,
    joined: facts.joined === true,
  })
  signal.throwIfAborted()
  await run.learner.restoreState(state)
  // The members of a search are its own, however far others are.
  if ('search' in run.manifest) return { run, caughtUp: null }
  const given = 'join' in settings.run ? settings.run.join : link
  const { storage } = ports
  // Hosts may have trained on and finished, and then no peer answers.
  const fetched = (await leadingFetched(storage, facts, 'newest'))?.checkpoint
  if (fetched !== undefined) await run.learner.adopt(savedSnapshot(fetched.state, {}))
  const rule = replicaRule(run, ports, await grantedTrust(settings, run.id, storage), await knownSecret(settings.run, run.id, storage))
  const { source } = await loadRunAccess(storage, run.id)
  const mayGive = (peer: PeerId, address: string, inTime: AbortSignal) => rule(peer, peer === source || given.includes(address), inTime)
  const addresses = [...new Set([...given, ...(await loadAddresses(storage, run.id))])]
  return { run, caughtUp: await catchUp(addresses, (fetched?.facts ?? facts).version, run, ports, signal, warn, mayGive) }
}
