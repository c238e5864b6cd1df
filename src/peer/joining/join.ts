/**
 * Joins a run. It dials the given addresses, takes the manifest from the first peer that sends one, and checks that this peer can run it.
 * It then downloads and verifies a source peer's snapshot (adopt.ts). Only after that does the peer take part, because a replica with
 * different weights would ruin the average.
 *
 * Every failure is a GrapevineError whose code names the cause:
 * - `refused`, `timeout`, `other_network`, `protocol_version`, `wrong_peer`, `self`, `malformed`: dialling failed.
 * - `relayed`: the peer was reached only through a relay.
 * - `no_run`: the peer is not in a run yet.
 * - `cannot_join`: this peer cannot satisfy a manifest field, which the error names.
 * - `no_donor`: no peer could serve a snapshot.
 *
 * The manifest holds the settings that all peers of a run share. A `program` is a user's own training loop. `mayGive` checks whether a peer
 * is trusted enough to copy its weights. A run's `learned` counts the steps that its weights have learned from.
 */

import { toString as encodeText } from 'uint8arrays/to-string'
import type { EnvironmentSpec } from '../../envs/contract/types.ts'
import { optionsHere } from '../../envs/identity/arguments/arguments.ts'
import { withSealsOpened } from '../../envs/identity/privacy/opening.ts'
import { whyTooLarge } from '../../learn/footprint.ts'
import type { PeerId } from '../../ports/network.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import type { CheckpointFacts } from '../../store/checkpoint-file.ts'
import { loadPrivateArguments } from '../../store/private-arguments.ts'
import { follow } from '../../util/abort.ts'
import { isRelayed } from '../../util/addresses/address.ts'
import { flag } from '../../util/advice.ts'
import { withDeadline } from '../../util/deadline.ts'
import { GrapevineError, messageOf, usageError } from '../../util/errors.ts'
import { encodeCredential } from '../../wire/credential.ts'
import { type Edit, withEdit } from '../../wire/edit.ts'
import { decodeManifest, type Manifest, type ProgramManifest, type RunManifest, runId } from '../../wire/manifest.ts'
import { standingBeside } from '../membership/learned.ts'
import { relayedPeers } from '../membership/relayed.ts'
import { keepReplaced } from '../run/replaced.ts'
import { learnerSettings, type PeerPorts, type Run, runOf } from '../run/run.ts'
import { type Adopted, adopt, adoptFrom, download, maxBodyBytes, notTrusted, requireSameRun, type Warn } from './adopt.ts'
import { checkCompatible, checkResumable } from './compatible.ts'
import { downloadManifest, freezeMs, privateRunOf, requestOffer } from './download.ts'
import {
  ANSWER_TIMEOUT_MS,
  CATCH_UP_TIMEOUT_MS,
  CREATING_MS,
  DIRECT_POLL_MS,
  DIRECT_TIMEOUT_MS,
  NO_RUN_MS,
  NO_RUN_RETRY_MS,
} from './limits.ts'
import { replicaRule, trustsAll } from './own-trust.ts'
import { cannotJoin, programRun } from './program-run.ts'
import { isAnswer, retryJoin } from './retry.ts'
import { invitedSecret, knownSecret, localSecret } from './secret.ts'
import { FAR_SOURCE, farSource, SourceCheck } from './source-check.ts'

export interface ObtainedRun {
  readonly run: Run
  /** The snapshot that was copied from another peer, or null if none was. */
  readonly joined: Adopted | null
}

/** If `settings.run.runId` is set, peers of other runs are skipped. `warn` reports a source peer whose weights are far from the swarm's. */
export async function joinRun(
  addresses: readonly string[],
  settings: PeerSettings,
  ports: PeerPorts,
  signal: AbortSignal,
  warn: Warn,
): Promise<ObtainedRun & { readonly joined: Adopted }> {
  const { peer: first, manifestBytes } = await findRun(addresses, settings, ports, signal)
  const secret = invitedSecret(settings.run)?.secret ?? (await localSecret(settings, runId(manifestBytes), first, ports))
  // A run that needs trust admits only a peer that has the means to trust.
  const own = { ...settings, trust: trustsAll(settings) || secret !== null }
  const run = await buildRun(manifestBytes, own, ports, { stored: false, joined: true, source: first })
  const mayGive = replicaRule(run, ports, settings, secret)
  const joined = await adoptFrom(first, addresses, run, ports, signal, warn, mayGive)
  return { run: { ...run, source: joined.from, learned: { steps: joined.steps, lostSteps: 0, together: {} } }, joined }
}

/**
 * Builds a run with a new learner from a manifest. `stored` is true if the manifest comes from this machine's data folder, and `joined` is
 * false if this peer created the run. `steps` and `edit` are those of the checkpoint that is resumed. Throws `cannot_join`,
 * naming the field that this machine cannot satisfy.
 */
export async function buildRun(
  manifestBytes: Uint8Array,
  given: PeerSettings,
  ports: PeerPorts,
  {
    stored,
    joined,
    steps,
    source,
    edit: saved,
  }: { readonly stored: boolean; readonly steps?: number } & Pick<Run, 'joined' | 'source' | 'edit'>,
): Promise<Run> {
  const [id, created] = [runId(manifestBytes), await openManifest(manifestBytes, given, ports)]
  const heard =
    joined && !created.program ? await ports.latestEdit?.({ id, manifest: created, joined, source, edit: saved }, given) : undefined
  const known = heard ?? saved
  const manifest = withEdit(created, known)
  const settings = manifest.program ? given : ((await ports.withEnvironment?.(given, manifest, id, stored)) ?? given)
  const { environment, changed } =
    stored && ports.compare && !manifest.program
      ? checkResumable(manifest, settings, known)
      : { environment: checkCompatible(manifest, settings, stored), changed: undefined }
  checkGoal(settings, environment)
  if (manifest.program || environment === null) return programRun(manifestBytes, manifest as ProgramManifest, ports, joined)
  if (!stored) checkFits(manifest, settings, ports)
  // Finding the files takes an instance, which must be closed before training opens its own. `uncomparedFiles` gets the cached result.
  if (joined) environment.files?.used(optionsHere(manifest.environment, settings.environmentOptions))
  const entered = { id, manifest, environment, joined, source, edit: known, hasNewEdit: known !== saved, changed }
  const accepted = await ports.compare?.(entered, settings)
  const edited = withEdit(manifest, accepted)
  const rehearsed = (await ports.withSharing?.(settings, edited)) ?? edited
  const { sharing } = rehearsed.environment
  const edit: Edit | undefined = accepted ? { ...accepted, ...(sharing && { sharing }) } : known
  const own = learnerSettings(rehearsed, settings, ports.network.id, joined, steps)
  const learner = await ports.workers.learner(ports.withDemonstrations && !joined ? await ports.withDemonstrations(own, id) : own)
  const initial = await learner.snapshot()
  await checkInitial(manifest, initial.parameters, ports)
  return { ...runOf(manifestBytes, rehearsed, environment, learner, joined, initial), ...(edit && { edit }) }
}

/** Decodes a manifest, with the private arguments that the data folder keeps or the user gave in the place of their seals. */
export async function openManifest(bytes: Uint8Array, { environmentOptions }: PeerSettings, { storage }: PeerPorts): Promise<RunManifest> {
  return withSealsOpened(decodeManifest(bytes), await loadPrivateArguments(storage, runId(bytes)), environmentOptions)
}

/**
 * Adopts the snapshot of the first peer at `addresses` that is in this run and passes `mayGive`, if that snapshot is ahead of the `stored`
 * one. Returns null if the snapshot is not ahead, or if no peer responds; the running peer then tries again (catch-up.ts). Throws only if
 * `signal` aborts.
 */
export async function adoptNewer(
  addresses: readonly string[],
  stored: CheckpointFacts,
  run: Run,
  ports: PeerPorts,
  signal: AbortSignal,
  warn: Warn,
  mayGive: (peer: PeerId, address: string, signal: AbortSignal) => Promise<boolean>,
): Promise<Adopted | null> {
  const check = new SourceCheck(run, ports)
  const late = new GrapevineError('timeout', 'network', 'No peer answered in time.')
  const ask = (address: string, others: AbortSignal) =>
    withDeadline(ports.clock, CATCH_UP_TIMEOUT_MS + freezeMs(maxBodyBytes(run)), others, late, async (inTime) => {
      const peer = await ports.network.dial(address, inTime)
      await requireSameRun(peer, run, ports, inTime)
      if (!(await mayGive(peer, address, inTime))) throw notTrusted(peer)
      return { peer, offer: await requestOffer(ports, peer, maxBodyBytes(run), inTime) }
    })
  try {
    const { peer, offer } = await firstOf(addresses, signal, ask)
    if (standingBeside(stored, peer, offer, 0) !== 'ahead') return null
    const snapshot = await download(peer, offer, run, ports, signal, check.sketcher)
    if (check.judge(snapshot) === 'far') {
      // Weights that are far from the swarm's may be corrupt or hostile, so this peer keeps its own checkpoint.
      warn(FAR_SOURCE, farSource(peer, 'not taken: this peer resumes from its own checkpoint'))
      return null
    }
    await keepReplaced(await run.learner.snapshot(), run, ports)
    return await adopt(snapshot, run, ports, check)
  } catch (error) {
    signal.throwIfAborted()
    ports.log.debug('nobody to catch up with', { reason: messageOf(error) })
    return null
  }
}

/**
 * Runs `ask` for all addresses in parallel. Resolves with the first success, after cancelling and awaiting the rest. Rejects as
 * `Promise.any` does.
 */
async function firstOf<T>(
  addresses: readonly string[],
  signal: AbortSignal,
  ask: (address: string, signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const others = new AbortController()
  const unlink = follow(signal, others)
  const attempts = addresses.map((address) => ask(address, others.signal))
  try {
    return await Promise.any(attempts)
  } finally {
    others.abort()
    await Promise.allSettled(attempts)
    unlink()
  }
}

/** Fetches the manifest from `addresses`, retrying for up to CREATING_MS while the peer there is still creating its run. */
export async function awaitManifest(
  addresses: readonly string[],
  settings: PeerSettings,
  ports: PeerPorts,
  signal: AbortSignal,
): Promise<Uint8Array> {
  const untilMs = ports.clock.now() + CREATING_MS
  for (;;) {
    try {
      return (await findRun(addresses, settings, ports, signal)).manifestBytes
    } catch (error) {
      const isCreating = error instanceof GrapevineError && (error.code === 'no_run' || error.code === 'timeout')
      if (!isCreating || ports.clock.now() >= untilMs) throw error
      await ports.clock.sleep(NO_RUN_RETRY_MS, signal)
    }
  }
}

interface Found {
  readonly peer: PeerId
  readonly manifestBytes: Uint8Array
}

/**
 * Asks all addresses in parallel, and returns the first manifest. If all fail, it throws the most informative error, with `data.unanswered`
 * set if nothing responded at any address.
 */
async function findRun(addresses: readonly string[], settings: PeerSettings, ports: PeerPorts, signal: AbortSignal): Promise<Found> {
  let isAnswered = false
  const answered = () => {
    isAnswered = true
  }
  const attempt = (address: string, others: AbortSignal) =>
    ask(address, settings, ports, others, answered).catch((error: unknown) => {
      if (isAnswer(error)) answered()
      throw error
    })
  try {
    return await firstOf(addresses, signal, (address, others) => retryJoin(() => attempt(address, others), ports, others))
  } catch (error) {
    signal.throwIfAborted()
    const failures = error instanceof AggregateError ? error.errors : [error]
    const failure = mostTelling(failures, addresses)
    if (isAnswered || !(failure instanceof GrapevineError)) throw failure
    throw new GrapevineError(failure.code, failure.fault, failure.message, { ...failure.data, unanswered: true })
  }
}

/**
 * Dials `address` and downloads its manifest, which must be that of the run that `settings` name, if they name one. `reached` is called once the peer has
 * accepted the connection.
 */
async function ask(address: string, settings: PeerSettings, ports: PeerPorts, signal: AbortSignal, reached: () => void): Promise<Found> {
  const wanted = 'join' in settings.run ? (settings.run.runId ?? null) : null
  // A relayed address needs two dials: the relay, and then the peer.
  const limitMs = isRelayed(address) ? 2 * ANSWER_TIMEOUT_MS : ANSWER_TIMEOUT_MS
  const why = `The peer at ${address} did not send the manifest of its run within ${limitMs / 1_000} s; try again, or join through another one.`
  const timely = <T>(work: (inTime: AbortSignal) => Promise<T>) =>
    withDeadline(ports.clock, limitMs, signal, new GrapevineError('timeout', 'network', why), work)
  const read = async (peer: PeerId, inTime: AbortSignal): Promise<Found> => {
    const manifestBytes = await manifestOf(peer, ports, inTime).catch((error: unknown) =>
      provenManifest(error, peer, settings, ports, inTime),
    )
    if (wanted !== null && runId(manifestBytes) !== wanted) throw anotherRun(address, runId(manifestBytes), wanted)
    return { peer, manifestBytes }
  }
  const met = await timely(async (inTime) => {
    const peer = await ports.network.dial(address, inTime)
    reached()
    return relayedPeers(ports.network).has(peer) ? peer : read(peer, inTime)
  })
  if (typeof met !== 'string') return met
  await reachDirectly(met, ports, signal)
  return timely((inTime) => read(met, inTime))
}

/**
 * Waits for a direct connection to a peer that was reached through a relay; both sides start trying for one automatically. Throws `relayed`
 * on timeout.
 */
async function reachDirectly(peer: PeerId, ports: PeerPorts, signal: AbortSignal): Promise<void> {
  const untilMs = ports.clock.now() + DIRECT_TIMEOUT_MS
  while (relayedPeers(ports.network).has(peer)) {
    if (ports.clock.now() >= untilMs) throw onlyRelayed(peer)
    await ports.clock.sleep(DIRECT_POLL_MS, signal)
  }
}

function onlyRelayed(peer: PeerId): GrapevineError {
  return new GrapevineError(
    'relayed',
    'network',
    `Peer ${peer} was met through a relay, but no direct connection to it came about within ${DIRECT_TIMEOUT_MS / 1_000} s, and weights never travel through a relay: join through another peer, or make one of the two reachable (forward a port and name it with ${flag('announce')}, or try ${flag('upnp', true)}).`,
  )
}

function anotherRun(address: string, theirs: string, wanted: string): GrapevineError {
  return new GrapevineError(
    'cannot_join',
    'peer',
    `The peer at ${address} takes part in run ${theirs.slice(0, 12)}, and the invitation is for run ${wanted.slice(0, 12)}, which has probably ended; ask for a new invitation.`,
    { field: 'run', theirs, wanted },
  )
}

/** Downloads the manifest, retrying for up to NO_RUN_MS, because a peer that is itself still joining does not serve one yet. */
async function manifestOf(peer: PeerId, ports: PeerPorts, signal: AbortSignal): Promise<Uint8Array> {
  const untilMs = ports.clock.now() + NO_RUN_MS
  for (;;) {
    try {
      return await downloadManifest(ports, peer, signal)
    } catch (error) {
      if (!(error instanceof GrapevineError && ['reset', 'refused'].includes(error.code))) throw error
      if (!ports.network.peers().some(({ id }) => id === peer)) throw hungUp(peer)
      if (ports.clock.now() >= untilMs) throw noRun(peer)
      await ports.clock.sleep(NO_RUN_RETRY_MS, signal)
    }
  }
}

/** Asks again for a manifest that was refused with `error` because it is private, now with proof of its run's secret. Throws any other `error`. */
async function provenManifest(
  error: unknown,
  peer: PeerId,
  settings: PeerSettings,
  ports: PeerPorts,
  signal: AbortSignal,
): Promise<Uint8Array> {
  const run = privateRunOf(error)
  const secret =
    run === null ? null : ((await knownSecret(settings.run, run, ports.storage)) ?? (await localSecret(settings, run, peer, ports)))
  if (run === null || secret === null) throw error
  const credential = encodeCredential({ incarnation: 0, trustsAll: false, name: null }, { run, sender: ports.network.id, secret })
  return downloadManifest(ports, peer, signal, credential)
}

/** The error for a peer that accepted the connection and disconnected before it sent its manifest. */
function hungUp(peer: PeerId): GrapevineError {
  const why = `it is leaving or full, or is connected to another peer that runs on a copy of our data folder (each needs its own: ${flag('data-dir')})`
  return new GrapevineError('not_admitted', 'peer', `Peer ${peer} hung up as soon as it was reached: ${why}.`)
}

function noRun(peer: PeerId): GrapevineError {
  const why = 'it is still joining a run itself, or leaving'
  return new GrapevineError(
    'no_run',
    'peer',
    `Peer ${peer} gives no manifest: ${why}. Try again in a moment, or join through another peer.`,
  )
}

/** Error codes, most informative first. Any other code comes from a peer that was reached, and ranks above all of these. */
const TELLING = ['protocol_version', 'other_network', 'wrong_peer', 'self', 'malformed', 'timeout', 'refused']

function mostTelling(failures: readonly unknown[], addresses: readonly string[]): unknown {
  const rank = (failure: unknown) => (failure instanceof GrapevineError ? TELLING.indexOf(failure.code) : TELLING.length)
  const worst = [...failures].sort((a, b) => rank(a) - rank(b))[0]
  if (failures.length < 2 || !(worst instanceof GrapevineError)) return worst
  const reasons = failures.map((failure, i) => {
    const reason = messageOf(failure)
    return reason.includes(addresses[i]!) ? reason : `${addresses[i]}: ${reason}`
  })
  return new GrapevineError(worst.code, worst.fault, `None of the ${addresses.length} addresses led into a run. ${reasons.join(' ')}`, {
    ...worst.data,
  })
}

/**
 * Throws `cannot_join` if the run needs too much memory. A joiner cannot reduce the run's sizes, so the message gives only the total. A
 * peer that only observes is exempt, because it fills no rollout or replay buffer.
 */
function checkFits(manifest: Manifest, settings: PeerSettings, { workers }: PeerPorts): void {
  const misfit = settings.observe ? null : whyTooLarge(manifest, settings, workers.memoryBytes)
  if (misfit === null) return
  const advice = misfit.isOfPeer ? `; raise ${flag('max-memory')}, or join from a machine with more memory` : ''
  throw cannotJoin('algorithm', `it ${misfit.reason}${advice}`, 'memory')
}

export function checkGoal({ until, threshold }: PeerSettings, environment: EnvironmentSpec | null): void {
  if (until.kind !== 'solved' || threshold !== null || (environment !== null && environment.threshold !== null)) return
  throw usageError(
    `${flag('until', 'solved')} needs ${flag('threshold')}: no mean return counts as solved for ${environment?.id ?? 'a program'} by itself.`,
  )
}

async function checkInitial(manifest: Manifest, initial: Float32Array, ports: PeerPorts): Promise<void> {
  const digest = encodeText(await ports.workers.compute.digest(initial), 'base16')
  if (digest === manifest.initialDigest) return
  throw cannotJoin(
    'initialDigest',
    `the initial weights have digest ${manifest.initialDigest.slice(0, 12)} there and ${digest.slice(0, 12)} here, so the two builds differ`,
    'build',
  )
}
