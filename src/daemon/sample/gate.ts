/**
 * Compares the environment of a peer that joins or resumes with the run's files and sample, before that peer has a learner. A peer that differs has
 * then neither opened a file of training, nor changed its data folder, nor sent anything but its report.
 */

import { grant } from '../../envs/host/grants.ts'
import { optionsHere } from '../../envs/identity/arguments/arguments.ts'
import type { RunSample } from '../../envs/rehearsal/sample/format.ts'
import { acceptedText } from '../../envs/rehearsal/sample/texts.ts'
import { limitsOf } from '../../learn/instance-limits.ts'
import { checkResumable } from '../../peer/joining/compatible.ts'
import { currentManifest, forStoredRun } from '../../peer/joining/stored-run.ts'
import type { EnteredRun, PeerPorts } from '../../peer/run/run.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import type { PeerId } from '../../ports/network.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { loadCheckpoint } from '../../store/checkpoints.ts'
import { applyFinding, isRefused } from '../../util/findings/apply.ts'
import { type Edit, filesOf } from '../../wire/edit.ts'
import type { Manifest } from '../../wire/manifest.ts'
import type { SampleReport } from '../../wire/sample-report.ts'
import type { Findings } from '../findings.ts'
import { currentSample, nextEdit } from './accepted.ts'
import { type Comparison, uncopiedFolder } from './comparison.ts'
import { isSampled, SampledEnvironment } from './environment.ts'
import { type Examined, type Examining, examine } from './examine.ts'
import { fetchSample } from './exchange.ts'
import { Neighbours } from './neighbours.ts'
import { tellDifference } from './reports.ts'
import { keepSample, storedSample } from './stored.ts'

const DIFFERS = 'environment_differs'

/** What a peer knows once it has passed. */
export interface Passed {
  readonly neighbours: Neighbours
  /** Null if no sample could be had. */
  readonly compared: (Comparison & { readonly sample: RunSample }) | null
  /** Set if the environment has become another one. `sample` is to be stored once a checkpoint holds `edit`; null removes the stored one. */
  readonly edited?: { readonly edit: Edit; readonly sample: RunSample | null }
}

interface Gate {
  readonly ports: PeerPorts
  readonly dataDir: string
  readonly findings: Findings
  readonly signal: AbortSignal
  /** The id of a stored run whose sample this process has already found to be the same. */
  readonly comparedRun?: string | undefined
}

/** Resolves with null if this peer compares nothing. Throws `environment_differs` and `folder_not_copied`, unless they are accepted. */
export async function passGate(run: EnteredRun, settings: PeerSettings, gate: Gate): Promise<Passed | null> {
  const { id, manifest, joined, changed } = run
  const { ports, dataDir, findings, signal } = gate
  const { storage } = ports
  const isOnlooker = joined && settings.observe
  if (!isSampled(manifest.environment.id) || (changed === undefined && (isOnlooker || gate.comparedRun === id))) return null
  const environment = new SampledEnvironment({ settings, dataDir, signal }, manifest.environment, run.environment)
  const neighbours = await Neighbours.of(run, settings, ports)
  await findings.recall(run, storage)
  const conclude = async (code: string, message: string, report: SampleReport): Promise<void> => {
    if (joined && isRefused(code, findings)) await tellDifference(neighbours, { ...report, leaves: true }, signal)
    findings.apply(code, message)
  }
  const uncopied = uncopiedFolder(environment)
  if (uncopied?.finding) await conclude(uncopied.finding.code, uncopied.finding.message, uncopied.report)
  const plays = !isOnlooker && mayPlay(manifest, settings)
  if (!plays && changed === undefined) return null

  const examining = { run, settings, environment, storage, signal }
  const { sample, isStored, ...examined } = plays
    ? await examineWithSample(examining, neighbours)
    : { sample: null, isStored: true, ...(await examine(null, examining)) }
  const { comparison, playsDifferently, difference } = examined
  if (difference !== undefined) {
    const message = isRefused(DIFFERS, findings) ? difference.message : acceptedText(difference.evidence)
    await conclude(DIFFERS, message, comparison?.report ?? { played: false, files: 0 })
  } else if (comparison?.finding) {
    const { code, evidence, message } = comparison.finding
    findings.remind(code, playsDifferently ? `${evidence} That was accepted at an earlier start.` : message)
  }
  if (!isStored) await keepSample(storage, id, sample)
  const compared = sample && comparison && { ...comparison, sample }
  // A peer that used to differ, and now plays like the run, has changed too.
  const hasReturned = joined && compared !== null && !playsDifferently && (await storedSample(storage, id, 'accepted')) !== null
  if (difference === undefined && !hasReturned) return { neighbours, compared }

  const files = changed === undefined ? filesOf(manifest.environment) : { ...changed.files, ...rehearsedSharing(settings) }
  const edit = nextEdit(run.edit, { files, playsDifferently: playsDifferently || hasReturned, joined })
  const own = plays && (!joined || playsDifferently) ? await currentSample(environment, environment.player()) : null
  signal.throwIfAborted()
  const ofCreator = own && { report: { played: true, files: 0 }, sample: own }
  return { neighbours, compared: joined ? compared : ofCreator, edited: { edit, sample: own } }
}

/** Examines the environment with the stored sample, or with the first usable one that a neighbour gives. */
async function examineWithSample(
  examining: Examining,
  neighbours: Neighbours,
): Promise<Examined & { readonly sample: RunSample | null; readonly isStored: boolean }> {
  const { run, storage, signal } = examining
  const stored = run.hasNewEdit ? null : await storedSample(storage, run.id)
  // A guest's sample has only sums, so a peer that joins again asks whether it now gets the whole one.
  const asks = run.joined && (stored === null || (stored.sums !== undefined && run.source !== undefined))
  if (asks) await neighbours.reach(signal)
  const refused = new Set<PeerId>()
  for (;;) {
    const fetched = asks ? await fetchSample(neighbours, refused, signal) : null
    signal.throwIfAborted()
    const sample = fetched?.sample ?? stored
    const examined = await examine(sample, examining)
    if (fetched === null || examined.comparison !== null) return { ...examined, sample, isStored: fetched === null && !run.hasNewEdit }
    refused.add(fetched.from)
  }
}

/** A command that could also create a run has rehearsed the edited environment already. Any other peer does that after the gate. */
function rehearsedSharing({ run }: PeerSettings): Pick<Edit, 'sharing'> {
  const sharing = 'newRun' in run ? run.newRun.survey?.sharing : undefined
  return sharing === undefined ? {} : { sharing }
}

/**
 * For a launcher that resumes the stored run `id`, before it touches the data folder, its hosts or an earlier launcher. Throws like `passGate`
 * and `checkCompatible`. Resolves with `same` if the sample was played without a finding, and with `edited` if the user accepts a difference.
 */
export async function requireSameBehaviour(
  id: string,
  given: PeerSettings,
  dataDir: string,
  signal: AbortSignal,
): Promise<'same' | 'edited' | 'unknown'> {
  const storage = folderStorage(dataDir)
  const checkpoint = await loadCheckpoint(storage, dataDir, id)
  const manifest = currentManifest(checkpoint, given.environmentOptions)
  if (manifest.program || !isSampled(manifest.environment.id)) return 'unknown'
  const { edit, joined = false } = checkpoint.facts
  const settings = await forStoredRun(given, checkpoint, storage, dataDir)
  const { environment: spec, changed } = checkResumable(manifest, settings, edit)
  const environment = new SampledEnvironment({ settings, dataDir, signal }, manifest.environment, spec)
  const sample = mayPlay(manifest, settings) ? await storedSample(storage, id) : null
  const run = { id, manifest, joined, edit, changed }
  const { comparison, difference } = await examine(sample, { run, settings, environment, storage, signal })
  if (difference === undefined) return comparison !== null && comparison.finding === undefined ? 'same' : 'unknown'
  // The daemon finds again whatever is only a warning, and emits it.
  applyFinding(DIFFERS, difference.message, { accepted: settings.accept }, () => undefined)
  return 'edited'
}

function mayPlay({ environment, algorithm }: Manifest, { environmentOptions, chosen }: PeerSettings): boolean {
  const here = { id: environment.id, options: optionsHere(environment, environmentOptions) }
  return grant('sample', limitsOf({ environment: here, algorithm, chosen })).when !== 'never'
}
