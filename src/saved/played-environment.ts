/**
 * Chooses the environment in which a saved policy is evaluated or exported. Only the spaces must fit: other arguments, changed files and
 * even another environment are allowed, and are reported.
 */

import { MAX_ROWS_OPTION } from '../envs/contract/options/max-rows.ts'
import type { Options } from '../envs/contract/options/options.ts'
import { TRIAL_EPISODES } from '../envs/contract/options/trials.ts'
import { asSingle } from '../envs/host/life/single.ts'
import { comparableOptions, optionsHere, readArguments, requireNamed } from '../envs/identity/arguments/arguments.ts'
import { listFiles } from '../envs/identity/files/listing.ts'
import { hasVersion, withCurrentDigest } from '../envs/identity/files/upgrade-versions.ts'
import { usedFor } from '../envs/identity/role.ts'
import { sourceOf } from '../envs/identity/source.ts'
import { ownOptions } from '../envs/loading/misspelt.ts'
import { localOrigin } from '../envs/loading/origin.ts'
import { unnamedInFiles } from '../envs/loading/unnamed-options.ts'
import { findEnvironment } from '../envs/registry.ts'
import { statedBounds, withinBounds } from '../envs/rehearsal/fit/bounds.ts'
import { clausesOf, differencesOf } from '../envs/rehearsal/fit/fit.ts'
import { inOrderOf, probeSpaces, trainedEnvironment } from '../envs/rehearsal/fit/spaces.ts'
import { asTrained } from '../envs/rehearsal/fit/upgrade-players.ts'
import { continuousActions } from '../learn/defaults/inherited-units.ts'
import { networkFor } from '../learn/evaluate/more-rows.ts'
import { sharingOf } from '../learn/instance-sharing.ts'
import { networkFault } from '../learn/networks/fit.ts'
import { boundsOfPolicy } from '../policies/policy-facts.ts'
import type { StatedEnvironment } from '../ports/files.ts'
import type { PolicyFacts, PolicyFile } from '../ports/policy.ts'
import { haveOneSource } from '../util/class-and-file.ts'
import { GrapevineError, usageError } from '../util/errors.ts'
import type { PlayedPolicy } from './evaluate-policy.ts'
import { keptArguments, lackingArguments } from './kept-arguments.ts'

/** The environment and options that the user asked for. */
export interface EnvironmentChoice {
  /** The id of an environment that is already registered. Defaults to the training environment. */
  readonly id?: string | undefined
  /** The values of `--set env.NAME`, not yet parsed as Python literals. For the training environment, they override its stored options. */
  readonly options?: Options
  /** If set, `options` is complete, and the options that were used in training are not inherited. */
  readonly hasAllOptions?: true
  /** Set if the policy's returns are shown to the user, who is then asked for the arguments of training that the policy lacks. */
  readonly needsArguments?: true
  /** The arguments of training that are not inherited. */
  readonly omitted?: readonly string[]
}

/**
 * The options that shape the network's input, and so apply in any environment. In a meta-learning trial, which is a series of episodes, the
 * network also sees its last action and reward. A Sequence observation is padded to a fixed number of rows.
 */
const ALWAYS_KEPT = [TRIAL_EPISODES, MAX_ROWS_OPTION]

type Played = { readonly id: string; readonly options: Options }

type Trained = Pick<PolicyFacts, 'environment' | 'wrappers' | 'network' | 'spaces' | 'declaredSpaces' | 'masked' | 'instances' | 'offsets'>

/**
 * Returns the id and options of the environment to create. `stored` is true if the policy comes from this machine's own data folder, whose
 * arguments can be trusted. Throws `unnamed` if the policy needs custom code or files that the user has not named on this machine,
 * `usage` if it lacks arguments, `network_mismatch` if the spaces do not fit, and the environment registry's errors.
 */
export function playedEnvironment(trained: Trained, choice: EnvironmentChoice, stored: boolean): Played {
  try {
    return fittingEnvironment(trained, choice, stored)
  } catch (error) {
    // An edited file may no longer take an argument of training. It is then played without it, and the difference is reported.
    const extra = error instanceof GrapevineError && choice.needsArguments ? error.data.extra : undefined
    const { omitted = [] } = choice
    if (typeof extra !== 'string' || omitted.includes(extra) || Object.hasOwn(choice.options ?? {}, extra)) throw error
    return playedEnvironment(trained, { ...choice, omitted: [...omitted, extra] }, stored)
  }
}

/** The options with which the environment `id` is created: those that the user gave, over what it inherits from training. */
function optionsOf(environment: StatedEnvironment, id: string, choice: EnvironmentChoice, stored: boolean): Options {
  const typed = readArguments(choice.options ?? {}, sourceOf(id).inPython)
  const isInherited = (name: string) =>
    !Object.hasOwn(typed, name) && !choice.omitted?.includes(name) && (!choice.hasAllOptions || ALWAYS_KEPT.includes(name))
  const untyped = Object.fromEntries(Object.entries(environment.options).filter(([name]) => isInherited(name)))
  // A data folder that is only read or compared needs the environment of training, with all its arguments.
  if (choice.id === undefined || (id === environment.id && stored && !choice.needsArguments)) {
    const kept = { ...environment, options: untyped }
    requireNamed(kept, {}, stored)
    return asTrained(environment, { ...optionsHere(kept, {}), ...typed })
  }
  if (!isOwn(environment, id)) {
    const always = Object.fromEntries(Object.entries(untyped).filter(([name]) => ALWAYS_KEPT.includes(name)))
    return inOrderOf(environment.spaces, id, { ...always, ...typed })
  }
  const { options, lacking } = keptArguments(environment, localOrigin(id), isInherited, stored)
  if (lacking.length > 0 && (choice.needsArguments || !stored)) throw lackingArguments(lacking, environment.options)
  return asTrained({ ...environment, id }, { ...options, ...typed })
}

/** Whether `id` is the environment of training, as a class or as a file, and changed or not. */
function isOwn(environment: StatedEnvironment, id: string): boolean {
  return id === environment.id || haveOneSource(environment, { id, ...localOrigin(id) })
}

function fittingEnvironment(trained: Trained, choice: EnvironmentChoice, stored: boolean): Played {
  const environment = trainedEnvironment(trained)
  const { id = environment.id } = choice
  const options = optionsOf(environment, id, choice, stored)
  const isSingle = trained.instances === 1 && isOwn(environment, id)
  const here = asSingle(isSingle ? { masked: trained.masked === true, players: environment.players } : null, () => probeSpaces(id, options))
  const misfits = clausesOf(differencesOf(environment, { ...environment, ...here }), ['misfit'])
  const fault = misfits.join('; ') || networkFault({ ...trained, network: networkFor(trained.network, options) }, id, options)
  if (fault === null) return { id, options }
  const message = `This policy does not fit the spaces of ${id}: ${fault}; use the environment and the options that it was trained with.`
  throw new GrapevineError('network_mismatch', 'local', message, { id, fault })
}

/**
 * Returns `policy` set up for the environment used here, and one clause for each difference from training. Throws like `playedEnvironment`.
 */
export function playedHere<Policy extends PolicyFile>(
  policy: Policy,
  choice: EnvironmentChoice,
  stored: boolean,
): { readonly played: Policy & PlayedPolicy; readonly differences: readonly string[] } {
  const { environment } = policy.facts
  const played = playedEnvironment(policy.facts, choice, stored)
  const added = ownOptions(choice.options ?? {}).filter((name) => !Object.hasOwn(environment.options, name))
  for (const { code, message } of unnamedInFiles(findEnvironment(played.id, played.options), played.options, added))
    if (code === 'unread_option') throw usageError(message)
  const trained = withCurrentDigest(trainedEnvironment(policy.facts), findEnvironment(played.id, played.options))
  const differences = clausesOf(differencesOf(trained, statedHere(trained, played)))
  const { maxEpisodeSteps: keptLimit } = played.options
  const options = usedFor(played.id, played.options, { role: 'eval', keeps: differences.length > 0 ? 'new files' : 'new folders' })
  // The rehearsal of training says nothing about an environment that differs from it.
  const { version } = findEnvironment(played.id, played.options)
  const sharing = sharingOf(differences.length === 0 ? environment : { id: played.id, version })
  const isKept = differences.length > 0 && typeof keptLimit === 'number' && keptLimit === environment.options.maxEpisodeSteps
  return {
    played: {
      ...policy,
      ...(isKept && { keptLimit }),
      facts: {
        ...policy.facts,
        wrappers: playedWrappers(policy.facts, played),
        network: networkFor(policy.facts.network, options),
        environment: { ...environment, ...played, options, sharing },
      },
    },
    differences,
  }
}

/**
 * The wrappers that make a policy's actions mean the same as in training, even if this environment has other action bounds. Throws
 * `network_mismatch` if the bounds differ and the policy does not record the bounds of training.
 */
export function playedWrappers(
  { environment, wrappers, network, action }: Trained & Partial<Pick<PolicyFacts, 'action'>>,
  { id, options }: { id: string; options: Options },
): PolicyFacts['wrappers'] {
  const count = continuousActions(network)
  const before = environment.spaces?.actionRange
  const now = count === 0 ? before : probeSpaces(id, options).spaces.actionRange
  if (before === now || (before === undefined && (action === undefined || sourceOf(id).kind === 'builtin'))) return wrappers
  const bounds = action ? boundsOfPolicy(action) : statedBounds(environment.spaces, count)
  if (bounds !== undefined) return withinBounds(wrappers, bounds)
  const message = `The range of actions is ${now} here and was ${before} in training, and this checkpoint does not list each action's bounds; export its policy in the environment of training, and use that file.`
  throw new GrapevineError('network_mismatch', 'local', message, { id })
}

/**
 * Describes the local environment as a run's manifest (the settings that all its peers share) would, as far as the description can be
 * compared with `trained`.
 */
function statedHere(trained: StatedEnvironment, { id, options }: { id: string; options: Options }): StatedEnvironment {
  const spec = findEnvironment(id, options)
  const version = hasVersion(spec, trained.version) ? trained.version : spec.version
  const { origin } = localOrigin(id)
  const here = { id, version, origin, options: comparableOptions(trained.options, id, options), ...probeSpaces(id, options) }
  if (trained.files === undefined && here.version === trained.version) return here
  const listing = listFiles(spec, options, { include: [], exclude: [] }, trained.files?.excluded)
  if (listing === null) return here
  // The run may list extra files that its creator added with `--include`. They are not opened here, because only the local user may name
  // files. Their local digests are therefore unknown, and they count as unchanged.
  const listed = new Set(listing.files.digests.map(([name]) => name))
  const isIncluded = (name: string) => trained.files?.included?.some((path) => path === '.' || `${name}/`.startsWith(`${path}/`))
  const unknown = (trained.files?.digests ?? []).filter(([name]) => !listed.has(name) && isIncluded(name))
  return { ...here, files: { digests: [...listing.files.digests, ...unknown] } }
}
