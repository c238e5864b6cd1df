/**
 * The environment in which a saved policy is evaluated or exported. It needs fitting spaces and nothing else: other arguments, changed files and
 * another environment are allowed, and reported.
 */

import { trainingDifferences } from '../../envs/files/difference.ts'
import { listFiles } from '../../envs/files/listing.ts'
import { withCurrentDigest } from '../../envs/files/pickled.ts'
import { asTrained } from '../../envs/module/one-agent.ts'
import { ONE_AGENT } from '../../envs/module/turns.ts'
import { hasVersion } from '../../envs/module/version.ts'
import { manifestOptions, optionsForNamed, optionsHere, readArguments, requireNamed } from '../../envs/python/tasks/arguments.ts'
import { findEnvironment, makeVectorEnv } from '../../envs/registry.ts'
import { sourceOf } from '../../envs/source.ts'
import { hasTrials, TRIAL_EPISODES } from '../../envs/trials/option.ts'
import { wrapFor } from '../../envs/wrappers/channels-first.ts'
import { spacesFault } from '../../learn/networks/fit.ts'
import type { StatedEnvironment } from '../../ports/files.ts'
import type { PolicyFacts, PolicyFile } from '../../ports/policy.ts'
import { GrapevineError } from '../../util/errors.ts'
import type { PlayedPolicy } from '../evaluate-policy.ts'

type Options = Readonly<Record<string, unknown>>

/** What the user said of the environment. */
export interface EnvironmentChoice {
  /** Registered already; absent: that of training. */
  readonly id?: string | undefined
  /** Of `--set env.NAME`, not yet read as Python's literals. They are laid over those of training, where the id is the same. */
  readonly options?: Options
}

type Trained = Pick<PolicyFacts, 'environment' | 'wrappers' | 'network'>

/**
 * What to create. `stored`: the policy comes from this machine's own data folder, whose arguments may be followed. Throws `unnamed` where the user
 * still has to name something, `network_mismatch` where the spaces do not fit, and errors of the registry.
 */
export function playedEnvironment(trained: Trained, choice: EnvironmentChoice, stored: boolean): { id: string; options: Options } {
  const { environment, wrappers, network } = trained
  const { id = environment.id, options: given = {} } = choice
  const typed = sourceOf(id).inPython ? readArguments(given) : given
  const untyped = Object.fromEntries(Object.entries(environment.options).filter(([name]) => !Object.hasOwn(typed, name)))
  const kept = { ...environment, options: untyped }
  const named = choice.id === undefined || stored ? null : optionsForNamed(kept)
  if (id === environment.id && named === null) requireNamed(kept, {}, stored)
  // In any environment its network needs the feedback of trials.
  const trials = hasTrials(untyped) ? { [TRIAL_EPISODES]: untyped[TRIAL_EPISODES] } : {}
  const options =
    id === environment.id ? asTrained(environment, { ...(named ?? optionsHere(kept, {})), ...typed }) : { ...trials, ...typed }
  const probe = wrapFor(network.input, makeVectorEnv(id, 1, options), wrappers)
  const fault = spacesFault(network, probe)
  probe.close()
  if (fault === null) return { id, options }
  const message = `This policy does not fit the spaces of ${id}: ${fault}; use the environment and the options that it was trained with.`
  throw new GrapevineError('network_mismatch', 'local', message, { id, fault })
}

/** `policy` as it is played here, and a clause for each way in which that differs from training. Throws as `playedEnvironment` does. */
export function playedHere<Policy extends PolicyFile>(
  policy: Policy,
  choice: EnvironmentChoice,
  stored: boolean,
): { readonly played: Policy & PlayedPolicy; readonly differences: readonly string[] } {
  const { environment } = policy.facts
  const played = playedEnvironment(policy.facts, choice, stored)
  const trained = withCurrentDigest(environment, findEnvironment(played.id, played.options))
  const differences = trainingDifferences(trained, statedHere(trained, played))
  const { maxEpisodeSteps: keptLimit } = played.options
  const isKept = differences.length > 0 && typeof keptLimit === 'number' && choice.options?.maxEpisodeSteps === undefined
  return {
    played: { ...policy, ...(isKept && { keptLimit }), facts: { ...policy.facts, environment: { ...environment, ...played } } },
    differences,
  }
}

/** As a manifest would have it, as far as it can be compared with `trained`. */
function statedHere(trained: StatedEnvironment, { id, options }: { id: string; options: Options }): StatedEnvironment {
  const spec = findEnvironment(id, options)
  // Earlier runs have paths where later ones have digests.
  const { [ONE_AGENT]: _, ...stated } = manifestOptions(id, options)
  const shown = Object.entries(stated).map(([name, value]) => [name, options[name] === trained.options[name] ? options[name] : value])
  const here = { id, version: hasVersion(spec, trained.version) ? trained.version : spec.version, options: Object.fromEntries(shown) }
  if (trained.files === undefined && here.version === trained.version) return here
  const listing = listFiles(spec, options, { include: [], exclude: [] }, trained.files?.excluded)
  if (listing === null) return here
  // What the run included is not opened on its word, so it is unknown here, and no difference.
  const listed = new Set(listing.files.digests.map(([name]) => name))
  const isIncluded = (name: string) => trained.files?.included?.some((path) => path === '.' || `${name}/`.startsWith(`${path}/`))
  const unknown = (trained.files?.digests ?? []).filter(([name]) => !listed.has(name) && isIncluded(name))
  return { ...here, files: { digests: [...listing.files.digests, ...unknown] } }
}
