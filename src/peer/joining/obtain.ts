/**
 * Obtains this peer's run by creating, joining or resuming one, as its settings say. Fails as `createRun`, `joinRun` and `resumeRun` do.
 *
 * A `program` is a user's own training loop. `proposed` holds the settings that a process of a cluster job expects the run to have. A
 * `standing` says whether the other peer's weights are ahead of the stored ones or behind them.
 */

import { inheritedWeights } from '../../learn/defaults/inherited.ts'
import { withPartsOf } from '../../learn/defaults/inherited-inputs.ts'
import { inIntegersOf } from '../../learn/defaults/inherited-integers.ts'
import { inUnitsOf, withoutConstantInputs } from '../../learn/defaults/inherited-units.ts'
import { savedRunMs, savedSnapshot } from '../../learn/state.ts'
import type { Network, PeerId } from '../../ports/network.ts'
import type { Storage } from '../../ports/storage.ts'
import type { InitialWeights } from '../../ports/tensors.ts'
import type { ProposedRun, RunChoice } from '../../settings/run-choice.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { storedRun } from '../../store/addresses.ts'
import type { Checkpoint } from '../../store/checkpoint-file.ts'
import { loadCheckpoint } from '../../store/checkpoints.ts'
import { listClosedRuns } from '../../store/closure.ts'
import { isLoopback, readAddress } from '../../util/addresses/address.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { isRefused } from '../../util/findings/apply.ts'
import { withEdit } from '../../wire/edit.ts'
import { requireOwn, runId } from '../../wire/manifest.ts'
import { standingBeside } from '../membership/learned.ts'
import { standingOf } from '../membership/standings.ts'
import { keepReplaced } from '../run/replaced.ts'
import type { PeerPorts, Run } from '../run/run.ts'
import type { Adopted } from './adopt.ts'
import { checkCompatible, checkResumable } from './compatible.ts'
import { createRun, initialiseFrom } from './create.ts'
import { awaitManifest, joinRun, type ObtainedRun, openManifest } from './join.ts'
import { leftBehind } from './left-behind.ts'
import { memoryWarning } from './memory-need.ts'
import { rememberAccess, staysOnMachine, trustsAll } from './own-trust.ts'
import { keepPrivateArguments } from './private-arguments.ts'
import { createProgramRun } from './program-run.ts'
import { requireProposed } from './proposed.ts'
import { resumeRun } from './resume.ts'
import { createSecret, knownSecret, storeInvitedSecret } from './secret.ts'
import { currentManifest, stateFor } from './stored-run.ts'
import { type TimeTask, withTimes } from './timed.ts'
import { storedLearned } from './upgrade-learned.ts'

interface Obtaining {
  readonly settings: PeerSettings
  readonly ports: PeerPorts
  /** The data folder's path, for messages. */
  readonly folder: string
  /** Reads the file given to `--init-from`. */
  readonly readWeights: (path: string, warn: (message: string) => void) => Promise<InitialWeights>
  /** Measures the speed of a new run's environment. */
  readonly timeTask: TimeTask
  readonly signal: AbortSignal
  readonly warn: (code: string, message: string) => void
}

interface Obtained extends ObtainedRun {
  readonly isNew?: true
}

/** In the result, `secret` is the run's secret, or null if this peer does not have it. */
export async function obtainRun(obtaining: Obtaining): Promise<Obtained & { readonly secret: Uint8Array | null }> {
  const { settings, ports } = obtaining
  await storeInvitedSecret(settings.run, ports.storage)
  const obtained = await obtain(obtaining)
  const { id } = obtained.run
  await keepPrivateArguments(obtained.run, settings.environmentOptions, ports.storage)
  const known = await knownSecret(settings.run, id, ports.storage)
  await rememberAccess(settings, id, ports.storage, obtained.joined?.from)
  const isLocal = await staysOnMachine(settings, id, ports.storage)
  // If the data folder has no secret of its own run, the creator makes one now, for its user's other peers.
  const secret = known ?? (obtained.isNew || (isLocal && !obtained.run.joined) ? await createSecret(id, ports) : null)
  if (isLocal && secret !== null) await ports.sameUser?.offer(id, secret)
  return { ...obtained, secret }
}

/**
 * The id of the stored run that `obtainRun` will take up, or null if it will create one. `isResumed` is false for a peer that will join,
 * which cannot be sure what it finds. Its run is the token's, or else the folder's last.
 */
export async function expectedRun(
  settings: PeerSettings,
  storage: Storage,
  folder: string,
): Promise<{ readonly id: string; readonly isResumed: boolean } | null> {
  const { run, continues, rendezvous, program } = settings
  if (!('resume' in run || 'join' in run || continues || rendezvous !== undefined)) return null
  const stored = await storedCheckpoint(storage, folder, settings, 'resume' in run ? run.runDigits : program?.run)
  if (stored !== null && ('resume' in run || isContinued(stored, settings))) return { id: stored.facts.run, isResumed: true }
  // A peer that was stopped just after it joined has no checkpoint yet.
  const id = 'join' in run ? (run.runId ?? stored?.facts.run ?? (await listClosedRuns(storage))[0]) : undefined
  return id === undefined ? null : { id, isResumed: false }
}

async function obtain({ settings, ports, folder, readWeights, timeTask, signal, warn }: Obtaining): Promise<Obtained> {
  const stored = 'resume' in settings.run ? null : await storedCheckpoint(ports.storage, folder, settings, settings.program?.run)
  if ('resume' in settings.run || (stored !== null && isContinued(stored, settings))) {
    return resumeRun(settings, ports, folder, signal, warn)
  }
  const choice = settings.run
  const created = async (run: Run): Promise<Obtained> => {
    const tooLarge = memoryWarning(run.manifest, settings.memoryLimitBytes)
    if (tooLarge !== null) warn('needs_memory', tooLarge)
    if (stored !== null) warn('run_left', await leftBehind(stored, run, folder, settings, ports.storage))
    return { run, joined: null, isNew: true }
  }
  if ('program' in choice) {
    const run = await createProgramRun(choice.program, ports)
    return created(run)
  }
  if ('newRun' in choice) {
    // Read the weights first, so that a bad file is reported before anything is built.
    const weights = settings.initFrom === null ? null : await readWeights(settings.initFrom, (message) => warn('policy_choice', message))
    const { run: chosen } = await withTimes(settings, timeTask)
    const newRun = 'newRun' in chosen ? chosen.newRun : choice.newRun
    const run = await createRun(settings, newRun, ports)
    if (weights !== null) {
      const manifest = requireOwn(run.manifest)
      const { spaces } = manifest.environment
      // Clears the weights of inputs that never varied, and adapts the first layers to this run's observation, and the last to its actions.
      const varied = withoutConstantInputs(weights)
      const fitted = withPartsOf(varied, newRun)
      if (fitted !== null) warn('init_from', fitted.note)
      const converted = inUnitsOf(inIntegersOf(fitted?.weights ?? varied, spaces?.integers), manifest, spaces)
      await initialiseFrom(run, inheritedWeights(converted, manifest, newRun.logStdInit), settings.initFrom ?? '', warn)
    }
    return created(run)
  }
  const context = { settings, ports, folder, signal, warn }
  const { run, joined } = await (choice.proposed === undefined
    ? joinOrResume(choice, context)
    : joinProposed(choice.join, choice.proposed, stored, context))
  if (stored !== null && stored.facts.run !== run.id) warn('run_left', await leftBehind(stored, run, folder, settings, ports.storage))
  if (stored?.facts.run !== run.id || joined === null || settings.observe) return { run, joined }
  if (standingBeside(stored.facts, joined.from, joined.source, 0) === 'ahead') return { run, joined }
  if (!(await isNewer(stored, joined, run, context))) {
    await keepReplaced(savedSnapshot(stored.state, {}), run, ports)
    return { run, joined }
  }
  await run.learner.restoreState(stateFor(run, stored))
  warn('kept_weights', `The data folder has newer weights of this run than peer ${joined.from}, so this peer continues from its own.`)
  const { needsSampling } = stored.facts
  return { run: { ...run, resumedAtMs: savedRunMs(stored.state), learned: storedLearned(stored), needsSampling }, joined: null }
}

/**
 * Whether the stored replica has learned clearly more than the one downloaded when joining. Always false if the run does not average, or if
 * this peer can trust no other, because only trusted peers' step counts are comparable.
 */
async function isNewer({ facts }: Checkpoint, joined: Adopted, { id, manifest }: Run, { settings, ports }: Context): Promise<boolean> {
  // Both counts are exact, unlike those in heartbeats, so the tolerance uses a period of one update instead of the run's averaging period.
  if (standingOf([{ version: facts.version, learnedSteps: facts.learned?.steps }, joined.source], null, 1) !== 'behind') return false
  if (manifest.averaging.strategy === 'none') return false
  return trustsAll(settings) || (await knownSecret(settings.run, id, ports.storage)) !== null
}

type Context = Pick<Obtaining, 'settings' | 'ports' | 'folder' | 'signal' | 'warn'>

/**
 * Whether to resume the stored run. At a rendezvous (the address where the processes of a cluster job meet), the creator resumes the run if
 * it matches the command's settings. A joiner decides later, from the run that it finds at that address.
 */
function isContinued(stored: Checkpoint, settings: PeerSettings): boolean {
  const { run, rendezvous, continues } = settings
  if ('proposed' in run) return false
  // `continues` is true if the settings ask to continue a stored run where there is one.
  if (continues || rendezvous === undefined || !('newRun' in run || 'program' in run)) return continues
  const saved = currentManifest(stored, settings.environmentOptions)
  try {
    const acceptsEdit = !saved.program && !isRefused('environment_differs', { accepted: settings.accept })
    const manifest = acceptsEdit ? withEdit(saved, checkResumable(saved, settings, stored.facts.edit).changed?.files) : saved
    requireProposed(manifest, run, settings)
    checkCompatible(manifest, settings, true)
    return true
  } catch (error) {
    if (error instanceof GrapevineError && error.code === 'cannot_join') return false
    throw error
  }
}

async function joinProposed(
  addresses: readonly string[],
  proposed: ProposedRun,
  stored: Checkpoint | null,
  { settings, ports, folder, signal, warn }: Context,
): Promise<ObtainedRun> {
  const manifestBytes = await awaitManifest(addresses, settings, ports, signal)
  const [manifest, id] = [await openManifest(manifestBytes, settings, ports), runId(manifestBytes)]
  // Comparing the settings creates an instance of the environment, so the environment is prepared first.
  if (!manifest.program) await ports.withEnvironment?.(settings, manifest, id, false)
  requireProposed(manifest, proposed, settings)
  // Python is allowed, because this machine's user named the same environment in their own command.
  const own = { ...settings, allowPython: true, run: { join: addresses, runId: id } }
  if (stored?.facts.run === id) return resumeRun(own, ports, folder, signal, warn)
  return joinRun(addresses, own, ports, signal, warn)
}

async function joinOrResume(
  choice: Extract<RunChoice, { readonly join: unknown }>,
  { settings, ports, folder, signal, warn }: Context,
): Promise<ObtainedRun> {
  const resume = ({ facts }: Checkpoint) =>
    resumeRun({ ...settings, run: { resume: true, runDigits: facts.run } }, ports, folder, signal, warn)
  try {
    return await joinRun(choice.join, settings, ports, signal, warn)
  } catch (error) {
    signal.throwIfAborted()
    // The address leads back to this peer, so it is probably one that this peer printed before a restart. Resume the stored run in that
    // case.
    const own = isSelf(error) ? await storedCheckpoint(ports.storage, folder, settings, choice.runId) : null
    if (own !== null) {
      if (await hasTwin(choice.join, ports.network, signal)) throw error
      return resume(own)
    }
    // If the given peer is gone, use other stored addresses of the run that was joined through it before. A peer that responds but refuses
    // may be in another run by now, so that case does not fall back.
    const known = isUnanswered(error) ? await storedRun(ports.storage) : null
    const isMeant = known !== null && (choice.runId ?? known.run) === known.run
    if (!isMeant || !choice.join.some((address) => known.addresses.includes(address))) throw leadsNowhere(error, choice.join)
    warn('joins_elsewhere', `${messageOf(error)} Joining its run through others that were there before.`)
    // The user did not name these other peers, so an untrusted one must not replace the stored replica.
    const kept = trustsAll(settings) ? null : await storedCheckpoint(ports.storage, folder, settings, known.run)
    if (kept !== null) return resume(kept)
    const again = { ...settings, run: { ...choice, join: known.addresses, runId: known.run } }
    return joinRun(known.addresses, again, ports, signal, warn)
  }
}

/**
 * Whether another process at `addresses` has this peer's identity. It would be running on a copy of the data folder, and only one of the
 * two may take part.
 */
async function hasTwin(addresses: readonly string[], network: Network, signal: AbortSignal): Promise<boolean> {
  const own = new Set(network.addresses().map((address) => targetOf(address, network.id)))
  const elsewhere = addresses.map((address) => targetOf(address, network.id)).filter((target) => target !== null && !own.has(target))
  const answers = await Promise.allSettled(elsewhere.map((target) => network.dial(target!, signal)))
  signal.throwIfAborted()
  return answers.some((answer) => answer.status === 'rejected' && isSelf(answer.reason))
}

/** The dialable part of `address`, without a peer id. Null if the address names a peer other than `self`, or goes through a relay. */
function targetOf(address: string, self: PeerId): string | null {
  const read = readAddress(address, 'dial')
  return 'target' in read && read.relay === undefined && (read.peer ?? self) === self ? read.target : null
}

/** The checkpoint of the data folder's run, or of the run whose id starts with `digits`. Null if there is no intact one. */
async function storedCheckpoint(storage: Storage, folder: string, settings: PeerSettings, digits?: string): Promise<Checkpoint | null> {
  try {
    return await loadCheckpoint(storage, folder, digits)
  } catch (error) {
    if (!(error instanceof GrapevineError)) throw error
    // A damaged run can be joined again, but must never be silently replaced by a new run.
    const isReplaced = !('join' in settings.run) && settings.continues
    if (error.code === 'no_checkpoint' || (error.code === 'bad_checkpoint' && !isReplaced)) return null
    throw error
  }
}

/** Adds a hint if all addresses are loopback addresses, which the user may have copied from another machine's output. */
function leadsNowhere(error: unknown, addresses: readonly string[]): unknown {
  if (!(error instanceof GrapevineError) || !isUnreachable(error) || !addresses.every(isThisMachine)) return error
  const hint = `This address means the machine that it is used on: if the other peer runs elsewhere, start it with ${flag('lan', true)} and take the address that it prints then.`
  return new GrapevineError(error.code, error.fault, `${error.message} ${hint}`, error.data)
}

export function isThisMachine(address: string): boolean {
  const read = readAddress(address, 'dial')
  return 'target' in read && isLoopback(read.target)
}

function isSelf(error: unknown): boolean {
  return error instanceof GrapevineError && error.code === 'self'
}

function isUnanswered(error: unknown): boolean {
  return error instanceof GrapevineError && error.data.unanswered === true
}

function isUnreachable(error: unknown): boolean {
  return error instanceof GrapevineError && error.fault === 'network' && !['no_donor', 'protocol_version'].includes(error.code)
}
