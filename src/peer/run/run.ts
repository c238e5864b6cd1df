/**
 * A run as one peer holds it: the manifest that all agree on, and the learner built from it.
 */

import { fromString as decodeText } from 'uint8arrays/from-string'
import { cooperationOf } from '../../cooperation/manifest.ts'
import type { Cooperation } from '../../cooperation/types.ts'
import { cpuEngine } from '../../engines/capabilities.ts'
import type { Options } from '../../envs/contract/options/options.ts'
import type { EnvironmentSpec } from '../../envs/contract/types.ts'
import { optionsHere } from '../../envs/identity/arguments/arguments.ts'
import { COPIES_FOLDER } from '../../envs/identity/role.ts'
import { seedFor, sourceOf } from '../../envs/identity/source.ts'
import { thresholdOf } from '../../envs/registry.ts'
import { asTrained } from '../../envs/rehearsal/fit/upgrade-players.ts'
import { sharingOf } from '../../learn/instance-sharing.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Sharing, StatedEnvironment } from '../../ports/files.ts'
import type { Learner } from '../../ports/learner.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import type { Log } from '../../ports/log.ts'
import type { Network, PeerId } from '../../ports/network.ts'
import type { Random } from '../../ports/random.ts'
import type { Snapshot } from '../../ports/replica.ts'
import type { SameUser } from '../../ports/same-user.ts'
import type { Storage } from '../../ports/storage.ts'
import type { Workers } from '../../ports/workers.ts'
import type { ChoiceText } from '../../settings/choice-text.ts'
import { gpuWishOf } from '../../settings/machines/gpu.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { hasGoal } from '../../settings/until.ts'
import type { LearnedCounts } from '../../store/checkpoint-file.ts'
import { seededRandom } from '../../util/random.ts'
import type { Edit, EditedFiles } from '../../wire/edit.ts'
import { RUN_PREFIX_BYTES } from '../../wire/frame.ts'
import { type Manifest, type ProgramManifest, type RunManifest, requireOwn, runId } from '../../wire/manifest.ts'
import { budgetOf } from './continued-horizon.ts'

/** The ports through which a peer reaches the outside world. */
export interface PeerPorts {
  readonly network: Network
  readonly clock: Clock
  readonly random: Random
  readonly log: Log
  readonly storage: Storage
  readonly workers: Workers
  /** Absent where peers have no operating system's user, as in a browser or a simulation. */
  readonly sameUser?: SameUser
  /**
   * Adds the demonstrations to a learner's settings. `run` is the id of a run that this peer created earlier, or null while it is creating
   * one. Absent if this peer cannot use demonstrations.
   */
  readonly withDemonstrations?: (settings: LearnerSettings, run: string | null) => Promise<LearnerSettings>
  /**
   * Prepares the environment of a run that this peer joins or resumes, and returns the settings with its module loaded. `stored` is true if
   * the manifest comes from this machine's data folder. Absent if environments need no preparation.
   */
  readonly withEnvironment?: (settings: PeerSettings, manifest: Manifest, run: string, stored: boolean) => Promise<PeerSettings>
  /** Rehearses the environment of a run whose manifest has no `sharing`, and returns the manifest with it. Absent where nothing can be isolated. */
  readonly withSharing?: (settings: PeerSettings, manifest: Manifest) => Promise<Manifest>
  /** For a peer that has joined: the latest edit of the run's environment that it or its neighbours know. Absent where nothing is edited. */
  readonly latestEdit?: (run: Omit<EnteredRun, 'environment'>, settings: PeerSettings) => Promise<Edit | undefined>
  /**
   * Compares the environment with the run's before a learner exists, and throws if it differs. Resolves with a new edit if the user accepts
   * the difference. Absent where no sample is played.
   */
  readonly compare?: (run: EnteredRun, settings: PeerSettings) => Promise<Edit | undefined>
}

/** How the files of a stored run's environment have changed. `evidence` and `remedy` are clauses of a message. */
export interface ChangedFiles {
  readonly evidence: string
  readonly remedy: string
  readonly files: EditedFiles
}

/** A run that this peer is about to join or resume. */
export interface EnteredRun extends Pick<Run, 'id' | 'joined' | 'source' | 'edit'> {
  readonly manifest: Manifest
  readonly environment: EnvironmentSpec
  /** True if `edit` has just come from a neighbour, so that a stored sample is outdated. */
  readonly hasNewEdit?: boolean
  readonly changed?: ChangedFiles | undefined
}

export interface Run {
  /** Run id: SHA-256 of the manifest's bytes, hex. */
  readonly id: string
  /** First bytes of the run id, which identify the run in messages between peers. */
  readonly prefix: Uint8Array
  readonly manifest: RunManifest
  readonly manifestBytes: Uint8Array
  /** The accepted edit of the environment. `manifest` includes it, and `manifestBytes` do not. */
  readonly edit?: Edit | undefined
  /**
   * How the run's peers cooperate. The manifest does not record every reason for that choice, so only the process that created the run
   * knows them all.
   */
  readonly cooperation: Cooperation
  /** The text that tells the user which algorithm and preset were chosen. Only the process that created the run has it. */
  readonly choice?: ChoiceText
  /** Null if a custom training loop, which has its own environment, does the learning. */
  readonly environment: EnvironmentSpec | null
  readonly learner: Learner
  /** True if this peer joined the run, and false if it created it. */
  readonly joined: boolean
  /** The peer from which this one took its replica when it joined. Absent after a restart from a checkpoint. */
  readonly source?: PeerId | undefined
  /** The run's elapsed time according to the checkpoints that this peer resumed from. Absent if the peer did not resume. */
  readonly resumedAtMs?: number
  /** Set if the checkpoint that this peer resumed from needs sampled actions. That holds until the policy is judged again. */
  readonly needsSampling?: true | undefined
  /** The counts of the steps that the replica had learned from when this peer resumed or joined. Absent in a new run. */
  readonly learned?: LearnedCounts | undefined
  readonly parameterCount: number
  /** The number of values in each normaliser of the run's wrappers, innermost first. */
  readonly normaliserSizes: readonly number[]
  /**
   * The initial parameters in canonical order. The sketch (compact summary) of a replica in a heartbeat describes its difference from
   * these.
   */
  readonly initial: Float32Array
}

/** `first` is the learner's snapshot before any update. */
export function runOf(
  manifestBytes: Uint8Array,
  manifest: RunManifest,
  environment: EnvironmentSpec | null,
  learner: Learner,
  joined: boolean,
  first: Snapshot,
): Run {
  const id = runId(manifestBytes)
  return {
    id,
    prefix: decodeText(id, 'base16').subarray(0, RUN_PREFIX_BYTES),
    manifest,
    manifestBytes,
    cooperation: cooperationOf(manifest),
    environment,
    learner,
    joined,
    parameterCount: first.parameters.length,
    normaliserSizes: first.ownNormalisers.map(({ mean }) => mean.length),
    initial: first.parameters.slice(),
  }
}

/**
 * The name of the file in a data folder that holds a run's `set_attr` calls. The name uses the manifest's random nonce instead of the run
 * id, because a new run's learner starts before the run has an id.
 */
export function attributesName({ nonce }: Pick<Manifest, 'nonce'>): string {
  return `attributes-${nonce}.json`
}

/**
 * Combines the manifest and the local settings into the learner's settings. `joined` is false if this peer created the run, and
 * `resumedSteps` has the steps of the checkpoint that it resumes. Throws `program_learns` if the run is trained by a user's own training loop.
 */
export function learnerSettings(
  run: Omit<Manifest, 'initialDigest'> | ProgramManifest,
  settings: PeerSettings,
  self: PeerId,
  joined: boolean,
  resumedSteps = 0,
): LearnerSettings {
  const manifest = requireOwn(run)
  const { id, opponent } = manifest.environment
  const options = asTrained(manifest.environment, optionsHere(manifest.environment, settings.environmentOptions))
  const { experience } = manifest
  // The number of peers that are expected to take part, if it is known.
  const members = settings.plannedPeers ?? ('newRun' in settings.run ? settings.run.newRun.expect : undefined)
  return {
    modules: settings.modules,
    environment: { id, options, ...(opponent && { opponent }), ...sharingHere(manifest.environment, options, settings) },
    ...(settings.dataDir && { files: { copies: `${settings.dataDir}/${COPIES_FOLDER}` } }),
    ...(settings.dataDir && { attributesFile: `${settings.dataDir}/${attributesName(manifest)}` }),
    wrappers: manifest.wrappers,
    algorithm: manifest.algorithm,
    network: manifest.network,
    networkModule: settings.networkModule,
    weightsSeed: manifest.seed,
    actorSeed: seedFor(id, actorSeed(manifest.seed, settings, self, joined, resumedSteps)),
    engine: cpuEngine(settings.engine),
    ...(settings.backend && { backend: settings.backend }),
    deterministic: settings.deterministic,
    // An observer steps no environment.
    ...(settings.observe
      ? { observes: true }
      : { cores: settings.cores, chosen: settings.chosen, memoryLimitBytes: settings.memoryLimitBytes, localPeers: settings.localPeers }),
    gpuWish: gpuWishOf(settings),
    // Peers that only average, or train the candidates of a search, do not divide the environments among them.
    ...(members !== undefined && (cooperationOf(manifest).way === 'gradients' || experience !== undefined) && { members }),
    threads: settings.threads,
    // A hyperparameter search trains its candidates in turn. It uses no actor threads, because they would keep the previous candidate's
    // hyperparameters.
    actors: manifest.search === undefined ? settings.actors : 0,
    ...(manifest.search && { search: { space: manifest.search, self, isCreator: !joined } }),
    waitsOutOutages: settings.endsAtOutage !== true,
    maxStepsPerSecond: settings.maxStepsPerSecond,
    threshold: settings.threshold ?? thresholdOf(id, options),
    ...(manifest.averaging.moments === undefined ? {} : { moments: manifest.averaging.moments }),
    ...(experience && { experienceShare: experience.share }),
    untilSteps: ('steps' in settings.until ? settings.until.steps : null) ?? null,
    ...('total' in settings.until ? { untilTotal: settings.until.total } : {}),
    ...(hasGoal(settings.until) && { hasGoal: true }),
    ...(!joined && manifest.search === undefined && { budget: budgetOf(manifest.algorithm, settings.until) }),
  }
}

/**
 * The seed of a peer's environments and exploration. A creator's follows from the run's seed alone, so that the same command plays the same
 * episodes in a new data folder. A joiner's depends on its id, or it would duplicate the creator's episodes. So does that of every
 * simulated peer, whose id follows from the simulation's seed.
 *
 * A resumed peer gets another seed, because actor threads begin from it again. A deterministic peer has no such threads, and continues
 * exactly.
 */
function actorSeed(
  seed: number,
  { deterministic, isSimulated }: PeerSettings,
  self: PeerId,
  joined: boolean,
  resumedSteps: number,
): number {
  const owner = joined || (isSimulated && !deterministic) ? self : 'deterministic'
  return seededRandom(seed, 'actor', owner, ...(resumedSteps > 0 && !deterministic ? [resumedSteps] : [])).uint32()
}

/** Instances that are merely unproven are placed as the user asked, if the user gave a number of workers. */
function sharingHere(environment: StatedEnvironment, options: Options, { chosen }: PeerSettings): { readonly sharing?: Sharing } {
  const sharing = sharingOf(environment)
  const hasGivenWorkers = sourceOf(environment.id).inPython ? 'processes' in options : chosen.includes('actors')
  return sharing === 'independent' || (sharing === 'unproven' && hasGivenWorkers) ? {} : { sharing }
}
