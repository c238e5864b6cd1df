/** Creates the daemon behind `createPeer`, in the thread that calls this module. */

import { randomInt } from 'node:crypto'
import type { PeerDaemon } from '../daemon/contract.ts'
import { createPeer as createLoneDaemon } from '../daemon/daemon.ts'
import { IndexClaim } from '../daemon/index-claim.ts'
import { earlyNumbered } from '../daemon/peer-indices.ts'
import { continuedOptions, storedEnvironment } from '../daemon/run-environment.ts'
import { declareSingle, type Single } from '../envs/host/life/single.ts'
import { namedSource } from '../envs/identity/source.ts'
import type { AgentTask } from '../envs/loading/program/task.ts'
import { fetchHosts } from '../launch/asking/folder-hosts.ts'
import { Launcher } from '../launch/launcher.ts'
import { availableCores } from '../platform/node/cores.ts'
import { readNetworkModule } from '../platform/node/own-network.ts'
import { ownEnvironment, untriedEnvironment } from '../platform/node/preflight/own-environment.ts'
import type { OwnModule } from '../ports/learner-settings.ts'
import { earlyOptions, givesOneInstance, parsable, withAssigned } from '../settings/assignments.ts'
import { hasEarlyFault } from '../settings/early-faults.ts'
import { flagsOf } from '../settings/given.ts'
import { type PeerSettings, resolveSettings } from '../settings/settings.ts'
import { settingsOfAgent } from './agent.ts'

/** The options of `createPeer`, with each environment given as the text that `--env` or `--eval-env` would take. */
export type Flags = Readonly<Record<string, unknown>> & { readonly join?: readonly string[] | undefined }

/**
 * Resolves the settings and creates the daemon. `task` holds the spaces declared with `peer.agent`, or is null. `own` is the module of a
 * custom environment, if there is one, and `single` comes from a run that is continued. Throws a GrapevineError that lists every problem.
 */
export function daemonOf(
  flags: Flags,
  task: AgentTask | null,
  own: OwnModule | undefined = task?.module,
  single?: Single | null,
): PeerDaemon {
  declareSingle(single ?? (givesOneInstance([flags.set]) ? {} : null))
  const settings = settingsOf(flags, task, own)
  return settings.hosts === undefined
    ? createLoneDaemon(settings, { fetchHosts })
    : new Launcher(settings, { fetchHosts }, { command: process.env.GRAPEVINE_SSH })
}

function settingsOf({ join, ...flags }: Flags, task: AgentTask | null, own: OwnModule | undefined, isUnloaded = false): PeerSettings {
  return resolveSettings({
    command: join === undefined ? 'start' : 'join',
    addresses: join ?? [],
    flags: { 'no-http': flags.http === undefined, ...(task === null ? flags : settingsOfAgent(task, flags, join !== undefined)) },
    file: null,
    modules: own === undefined ? [] : [own],
    networkModule: networkOf(flags),
    cores: availableCores(),
    variables: process.env,
    randomSeed: randomInt(2 ** 32),
    isUnloaded,
  })
}

/** Like `daemonOf`, but first loads the environment. A peer that joins or resumes a run names the environment only to load its code. */
export async function loadedDaemon(flags: Flags): Promise<PeerDaemon> {
  const creates = flags.join === undefined && !flags.resume
  const { env, 'data-dir': folder } = flagsOf(flags)
  const isContinued = creates && flags.continue === true && typeof env === 'string' && typeof folder === 'string'
  const stored = isContinued ? await storedEnvironment(folder) : null
  const given = stored === null ? flags : withAssigned(flags, continuedOptions(String(env), stored.environment, [flags.set]))
  if (typeof env === 'string' && namedSource(env) !== null && hasEarlyFault([{ ...flags, join: undefined }]))
    settingsOf(flags, null, undefined, true)
  const options = earlyOptions(parsable([given.set]), env)
  const single = stored?.single ?? (givesOneInstance([given.set]) ? {} : null)
  declareSingle(single)
  const checks = new IndexClaim()
  try {
    await checks.forChecks(earlyNumbered(flagsOf(given), [given.set], options, process.env, stored?.id))
    const own = await (creates ? ownEnvironment(env, options, true, { run: stored?.environment }) : untriedEnvironment(env))
    return own === null ? daemonOf(flags, null) : daemonOf({ ...given, env: creates ? own.id : undefined }, null, own.module, single)
  } finally {
    await checks.release()
  }
}

export function networkOf({ network }: Flags): OwnModule | null {
  return typeof network === 'string' && network !== '' ? readNetworkModule(network) : null
}
