/**
 * Compares the environment of a peer that joins or resumes with the run's sample, before that peer has a learner. A peer that differs has
 * then neither opened a file of training, nor changed its data folder, nor sent anything but its report.
 */

import { grant } from '../../envs/grants.ts'
import { withSealsOpened } from '../../envs/privacy/opening.ts'
import { optionsHere } from '../../envs/python/tasks/arguments.ts'
import type { RunSample } from '../../envs/sample/format.ts'
import { limitsOf } from '../../learn/instance-limits.ts'
import { checkCompatible } from '../../peer/joining/compatible.ts'
import type { EnteredRun, PeerPorts } from '../../peer/run/run.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import type { PeerId } from '../../ports/network.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { loadCheckpoint } from '../../store/checkpoints.ts'
import { applyFinding, isRefused } from '../../util/findings/apply.ts'
import { decodeManifest, type Manifest } from '../../wire/manifest.ts'
import type { Findings } from '../findings.ts'
import { type Comparison, compareWith, uncopiedFolder } from './comparison.ts'
import { isSampled, SampledEnvironment } from './environment.ts'
import { fetchSample } from './exchange.ts'
import { Neighbours } from './neighbours.ts'
import { tellDifference } from './reports.ts'
import { keepSample, storedSample } from './stored.ts'

/** What a peer knows once it has passed. */
export interface Passed {
  readonly neighbours: Neighbours
  /** Null if no sample could be had. */
  readonly compared: (Comparison & { readonly sample: RunSample }) | null
}

interface Gate {
  readonly ports: PeerPorts
  readonly dataDir: string
  readonly findings: Findings
  readonly signal: AbortSignal
  /** The id of a stored run whose sample this process has already found to be the same. */
  readonly comparedRun?: string | undefined
}

/** Resolves with null if this peer plays no sample. Throws `environment_differs` and `folder_not_copied`, unless they are accepted. */
export async function passGate(run: EnteredRun, settings: PeerSettings, gate: Gate): Promise<Passed | null> {
  const { id, manifest, joined } = run
  const { ports, dataDir, findings, signal } = gate
  if (!isSampled(manifest.environment.id) || (joined && settings.observe) || gate.comparedRun === id) return null
  const environment = new SampledEnvironment({ settings, dataDir, signal }, manifest.environment, run.environment)
  const neighbours = await Neighbours.of(run, settings, ports)
  await findings.recall(run, ports.storage)
  const conclude = async ({ report, finding }: Comparison): Promise<void> => {
    if (finding === undefined) return
    if (joined && isRefused(finding.code, findings)) await tellDifference(neighbours, { ...report, leaves: true }, signal)
    findings.apply(finding.code, finding.message)
  }
  const uncopied = uncopiedFolder(environment)
  if (uncopied !== null) await conclude(uncopied)
  if (!mayPlay(manifest, settings)) return null

  const stored = await storedSample(ports.storage, id)
  // A guest's sample has only sums, so a peer that joins again asks whether it now gets the whole one.
  const asks = joined && (stored === null || (stored.sums !== undefined && run.source !== undefined))
  if (asks) await neighbours.reach(signal)
  const refused = new Set<PeerId>()
  for (;;) {
    const fetched = asks ? await fetchSample(neighbours, refused, signal) : null
    signal.throwIfAborted()
    const sample = fetched?.sample ?? stored
    const comparison = sample && (await compareWith(sample, environment.player(), { environment, joined, signal }))
    if (sample !== null && comparison !== null) {
      await conclude(comparison)
      if (fetched !== null) await keepSample(ports.storage, id, sample)
      return { neighbours, compared: { ...comparison, sample } }
    }
    if (fetched === null) return { neighbours, compared: null }
    refused.add(fetched.from)
  }
}

/**
 * For a launcher that resumes the stored `run`, before it touches the data folder, its hosts or an earlier launcher. Throws like `passGate`
 * and `checkCompatible`. Resolves with whether the sample was played without a finding.
 */
export async function requireSameBehaviour(run: string, settings: PeerSettings, dataDir: string, signal: AbortSignal): Promise<boolean> {
  const storage = folderStorage(dataDir)
  const sample = await storedSample(storage, run)
  if (sample === null || !isRefused('environment_differs', { accepted: settings.accept })) return false
  const { manifestBytes, privateArguments, facts } = await loadCheckpoint(storage, dataDir, run)
  const manifest = withSealsOpened(decodeManifest(manifestBytes), privateArguments, settings.environmentOptions)
  if (manifest.program || !mayPlay(manifest, settings)) return false
  const spec = checkCompatible(manifest, { ...settings, dataDir: settings.dataDir ?? dataDir }, true)
  const environment = new SampledEnvironment({ settings, dataDir, signal }, manifest.environment, spec)
  const { finding } = (await compareWith(sample, environment.player(), { environment, joined: facts.joined === true, signal })) ?? {}
  // The daemon finds again whatever is only a warning, and emits it.
  if (finding !== undefined) applyFinding(finding.code, finding.message, { accepted: settings.accept }, () => undefined)
  return finding === undefined
}

function mayPlay({ environment, algorithm }: Manifest, { environmentOptions, chosen }: PeerSettings): boolean {
  const here = { id: environment.id, options: optionsHere(environment, environmentOptions) }
  return grant('sample', limitsOf({ environment: here, algorithm, chosen })).when !== 'never'
}
