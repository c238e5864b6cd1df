/**
 * Creates a run. The creator's settings, and the preset for the algorithm and environment, become a manifest with everything that the swarm
 * must agree on. The learner is then built from that manifest.
 */

import { toString as encodeText } from 'uint8arrays/to-string'
import type { Cooperation } from '../../cooperation/types.ts'
import { CRITIC_SLICES, layout } from '../../engines/layout/layout.ts'
import { DECLARED_BOUNDS } from '../../envs/contract/options/fit.ts'
import { INTEGER_FORMS } from '../../envs/contract/options/integers.ts'
import { PART_ORDER } from '../../envs/contract/options/order.ts'
import type { FileChoice } from '../../envs/contract/used-files.ts'
import { manifestOptions } from '../../envs/identity/arguments/arguments.ts'
import { listFiles } from '../../envs/identity/files/listing.ts'
import { dataCovered } from '../../envs/identity/files/upgrade-versions.ts'
import { withSeals } from '../../envs/identity/privacy/arguments.ts'
import { withSealsOpened } from '../../envs/identity/privacy/opening.ts'
import { sourceOf } from '../../envs/identity/source.ts'
import { findEnvironment, takesTurns } from '../../envs/registry.ts'
import { clausesOf, differencesOf } from '../../envs/rehearsal/fit/fit.ts'
import { probeSpaces } from '../../envs/rehearsal/fit/spaces.ts'
import { criticOnlyParts } from '../../envs/wrappers/critic-only.ts'
import { noMoments } from '../../envs/wrappers/moments.ts'
import { algorithmNamed } from '../../learn/algorithms/registry.ts'
import { requireFits } from '../../learn/footprint.ts'
import { momentsOf } from '../../learn/hyperparameters.ts'
import { takeOver } from '../../learn/networks/initial-slices.ts'
import { planTask } from '../../learn/task-plan.ts'
import type { Learner } from '../../ports/learner.ts'
import type { Circumstances, OwnModule } from '../../ports/learner-settings.ts'
import type { NetworkSpec } from '../../ports/model.ts'
import type { PeerId } from '../../ports/network.ts'
import type { Random } from '../../ports/random.ts'
import type { InitialWeights } from '../../ports/tensors.ts'
import { choiceText } from '../../settings/choice-text.ts'
import type { NewRun } from '../../settings/new-run.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { assignedName, flag } from '../../util/advice.ts'
import { GrapevineError, usageError } from '../../util/errors.ts'
import { seededRandom } from '../../util/random.ts'
import { experienceBytes } from '../../wire/experience.ts'
import { MAX_EXPERIENCE_BYTES, MAX_MANIFEST_SPACES } from '../../wire/limits.ts'
import { decodeManifest, encodeManifest, type Manifest, spacesSchema } from '../../wire/manifest.ts'
import { normaliserBytes } from '../../wire/normaliser.ts'
import { MAX_CHANGE_NORMALISER_BYTES } from '../gossip/limits.ts'
import { learnerSettings, type PeerPorts, type Run, runOf } from '../run/run.ts'
import { agreedBy } from './agreed.ts'
import { statedOrigin } from './same-environment.ts'

/** A manifest without the digest of the initial weights, which is computed from it. */
export type RunPlan = Omit<Manifest, 'initialDigest'>

/** Plans a new run. `self` is the creator, which becomes the parameter server of the `server` strategy unless another peer is named. */
export function planRun(newRun: NewRun, random: Random, self: PeerId, files: FileChoice = { include: [], exclude: [] }): RunPlan {
  return explainRun(newRun, random, self, files).plan
}

/**
 * Like `planRun`, but also returns the chosen way of cooperating, with its reasons. If `files` is null, no file is read, and the plan serves
 * only as an estimate.
 */
export function explainRun(
  newRun: NewRun,
  random: Random,
  self: PeerId,
  files: FileChoice | null,
): { plan: RunPlan; cooperation: Cooperation } {
  const environment = findEnvironment(newRun.environment, newRun.environmentOptions)
  const { algorithm } = newRun
  const { wrappers, network, hyperparameters, sizing, normaliserSizes, observationBytes, isDivisible = false } = planTask(newRun)
  const { parameterCount, slices } = layout(network)
  const moments = newRun.moments === 'averaged' ? momentsOf(algorithm, hyperparameters) : []
  const model = { parameterCount, slices: slices.map(({ length }) => length), moments, normaliserSizes }
  const hasRoom = normaliserBytes(normaliserSizes) <= MAX_CHANGE_NORMALISER_BYTES
  const facts = {
    times: newRun.times,
    periodWork: samplesPerPeriod(newRun, hyperparameters) * parameterCount,
    // Only an algorithm whose rollouts can shrink as the swarm grows gossips weight changes. With `shortens`, peers may lower `n_steps`.
    // PPO's general defaults (`isDivisible`) need no such permission, because a rule chooses their sizes.
    changes: algorithmNamed(algorithm).shrinks && newRun.search === undefined && hasRoom ? { shortens: !isDivisible } : undefined,
  }
  const { agreed, cooperation } = agreedBy(newRun, model, facts, random, self)
  const listing = files && listFiles(environment, newRun.environmentOptions, files)
  const origin = statedOrigin(environment)
  const plan: RunPlan = {
    ...agreed,
    environment: {
      id: environment.id,
      version: listing?.version ?? environment.version,
      options: manifestOptions(environment.id, newRun.environmentOptions),
      ...(takesTurns(environment.id, newRun.environmentOptions) && { players: 2 }),
      ...dataCovered(environment),
      ...spacesOf(newRun),
      ...(origin && { origin }),
      ...(newRun.opponent === undefined ? {} : { opponent: newRun.opponent }),
      ...(newRun.survey?.sharing && { sharing: newRun.survey.sharing }),
      ...(listing === null || listing.isSingle ? {} : { files: listing.files }),
    },
    wrappers,
    algorithm: {
      id: algorithm,
      hyperparameters,
      // The horizon is where the schedules end. `horizonCounts` says whose steps count, and `horizonOpen` that the run has no budget.
      horizonSteps: newRun.horizonSteps,
      ...(newRun.horizonCounts && { horizonCounts: newRun.horizonCounts }),
      ...(newRun.horizonSeconds && { horizonSeconds: newRun.horizonSeconds }),
      ...(newRun.horizonOpen && { horizonOpen: true }),
      // `sizing` is the rule that derives the sizes of rollouts and minibatches from the run's steps.
      ...(sizing && { sizing }),
      ...circumstancesOf(newRun, hyperparameters, network),
      ...(observationBytes && { observationBytes }),
    },
    network,
    ...(cooperation.experience && { experience: cooperation.experience }),
    ...(newRun.search === undefined ? {} : { search: newRun.search }),
  }
  return { plan, cooperation }
}

/**
 * The facts that the algorithm needs beside its hyperparameters. `pretrained` skips the random steps before `learningStarts`, and
 * `freeInstances` allows more environment instances than the single one stated.
 */
function circumstancesOf(newRun: NewRun, hyperparameters: NewRun['hyperparameters'], { heads }: NetworkSpec): Circumstances {
  const { environment, source, given, survey } = newRun
  const hasSameOutputs = source?.network.heads.every(({ name }) => heads.some((head) => head.name === name))
  const { kind } = sourceOf(environment)
  const isFree = hyperparameters.environments === 1 && !given?.includes('environments') && kind !== 'builtin' && kind !== 'program'
  return {
    ...(newRun.adapts && { fitted: true }),
    ...(hasSameOutputs && 'learningStarts' in hyperparameters && { pretrained: true }),
    ...(isFree && { freeInstances: true }),
    ...(survey?.episodeSteps && { episodeSteps: survey.episodeSteps }),
  }
}

/**
 * The environment's observation and action spaces, which a checkpoint knows only from the manifest. Spaces that do not fit into a manifest
 * are left out, unless the run reads the environment in a way that only they record. Encoding the manifest then refuses the run.
 */
function spacesOf({
  environment: id,
  environmentOptions: options,
  criticOnly,
  wrappers = [],
}: NewRun): Pick<Manifest['environment'], 'spaces'> {
  const { spaces } = probeSpaces(id, options)
  const isStorable = JSON.stringify(spaces).length <= MAX_MANIFEST_SPACES && spacesSchema.safeParse(spaces).success
  const isNeeded = spaces.offsets !== undefined || [PART_ORDER, INTEGER_FORMS, DECLARED_BOUNDS].some((name) => name in options)
  return isStorable || isNeeded || (criticOnly ?? criticOnlyParts(wrappers)).length > 0 ? { spaces } : {}
}

/** The number of samples times the passes over them between two averaging steps. `Facts.periodWork` is this times the parameter count. */
function samplesPerPeriod({ algorithm, period, rate }: NewRun, { environments, rolloutLength, epochs }: NewRun['hyperparameters']): number {
  const passes = algorithmNamed(algorithm).shrinks ? Number(epochs) : rate === null ? period : 0
  return Number(environments) * Number(rolloutLength) * passes
}

/** Builds the learner, whose weights complete the manifest. */
export async function createRun(settings: PeerSettings, newRun: NewRun, ports: PeerPorts): Promise<Run> {
  const random = settings.deterministic ? seededRandom(newRun.seed, 'founding') : ports.random
  const { plan, cooperation } = explainRun(newRun, random, ports.network.id, settings)
  requireFits(plan, settings, ports.workers.memoryBytes)
  const joined = false
  const own = learnerSettings(plan, settings, ports.network.id, joined)
  const learner = await ports.workers.learner(ports.withDemonstrations ? await ports.withDemonstrations(own, null) : own)
  checkExperienceFits(learner)
  const first = await learner.snapshot()
  const initialDigest = encodeText(await ports.workers.compute.digest(first.parameters), 'base16')
  const manifestBytes = encodeManifest(withSeals({ ...plan, initialDigest }, plan.nonce))
  // Use the decoded manifest, so that the creator sees exactly what other peers will read.
  const manifest = withSealsOpened(decodeManifest(manifestBytes) as Manifest, {}, newRun.environmentOptions)
  return {
    ...runOf(manifestBytes, manifest, findEnvironment(newRun.environment, newRun.environmentOptions), learner, joined, first),
    cooperation,
    choice: choiceText(newRun, plan),
  }
}

/** Throws `usage` if even the smallest unit of shared experience does not fit into one message. */
function checkExperienceFits(learner: Learner): void {
  const format = learner.describe().experience
  if (format === undefined) return
  const bytes = experienceBytes(format, format.kind === 'transitions' ? 1 : 0)
  if (bytes <= MAX_EXPERIENCE_BYTES) return
  const [what, advice] =
    format.kind === 'transitions'
      ? ['transition', `leave ${flag('share-experience')} out`]
      : ['rollout', `make ${assignedName('rolloutLength or environments')} smaller, or leave ${flag('share-experience')} out`]
  throw usageError(`One ${what} of this run takes ${bytes} bytes, and peers share ${MAX_EXPERIENCE_BYTES} at a time; ${advice}.`)
}

/**
 * Initialises a new run with pretrained weights (transfer learning), before its first update. `warn` reports the tensors that were not
 * loaded, and how the environment differs from the one that the weights were trained in. Throws `init_from` if no tensor fits.
 */
export async function initialiseFrom(
  run: Run,
  { tensors, normalisers, environment, architecture, ofNewParts }: InitialWeights,
  path: string,
  warn: (code: string, message: string) => void,
): Promise<void> {
  const slices = run.learner.describe().slices.filter(({ name }) => !ofNewParts?.includes(name))
  const { parameters, left: untaken } = takenWeights(slices, run.initial, tensors, path)
  const isActorAlone = environment?.spaces?.criticOnly !== undefined
  const isOfCritics = (name: string): boolean => name.startsWith(CRITIC_SLICES) || (isActorAlone && name.startsWith('value/'))
  const lacksCritics = untaken.some(isOfCritics) && !Object.keys(tensors).some(isOfCritics)
  const why = architecture?.network.critics
    ? 'the useful range of the actions has grown'
    : `${path} has none to train on; a data folder or a checkpoint has them`
  if (lacksCritics) warn('init_from', `The critics start fresh, because ${why}.`)
  const left = lacksCritics ? untaken.filter((name) => !isOfCritics(name)) : untaken
  if (left.length > 0)
    warn('init_from', `These parts of the network were not taken from ${path} and start from their initial values: ${left.join(', ')}.`)
  const differences =
    environment === undefined || run.manifest.program ? [] : clausesOf(differencesOf(environment, run.manifest.environment))
  if (differences.length > 0)
    warn('init_from', `This run begins with the weights in ${path}, which were trained otherwise: ${differences.join('; ')}.`)
  // Normaliser statistics are useless if they come from different wrappers or a different observation size.
  const sized = normalisers.map((each, i) => (each.count === 0 ? noMoments(run.normaliserSizes[i] ?? 0) : each))
  const same = sized.length === run.normaliserSizes.length && sized.every(({ mean }, i) => mean.length === run.normaliserSizes[i])
  if (!same && normalisers.length > 0)
    warn(
      'init_from',
      `The normalisation statistics in ${path} do not fit the wrappers of this run, so its weights see differently scaled values.`,
    )
  await run.learner.adopt({ parameters, target: null, version: 0, steps: 0, normalisers: same ? sized : [] })
}

/**
 * Copies the matching `tensors` over the `initial` parameters. `left` lists the parts of the network that were not loaded. Throws
 * `init_from` if no tensor in the file at `path` fits.
 */
export function takenWeights(
  slices: Parameters<typeof takeOver>[0],
  initial: Float32Array,
  tensors: InitialWeights['tensors'],
  path: string,
) {
  const { parameters, taken, left } = takeOver(slices, initial, tensors)
  if (taken.length > 0) return { parameters, left }
  const message = `Nothing in ${path} (${flag('init-from')}) fits the network of this run: ${left.join(', ')}.`
  throw new GrapevineError('init_from', 'local', message, { path })
}

/**
 * Builds a custom model with the inputs and outputs of `like`, and tests it. If `job` is null, it only loads the module. Throws if the
 * module or model is faulty.
 */
export type NetworkPreflight = (
  module: OwnModule,
  job: ({ readonly like: NetworkSpec; readonly seed: number } & Pick<PeerSettings, 'backend' | 'deterministic' | 'cores'>) | null,
) => Promise<NetworkSpec | null>

/**
 * Tests a custom model before anything starts. For a new run, the returned settings include the network that the model builds. An existing
 * run already has its network, so the module is only loaded. The settings are returned unchanged if there is no custom model, or they
 * already include the network.
 */
export async function withOwnNetwork(settings: PeerSettings, attempt: NetworkPreflight): Promise<PeerSettings> {
  const { networkModule, run, backend, deterministic, cores } = settings
  if (networkModule === null || ('newRun' in run && run.newRun.network !== undefined)) return settings
  const local = { deterministic, cores, ...(backend && { backend }) }
  const job = 'newRun' in run ? { like: planTask({ ...run.newRun, hasOwnModel: true }).network, seed: run.newRun.seed, ...local } : null
  const network = await attempt(networkModule, job)
  return 'newRun' in run && network !== null ? { ...settings, run: { newRun: { ...run.newRun, network } } } : settings
}
