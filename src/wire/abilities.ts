/**
 * Chooses the protocol version that a manifest (a run's shared settings) declares. The minor versions mean:
 *
 *   1.0  A reader rejects a manifest with a field that it does not know.
 *   1.1  As 1.0, but the version number itself stands for `experience: { share: 1, auto: true }` in a PPO run. Only runs that an earlier
 *        release created have this version.
 *   1.2  From here on, unknown fields are skipped, and `needs` lists the abilities (features) that a joining peer must have.
 *
 * From 1.2 on, the version number implies no setting. A new run declares the lowest version that can describe it.
 */

import type { StatedEnvironment } from '../ports/files.ts'
import type { Circumstances } from '../ports/learner-settings.ts'
import type { LayerSpec, NetworkSpec } from '../ports/model.ts'
import { PROTOCOL_VERSION } from './protocol.ts'
import { type ChangeMarkers, needsNewField } from './rule.ts'

/** The minor version that implies an `experience` field for PPO. Stored runs depend on this number. */
const SHARING_MINOR = 1

/** The first minor version in which readers skip unknown manifest fields. */
const EXTENSIBLE_MINOR = 2

/** The manifest fields that this module reads. The manifest of a custom training loop has no environment and no algorithm. */
interface Plan {
  readonly protocol: readonly [number, number]
  readonly environment?: Partial<StatedEnvironment>
  readonly algorithm?: {
    readonly id: string
    readonly hyperparameters?: Readonly<Record<string, unknown>>
    readonly sizing?: unknown
  } & Circumstances
  readonly wrappers?: readonly { readonly id: string; readonly options: Readonly<Record<string, unknown>> }[]
  readonly network?: NetworkSpec
  readonly averaging?: ChangeMarkers & { readonly strategy: string }
  readonly search?: unknown
  readonly experience?: { readonly share: number; readonly auto?: true | undefined } | undefined
}

/**
 * The abilities that this version supports, each with a test of whether a run uses it. Add an entry for any new manifest field that a peer
 * must not skip. Never rename an entry.
 */
const ABILITIES: Readonly<Record<string, (plan: Plan) => boolean>> = {
  'atari-lives': ({ environment: { options = {} } = {} }) => 'episodicLife' in options || 'fireReset' in options,
  'environment-files': ({ environment }) => environment?.files !== undefined,
  'isolated-instances': ({ environment: { sharing = 'independent' } = {} }) => sharing !== 'independent',
  'part-order': ({ environment }) => environment?.spaces?.reordered === true,
  'rounded-integers': ({ environment }) => environment?.spaces?.rounded === true,
  'observation-offsets': ({ environment }) => environment?.spaces?.offsets !== undefined,
  games: ({ environment }) => environment?.players !== undefined,
  'unconventional-games': ({ environment }) => environment?.unconventional === true,
  'environment-data': ({ environment }) => environment?.coversData === 'more',
  'delayed-actor': ({ algorithm }) => algorithm?.hyperparameters?.actorPeriod !== undefined,
  hindsight: ({ algorithm }) => algorithm?.hyperparameters?.hindsight === true,
  'entropy-per-action': ({ algorithm }) => algorithm?.hyperparameters?.entropyPerAction !== undefined,
  'adaptive-ppo': ({ algorithm: { hyperparameters = {} } = {} }) =>
    hyperparameters.normaliseAdvantages === 'running' ||
    ['adaptiveKl', 'explorationSteps', 'endlessGamma', 'endlessLambda', 'optimiserMomentum'].some((name) => name in hyperparameters),
  demonstrations: ({ algorithm: { hyperparameters = {} } = {} }) =>
    'criticWarmupSteps' in hyperparameters || 'demonstrationShare' in hyperparameters,
  'imitation-updates': ({ algorithm }) => algorithm?.hyperparameters?.imitationUpdates !== undefined,
  'epsilon-schedule': ({ algorithm: { hyperparameters = {} } = {} }) =>
    ['explorationFraction', 'explorationInitialEps', 'explorationFinalEps'].some((name) => name in hyperparameters),
  'uniform-weights': ({ algorithm }) => algorithm?.hyperparameters?.orthogonalInit !== undefined,
  'deferred-rewards': ({ wrappers = [] }) => wrappers.some(({ id, options }) => id === 'normaliseRewards' && 'deferred' in options),
  'normalised-values': ({ wrappers = [] }) => wrappers.some(({ id }) => id === 'normaliseValues' || id === 'screenOutliers'),
  'normalised-batches': ({ algorithm }) => algorithm?.hyperparameters?.normaliseBatches !== undefined,
  'adaptive-lambda': ({ algorithm }) => algorithm?.hyperparameters?.adaptiveLambda !== undefined,
  'falling-lambda': ({ algorithm }) => algorithm?.hyperparameters?.leastLambda !== undefined,
  'correlated-noise': ({ algorithm: { hyperparameters = {} } = {} }) =>
    ['noiseCorrelation', 'noiseSteps', 'noiseFadeSteps'].some((name) => name in hyperparameters),
  'timed-exploration': ({ algorithm }) => algorithm?.hyperparameters?.prolongsExploration !== undefined,
  'log-barrier': ({ algorithm }) => algorithm?.hyperparameters?.logBarrier !== undefined,
  'recipe-2': ({ algorithm: { hyperparameters = {} } = {} }) => 'recipeVersion' in hyperparameters || 'gammaWarmupSteps' in hyperparameters,
  'centred-values': ({ algorithm }) => algorithm?.hyperparameters?.centreValues !== undefined,
  'greedy-returns': ({ algorithm }) => algorithm?.hyperparameters?.greedyReturns !== undefined,
  'action-reach': ({ wrappers = [] }) => wrappers.some(({ id, options }) => id === 'rescaleAction' && 'reach' in options),
  'action-ranges': ({ wrappers = [] }) => wrappers.some(({ id, options }) => id === 'boundAction' || Array.isArray(options.reach)),
  'table-views': ({ wrappers = [] }) => wrappers.some(({ id, options }) => id === 'copyPart' || (id === 'table' && 'turned' in options)),
  'log-std-rate': ({ algorithm }) => algorithm?.hyperparameters?.logStdRate !== undefined,
  'reported-ends': ({ wrappers = [] }) => wrappers.some(({ id, options }) => id === 'normaliseValues' && 'keepsEnds' in options),
  'novelty-bonus': ({ algorithm }) => algorithm?.hyperparameters?.noveltyBonus !== undefined,
  'policy-lag': ({ algorithm }) => algorithm?.hyperparameters?.policyLag !== undefined,
  'open-bounds': ({ wrappers = [] }) => wrappers.some(({ id }) => id === 'openBounds'),
  grids: ({ wrappers = [] }) => wrappers.some(({ id }) => id === 'grid'),
  tables: ({ wrappers = [], network }) =>
    wrappers.some(({ id }) => id === 'table') || network?.parts?.some(({ table }) => table !== undefined) === true,
  sequences: ({ environment: { options = {} } = {} }) => 'sequenceMaxRows' in options,
  trials: ({ environment: { options = {} } = {} }) => 'trialEpisodes' in options,
  search: ({ search }) => search !== undefined,
  'rectangular-kernels': ({ network }) => [network, network?.critics].flatMap(layersIn).some((layer) => 'kernelWidth' in layer),
  'batch-norm': ({ network }) => network?.critics?.heads.some(({ layers }) => layers.some((layer) => 'batchNorm' in layer)) === true,
}

function layersIn(network: NetworkSpec | undefined): LayerSpec[] {
  const { parts = [], torso = [], heads = [] } = network ?? {}
  return [...torso, ...[...parts, ...heads].flatMap(({ layers }) => layers)]
}

/** Adds `protocol` to the draft manifest of a new run, and `needs` if the run uses any abilities. */
export function withProtocol<Planned extends Plan>(plan: Planned): Planned {
  const [major] = PROTOCOL_VERSION
  const needs = Object.keys(ABILITIES).filter((name) => ABILITIES[name]!(plan))
  if (needs.length > 0) return { ...plan, protocol: [major, EXTENSIBLE_MINOR], needs: needs.sort() }
  // Older peers can safely skip these fields, so they need protocol 1.2 but no ability.
  const { sizing, revision, pretrained, freeInstances, episodeSteps } = plan.algorithm ?? {}
  const hasNewerField = (sizing ?? revision ?? pretrained ?? freeInstances ?? episodeSteps) !== undefined
  if (
    plan.environment?.coversData ||
    plan.environment?.spaces ||
    plan.environment?.sharing ||
    plan.environment?.origin ||
    hasNewerField ||
    needsNewField(plan.averaging)
  )
    return { ...plan, protocol: [major, EXTENSIBLE_MINOR] }
  return { ...plan, protocol: PROTOCOL_VERSION }
}

/** Whether readers skip unknown fields in a manifest of this minor version. */
export function skipsUnknownFields(minor: number): boolean {
  return minor >= EXTENSIBLE_MINOR
}

/** The abilities in `needs` that this version does not support. */
export function lackedAbilities(needs: readonly string[]): string[] {
  return needs.filter((name) => !Object.hasOwn(ABILITIES, name))
}

/** For decoding: adds the `experience` value that protocol 1.1 implies, unless the manifest has its own `experience` field. */
export function withImplied<Manifest extends Plan>(manifest: Manifest): Manifest {
  return impliesSharing(manifest) ? { ...manifest, experience: manifest.experience ?? { share: 1, auto: true } } : manifest
}

/** For encoding: removes the `experience` field if protocol 1.1 already implies its value. */
export function withoutImplied(manifest: Plan): Plan {
  const { experience: _, ...written } = manifest
  return impliesSharing(manifest) && hasImpliedExperience(manifest) ? written : manifest
}

function impliesSharing(plan: Plan): boolean {
  return plan.algorithm?.id === 'ppo' && plan.protocol[1] === SHARING_MINOR
}

function hasImpliedExperience(plan: Plan): boolean {
  return plan.experience?.share === 1 && plan.experience.auto === true
}
