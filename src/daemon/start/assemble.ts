/** The steps of a start that build the peer around its run, and then what saves and summarises its work. */

import { hostname } from 'node:os'
import { join } from 'node:path'
import { takesAttributes } from '../../envs/identity/attributes.ts'
import { trustsAll } from '../../peer/joining/own-trust.ts'
import { storeOnceConfirmed } from '../../peer/joining/secret.ts'
import { Keeper } from '../../peer/keeper.ts'
import { defaultName } from '../../peer/membership/names.ts'
import { Peer } from '../../peer/peer.ts'
import type { Run } from '../../peer/run/run.ts'
import { attributesName, learnerSettings } from '../../peer/run/run.ts'
import { rescue } from '../../platform/node/rescue.ts'
import { Awake } from '../../platform/node/system/awake.ts'
import type { HostRow } from '../../ports/hosts.ts'
import { takingAdvice, verdictAdvice } from '../../settings/machines/commands.ts'
import { loadAddresses } from '../../store/addresses.ts'
import { listCheckpoints } from '../../store/checkpoints.ts'
import { launchedRows } from '../../store/hosts.ts'
import { nextIncarnation } from '../../store/incarnation.ts'
import { openLedger } from '../../store/ledger.ts'
import { digitsOf } from '../../store/numbered-files.ts'
import { loadRunAccess } from '../../store/run-access.ts'
import { systemClock } from '../../util/system-clock.ts'
import { beginRecord } from '../begin-record.ts'
import type { PolicyKeeping } from '../control/policies.ts'
import { keepPolicies } from '../control/policies.ts'
import { CurriculumWatch } from '../curriculum.ts'
import { evaluationOf } from '../evaluation-choice.ts'
import type { TrainingFiles } from '../files/training-files.ts'
import type { Life } from '../process/life.ts'
import { concludeBriefly, identityInUse, learnerIsWell } from '../process/reasons-to-leave.ts'
import type { Running } from '../running.ts'
import { Summariser } from '../summary/summary.ts'
import type { Entered } from './enter.ts'
import type { Place } from './place.ts'
import type { Plan } from './plan.ts'
import type { Starting } from './starting.ts'

export interface Assembled {
  readonly peer: Peer
  readonly name: string
  /** Counts the starts of this peer, so that the others can tell its new messages from earlier ones. */
  readonly incarnation: number
  /** The number of other peers' addresses that were given or stored. */
  readonly knownAddresses: number
  /** The evaluations beside training, or the reason why there are none. */
  readonly evaluation: Awaited<ReturnType<typeof evaluationOf>>
  /** The peers launched with `--hosts`, as the data folder lists them. */
  readonly launched: readonly HostRow[]
}

/** Builds the peer from the run and from what the data folder remembers of it. The peer does not train yet. */
export async function assemblePeer(
  starting: Starting,
  { files, evalEnv }: Plan,
  { ports, folder }: Place,
  entered: Entered,
): Promise<Assembled> {
  const { settings, overrides, life, signal, emit, warn } = starting
  const { run, joined, secret, workers } = entered
  const { storage, network } = ports
  const incarnation = await nextIncarnation(storage, systemClock.unixSeconds())
  const stored = await loadAddresses(storage, run.id)
  // These rows are never updated, and a frozen (unresponsive) peer may recover. So frozen peers are left out here, and their state comes
  // from their heartbeats alone.
  const launched = (await launchedRows(storage, run.id)).filter(({ state }) => state !== 'frozen')
  const { ledger } = await openLedger(storage, run.id, warn)
  const chosen = await evaluationOf(run, settings, network.id, await evalEnv.of(run, settings, ports, warn), overrides.keepsBest)
  signal.throwIfAborted()
  const knownAddresses = [...new Set([...('join' in settings.run ? settings.run.join : []), ...stored])]
  const name = (await loadRunAccess(storage, run.id)).name ?? defaultName(hostname(), network.id)
  const evaluation = typeof chosen === 'string' ? chosen : files.minding(chosen, 'plateau' in settings.until, folder, warn)
  const awake = new Awake((message) => emit({ event: 'awake', message }))
  life.closers.push(() => awake.close())
  const peer = new Peer(
    run,
    { ...ports, workers },
    {
      incarnation,
      minPeriodMs: settings.minPeriodMs,
      averageGradients: settings.averageGradients,
      knownAddresses,
      ledger: { stored: ledger, until: settings.until },
      endsAtTotal: 'total' in settings.until,
      threshold: (run.manifest.program ? settings : learnerSettings(run.manifest, settings, network.id, run.joined)).threshold,
      successRate: settings.until.kind === 'success' ? settings.until.rate : null,
      waitForPeers: settings.waitForPeers,
      trust: trustsAll(settings),
      credential: { secret, name },
      strictQuotas: settings.strictQuotas,
      observing: settings.observe,
      evaluation: typeof evaluation === 'string' ? null : evaluation,
      adopted: joined,
      onIdentityTaken: () => starting.fail(identityInUse(), 'identity in use'),
      onLearning: (isLearning) => awake.keep(isLearning),
      emit,
    },
  )
  return { peer, name, incarnation, knownAddresses: knownAddresses.length, evaluation, launched }
}

/** The summariser's advice has commands for this data folder. They name the run if the folder also holds others. */
export async function summariserOf(
  { settings, warn }: Starting,
  { ports, folder }: Place,
  { peer, evaluation }: Assembled,
): Promise<Summariser> {
  const { run } = peer
  const isOneOfSeveral = (await listCheckpoints(ports.storage)).some((saved) => !run.id.startsWith(saved.run))
  const digits = isOneOfSeveral ? digitsOf(run.id) : undefined
  const path = settings.dataDir ?? folder
  const exportAdvice = takingAdvice(settings, path, run.environment?.id ?? '', digits)
  if (typeof evaluation === 'string') return new Summariser(peer, evaluation, exportAdvice, undefined, warn)
  const evaluationAdvice = evaluation.playsBaselines ? verdictAdvice(settings, path, run.manifest, digits) : undefined
  return new Summariser(peer, null, exportAdvice, evaluationAdvice, warn)
}

export interface Saving {
  readonly running: Running
  readonly policies: PolicyKeeping
  /** Null if the environment takes no calls from a callback. */
  readonly curriculum: CurriculumWatch | null
}

/** Prepares all that is written while the peer trains: checkpoints, the other peers' policies and the run's record. */
export async function prepareSaving(
  starting: Starting,
  place: Place,
  { secret }: Entered,
  assembled: Assembled,
  files: TrainingFiles,
): Promise<Saving> {
  const { settings, life, record, on, emit, warn, status } = starting
  const { closers } = life
  const { ports, folder, link, bans } = place
  const { peer, name, incarnation, evaluation } = assembled
  const { run } = peer
  closers.push(storeOnceConfirmed(settings.run, run.id, peer.trusted, ports.storage, warn))
  const keeper = new Keeper({
    run,
    ports,
    settings,
    incarnation,
    evaluates: typeof evaluation !== 'string',
    needsSampling: () => peer.evaluations?.needsSampling,
    addresses: () => peer.membership.addressBook(),
    ledger: peer.ledger,
    learned: () => peer.learned(),
    runClock: peer.runClock,
    pathOf: (name) => join(folder, name),
    rescue: (save) => rescue(folder, run.id, save),
    emit,
  })
  const curriculum = watchCurriculum(starting, run, keeper, folder)
  if (link !== null) link.save = async () => void (await keeper.checkpoint())
  const policies = await keepPolicies({ peer, ports, secret, keeper }, name)
  closers.push(async () => {
    await Promise.all([keeper.end(isWorthSaving(life)), policies.stop(), peer.stop()])
  })
  await beginRecord(record, { peer, ports, settings, status }, incarnation)
  closers.push(() => record.end(life.reason))
  const end: Running['end'] = (reason, all) => void concludeBriefly(peer, keeper, systemClock).then(() => starting.end(reason, all))
  const running = {
    settings,
    closers,
    on,
    emit,
    warn,
    end,
    status,
    peer,
    network: ports.network,
    bans,
    ports,
    keeper,
    files,
    dataDir: folder,
  }
  return { running, policies, curriculum }
}

/** The state of a learner that diverged or crashed is not saved. */
export function isWorthSaving({ failure }: Life): boolean {
  return failure === null || learnerIsWell(failure.error)
}

/** When a callback changes the environment, the returns from before the change no longer count. */
function watchCurriculum({ settings, life, warn }: Starting, run: Run, keeper: Keeper, folder: string): CurriculumWatch | null {
  if (run.environment === null || !takesAttributes(run.environment.id, settings.modules.length > 0)) return null
  const changed = () => Promise.all([run.learner.restartEpisodeWindow(), keeper.forgetTrainingBest()])
  const curriculum = new CurriculumWatch(join(folder, attributesName(run.manifest)), changed, warn)
  life.closers.push(() => curriculum.close())
  return curriculum
}
