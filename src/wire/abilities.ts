/**
 * Which protocol a manifest names, and what each minor version means.
 *
 *   1.0  A field that the reader does not know is refused.
 *   1.1  The same, and a PPO run shares rollouts while that pays without a field for it, so that peers of 1.0 can join and only average.
 *   1.2  And later: unknown fields are skipped, `needs` lists the abilities that a joiner must have, and the number implies nothing else.
 *
 * A new run names the lowest one that can describe it.
 */
import type { StatedEnvironment } from '../ports/files.ts'
import type { LayerSpec, NetworkSpec } from '../ports/model.ts'
import { PROTOCOL_VERSION } from './protocol.ts'

/** Stored runs rely on this number. */
const SHARING_MINOR = 1

/** The first minor whose manifests can grow. */
const GROWING_MINOR = 2

/** What is looked at of a manifest; that of a program has no environment and no algorithm. */
interface Plan {
  readonly protocol: readonly [number, number]
  readonly environment?: Partial<StatedEnvironment>
  readonly algorithm?: { readonly id: string; readonly hyperparameters?: Readonly<Record<string, unknown>> }
  readonly wrappers?: readonly { readonly id: string; readonly options: Readonly<Record<string, unknown>> }[]
  readonly network?: NetworkSpec
  readonly search?: unknown
  readonly experience?: { readonly share: number; readonly auto?: true | undefined } | undefined
}

/** The abilities of this version, and whether a run uses each. A new field that a peer must not skip gets an entry here. Names never change. */
const ABILITIES: Readonly<Record<string, (plan: Plan) => boolean>> = {
  'atari-lives': ({ environment: { options = {} } = {} }) => 'episodicLife' in options || 'fireReset' in options,
  'environment-files': ({ environment }) => environment?.files !== undefined,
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
  'deferred-rewards': ({ wrappers = [] }) => wrappers.some(({ id, options }) => id === 'normaliseRewards' && 'deferred' in options),
  grids: ({ wrappers = [] }) => wrappers.some(({ id }) => id === 'grid'),
  trials: ({ environment: { options = {} } = {} }) => 'trialEpisodes' in options,
  search: ({ search }) => search !== undefined,
  'rectangular-kernels': ({ network }) => [network, network?.critics].flatMap(layersIn).some((layer) => 'kernelWidth' in layer),
  'batch-norm': ({ network }) => network?.critics?.heads.some(({ layers }) => layers.some((layer) => 'batchNorm' in layer)) === true,
}

function layersIn(network: NetworkSpec | undefined): LayerSpec[] {
  const { parts = [], torso = [], heads = [] } = network ?? {}
  return [...torso, ...[...parts, ...heads].flatMap(({ layers }) => layers)]
}

/** The plan of a new run with its `protocol` and, where it uses an ability, its `needs`. */
export function withProtocol<Planned extends Plan>(plan: Planned): Planned {
  const [major] = PROTOCOL_VERSION
  const needs = Object.keys(ABILITIES).filter((name) => ABILITIES[name]!(plan))
  if (needs.length > 0) return { ...plan, protocol: [major, GROWING_MINOR], needs: needs.sort() }
  // Version 0.2.0 may skip this field.
  if (plan.environment?.coversData !== undefined) return { ...plan, protocol: [major, GROWING_MINOR] }
  return { ...plan, protocol: isPpo(plan) && sharesWhilePaying(plan) ? [major, SHARING_MINOR] : PROTOCOL_VERSION }
}

/** Whether readers skip the fields that they do not know in a manifest of this minor. */
export function canGrow(minor: number): boolean {
  return minor >= GROWING_MINOR
}

/** Those of `needs` that this version lacks. */
export function lackedAbilities(needs: readonly string[]): string[] {
  return needs.filter((name) => !Object.hasOwn(ABILITIES, name))
}

/** As it is read: with the sharing that 1.1 implies, where no field says otherwise. */
export function withImplied<Manifest extends Plan>(manifest: Manifest): Manifest {
  return impliesSharing(manifest) ? { ...manifest, experience: manifest.experience ?? { share: 1, auto: true } } : manifest
}

/** As it is written: without that. */
export function withoutImplied(manifest: Plan): Plan {
  const { experience: _, ...written } = manifest
  return impliesSharing(manifest) && sharesWhilePaying(manifest) ? written : manifest
}

function impliesSharing(plan: Plan): boolean {
  return isPpo(plan) && plan.protocol[1] === SHARING_MINOR
}

function isPpo(plan: Plan): boolean {
  return plan.algorithm?.id === 'ppo'
}

function sharesWhilePaying(plan: Plan): boolean {
  return plan.experience?.share === 1 && plan.experience.auto === true
}
