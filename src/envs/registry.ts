/**
 * The registry of environments by id, both built-in and user-registered. `makeEnv` and `makeVectorEnv` create them with their time limit.
 *
 *     registerEnv('Corridor-v0', () => new Corridor())
 *     const env = makeEnv('Corridor-v0')
 */

import { GrapevineError } from '../util/errors.ts'
import { nearest } from '../util/nearest.ts'
import { sortedJson } from '../util/sorted-json.ts'
import { BUILTIN } from './builtin/catalogue.ts'
import type { AnyEnvironment } from './contract/declared.ts'
import { VECTOR_ROWS_MAX } from './contract/limits.ts'
import { hasIndex, USE } from './contract/options/indexed.ts'
import { ONE_AGENT, RESTS } from './contract/options/internal.ts'
import { maxRowsIn, requireSequence } from './contract/options/max-rows.ts'
import { offsetsIn } from './contract/options/offsets.ts'
import { type Options, wrongOption } from './contract/options/options.ts'
import { PART_ORDER, PARTS_LEFT_OUT } from './contract/options/order.ts'
import { hasRanges } from './contract/options/ranges.ts'
import { hasTrials, TRIAL_EPISODES, withoutTrials } from './contract/options/trials.ts'
import type { Environment, VectorEnvironment } from './contract/types.ts'
import { inlineChannels } from './host/inline.ts'
import type { Channels, Server } from './host/protocol.ts'
import type { HostedSpec } from './host/spec.ts'
import { type Supervision, supervisedVector } from './host/supervisor.ts'
import { pettingZooMeant } from './identity/pettingzoo-names.ts'
import { RULE } from './identity/rule.ts'
import { gymnasiumId, markCustom, sourceOf } from './identity/source.ts'
import { allInstances, anotherOr, closingOnError, factoryOf, ownInstance, ownVector } from './javascript/instance.ts'
import { InstanceServer, type Serving } from './javascript/server.ts'
import { type Traits, traitsOf } from './javascript/traits.ts'
import { VectorServer } from './javascript/vector-server.ts'
import { Resting } from './javascript/wrappers/resting.ts'
import { ruled } from './javascript/wrappers/ruled.ts'
import { TimeLimited } from './javascript/wrappers/time-limit.ts'
import { type Keeping, keepingOf, keepingVariant } from './javascript/wrappers/variant.ts'
import { varied } from './javascript/wrappers/varying.ts'
import { gymEnvironment } from './python/gym.ts'
import { inTrials } from './wrappers/trials/trials.ts'
import { withTeam } from './wrappers/with-team.ts'

/** Creates one environment, without a time limit. */
export type EnvironmentFactory = (options: Options) => Environment

/** A user's function that creates one custom environment with any of Gymnasium's spaces, without a time limit. */
type CustomFactory = (options: Options) => AnyEnvironment | PromiseLike<AnyEnvironment>

type CustomClass = new (options: never) => AnyEnvironment

/** What `registerEnv` accepts in place of a bare factory: a spec in which every field but `make` is optional. */
export type EnvironmentEntry = Partial<Omit<HostedSpec, 'id' | 'make'>> & { readonly make: CustomFactory }

const entries = new Map<string, HostedSpec>(BUILTIN.map((spec) => [spec.id, spec]))

/** The entries that were passed to `registerEnv`, by id, with their default options applied. */
const registered = new Map<string, EnvironmentEntry>()

/** The entry that was passed to `registerEnv` for `id` in this thread, or undefined if there is none. */
export function registeredEntry(id: string): EnvironmentEntry | undefined {
  return registered.get(id)
}

/**
 * Registers an environment, and replaces any entry with the same id. `defaults` are default options, which those given to `makeEnv`
 * override. A bare factory gets version "1", no threshold and no time limit.
 */
export function registerEnv(id: string, entry: CustomFactory | CustomClass | EnvironmentEntry, defaults: Options = {}): void {
  if (typeof id !== 'string' || !/^[A-Za-z0-9_.:/-]{1,100}$/.test(id))
    throw new GrapevineError(
      'environment_id',
      'local',
      `An environment id may hold up to 100 letters, digits and _ . : / -, so "${id}" is none.`,
      { id },
    )
  const given: EnvironmentEntry = typeof entry === 'function' ? { make: factoryOf(entry) as CustomFactory } : entry
  if (typeof given?.make !== 'function') {
    const message = `registerEnv takes a class or a function that makes "${id}", or an object with such a function as make; it got ${shown(entry)}.`
    throw new GrapevineError('environment', 'local', message, { id })
  }
  const { makeVector } = given
  markCustom(id)
  registered.set(id, { ...given, make: (options) => given.make({ ...defaults, ...options }) })
  entries.set(id, {
    version: '1',
    description: 'registered by the user',
    threshold: null,
    maxEpisodeSteps: null,
    ...given,
    id,
    make: (options) => ownInstance(id, { ...defaults, ...options }, (own) => given.make(own), given.players),
    ...(makeVector === undefined
      ? {}
      : {
          makeVector: (count, options, limit) => ownVector({ ...defaults, ...options }, (own) => makeVector.call(given, count, own, limit)),
        }),
  })
}

/**
 * Takes a snapshot of the registry. The returned function restores the entry of one id from that snapshot, or removes the id if the
 * snapshot lacks it.
 */
export function savedRegistry(): (id: string) => void {
  const [specs, given] = [new Map(entries), new Map(registered)]
  return (id) => {
    if (specs.has(id)) entries.set(id, specs.get(id)!)
    else entries.delete(id)
    if (given.has(id)) registered.set(id, given.get(id)!)
    else if (registered.delete(id)) markCustom(id, false)
  }
}

/**
 * The registry entry for `id`. For a `gym:` id, the entry depends on `options`. Throws `unknown_environment`, naming the most similar ids.
 */
export function findEnvironment(id: string, options: Options = {}): HostedSpec {
  const spec = entries.get(id)
  if (spec !== undefined) return spec
  if (typeof id !== 'string') {
    throw new GrapevineError('unknown_environment', 'local', `An environment is named by its id, such as "CartPole-v1", not ${shown(id)}.`)
  }
  if (sourceOf(id).inPython) return gymEnvironment(id, options)
  const like = nearest(id, [...entries.keys()])
  const message = `Environment "${id}" is not registered here; ${environmentMeant(id, like)}`
  throw new GrapevineError('unknown_environment', 'local', message, { id, nearest: like })
}

/** The advice that ends an error about an unknown id. `like` has the similar registered ids. */
export function environmentMeant(id: string, like: readonly string[]): string {
  const zoo = pettingZooMeant(id, like.length === 0)
  if (zoo !== null) return zoo
  const bridged = `gym:${id}`
  const isGymnasiums = gymnasiumId(bridged) !== null && (like.length === 0 || id.startsWith('ALE/'))
  if (like.length > 0 && !isGymnasiums) return `did you mean ${like.join(' or ')}?`
  const listed = '`grapevine envs` lists those that are'
  return isGymnasiums ? `${listed}, and if it is Gymnasium's, in Python, write ${bridged}` : listed
}

/** All entries, sorted by id. */
export function listEnvironments(): HostedSpec[] {
  return [...entries.values()].sort((a, b) => (a.id < b.id ? -1 : 1))
}

/**
 * Creates one environment with its time limit. The option `maxEpisodeSteps` replaces the registered limit (null removes the limit). The
 * other options go to the environment, and those that are ranges are sampled again for each episode. For meta-RL, the option
 * `trialEpisodes` plays several episodes on one variant of the environment (the sampled options, or whatever `reset` draws). With that
 * option, a reset that has no seed and follows a step keeps the current variant.
 */
export function makeEnv(id: string, options: Options = {}): Environment {
  const spec = findEnvironment(id, options)
  const { [RESTS]: rests, ...others } = Object(options) as Options
  const { limit, rest } = splitLimit(spec, rests ? others : options)
  const keeping = variantKeeping(id, options)
  const make = (drawn: Options): Environment => {
    const { [RULE]: rule, ...own } = drawn
    // A custom environment applies the rule itself, to its own observations.
    return typeof rule === 'string' && sourceOf(id).kind === 'builtin' ? ruled(spec.make(own), rule) : spec.make(drawn)
  }
  const made = hasRanges(rest) ? varied(id, make, rest, (name) => wholeOption(spec, name), hasTrials(options)) : make(rest)
  const environment = keeping === null ? made : keepingVariant(made, keeping)
  const limited = limit === null ? environment : new TimeLimited(environment, limit)
  return rests && (limited.agents ?? 1) === 1 && limited.players !== 2 ? new Resting(limited) : limited
}

/**
 * Finds out how a custom JavaScript environment (a module) can keep what its `reset` draws, such as a maze's layout, through the episodes
 * of a meta-RL trial (javascript/wrappers/variant.ts). Returns null without the option `trialEpisodes`, if any option is a range, or if `id` is not a
 * module.
 */
export function variantKeeping(id: string, options: Options): Keeping | null {
  if (!keepsByReset(id, options)) return null
  const spec = findEnvironment(id, options)
  const { limit, rest } = splitLimit(spec, options)
  return lookedOnce(keepings, spec, options, () => keepingOf(spec.make(withoutUse(rest)), limit))
}

/** Removes the internal option USE, so that an instance with these options counts as a check instead of training or evaluation. */
function withoutUse({ [USE]: _, [RESTS]: __, ...options }: Readonly<Record<PropertyKey, unknown>>): Options {
  return options
}

function keepsByReset(id: string, options: Options): boolean {
  return hasTrials(options) && !hasRanges(options) && sourceOf(id).kind === 'module'
}

/** Whether the entry has a `makeVector` that can be used with these options. */
function hasVectorForm(spec: HostedSpec, options: Options): boolean {
  // A custom JavaScript `makeVector` writes observations that are already flat, so the parts of a Dict cannot be reordered or left out,
  // and no offset can be subtracted before they are rounded.
  if (PART_ORDER in options || PARTS_LEFT_OUT in options || offsetsIn(options).length > 0) return false
  // An evaluation gives each episode a seed of its own, and a custom `makeVector` takes only one for all its rows.
  if (RESTS in options && sourceOf(spec.id).kind === 'module') return false
  return spec.makeVector !== undefined && !hasRanges(options) && !keepsByReset(spec.id, options)
}

function shown(value: unknown): string {
  return typeof value === 'object' && value !== null ? 'an object' : typeof value === 'function' ? 'a function' : String(value)
}

/** The `workers` of `makeVectorEnv` with which each instance gets a thread, even a single one. */
export const OWN_THREADS = Number.POSITIVE_INFINITY

/**
 * Creates `count` environments as one vector environment with the time limit. The vector has one row per agent of each environment. If
 * `faults` is given, a fault is reported to it and mended (host/supervisor.ts); otherwise it is thrown. `workers` is the number of threads
 * that share the instances if `stepsInThreads`; with 1 the instances step in this thread. With the option `trialEpisodes`, that many
 * episodes appear to the caller as one episode (trials/trials.ts).
 */
export function makeVectorEnv(id: string, count: number, options: Options = {}, faults?: Supervision, workers = 1): VectorEnvironment {
  const spec = findEnvironment(id, options)
  if (!Number.isInteger(count) || count < 1 || count * (spec.agents ?? 1) > VECTOR_ROWS_MAX)
    throw new GrapevineError('shape', 'local', `A vector environment has 1 to ${VECTOR_ROWS_MAX} rows, but ${count} were asked for.`, {
      count,
    })
  const { limit, rest } = splitLimit(spec, options)
  const makeVector = hasVectorForm(spec, options) ? () => withTeam(spec.makeVector!(count, rest, limit), count) : null
  if (makeVector !== null && (faults === undefined || sourceOf(id).bundled)) return inTrials(makeVector(), id, options)
  const open = (): Channels => {
    if (spec.inProcesses !== undefined) return spec.inProcesses(count, rest, limit)
    if (makeVector !== null) return inlineChannels(new VectorServer(makeVector))
    const make = (): Environment => makeEnv(id, withoutUse(options))
    const { stepped, hangMs } = faults ?? {}
    if (spec.inThreads !== undefined && (workers === OWN_THREADS || Math.min(workers, count) > 1))
      return spec.inThreads({ id, count, options, masked: masked(spec, options, make), workers: Math.min(workers, count), stepped, hangMs })
    // For a module, probe for action masks first, so that the probing instance is closed before the others are created. The instances may
    // all need the same port.
    if (spec.files !== undefined) masked(spec, options, make)
    const isMasked = (first: Environment) => masked(spec, options, () => anotherOr(make, first))
    return inlineChannels(instanceServer(id, Array(count).fill(options), isMasked, { stepped }))
  }
  return inTrials(supervisedVector({ id, isIndexed: hasIndex(options), open }, faults), id, options)
}

/**
 * Creates one instance for each entry of `options` in this thread, and their server. `isMasked` gets the first instance, and says whether
 * the environment gives action masks.
 */
export function instanceServer(
  id: string,
  options: readonly Options[],
  isMasked: (first: Environment) => boolean,
  serving: Pick<Serving, 'stepped' | 'share'> = {},
): Server {
  const remake = (i: number): Environment => makeEnv(id, options[i])
  const instances = allInstances(id, options.length, remake, !hasRanges(options[0]!) && !keepsByReset(id, options[0]!), hasIndex(options))
  return new InstanceServer(instances, { ...serving, remake, masked: closingOnError(instances, () => isMasked(instances[0]!)) })
}

/**
 * Whether `makeVectorEnv` can spread the instances over threads. True for a custom JavaScript environment that was loaded from a file,
 * unless its own `makeVector` is used.
 */
export function stepsInThreads(id: string, options: Options = {}): boolean {
  const spec = findEnvironment(id, options)
  return spec.inThreads !== undefined && !hasVectorForm(spec, options)
}

/**
 * The mean return that counts as solved, multiplied by the option `trialEpisodes`, which joins that many episodes into one. Null if the
 * environment has no threshold.
 */
export function thresholdOf(id: string, options: Options): number | null {
  const { threshold } = findEnvironment(id, options)
  return threshold === null ? null : threshold * Number(options[TRIAL_EPISODES] ?? 1)
}

/**
 * Whether `id` with `options` is a turn-based two-player game. For a custom JavaScript environment this function may create an instance,
 * and throws the error `game` if the game is of an unsupported kind.
 */
export function takesTurns(id: string, options: Options = {}): boolean {
  const spec = findEnvironment(id, options)
  return options[ONE_AGENT] !== true && knownTraits(spec, options).players === 2
}

/**
 * Says whether hindsight replay can use a goal-conditioned environment. Returns undefined if `id` with `options` is not goal-conditioned.
 * For a custom JavaScript environment this function may create an instance.
 */
export function goalsOf(id: string, options: Options): Traits['goals'] {
  return knownTraits(findEnvironment(id, options), options).goals
}

function knownTraits(spec: HostedSpec, options: Options): Pick<HostedSpec, 'players' | 'goals'> {
  const { kind } = sourceOf(spec.id)
  const isKnown = kind !== 'module' || (spec.players !== undefined && spec.masked !== undefined)
  return isKnown ? spec : probeTraits(spec, options, () => makeEnv(spec.id, withoutUse(options)))
}

/** Whether the option `name` takes only integers. Undefined if the entry does not declare the option. */
function wholeOption({ options }: HostedSpec, name: string): boolean | undefined {
  return options?.[name] === undefined ? undefined : options[name].whole === true
}

/** A cache of results from playing an environment, by entry and by options. */
type ProbeCache<T> = WeakMap<HostedSpec, Map<string, T>>
const traits: ProbeCache<Traits> = new WeakMap()
const keepings: ProbeCache<Keeping> = new WeakMap()

/** Returns the result that the cache `found` holds for this entry and these options. Calls `look` to compute a missing result. */
export function lookedOnce<T>(found: ProbeCache<T>, spec: HostedSpec, options: Options, look: () => T): T {
  const known = found.get(spec) ?? new Map<string, T>()
  found.set(spec, known)
  const key = sortedJson(withoutUse(options))
  const answer = known.get(key) ?? look()
  known.set(key, answer)
  return answer
}

/**
 * Whether `spec` with `options` has action masks, two players or goals. These traits are probed once per thread, with an instance from
 * `make`.
 */
function probeTraits(spec: HostedSpec, options: Options, make: () => Environment): Traits {
  return lookedOnce(traits, spec, options, () => traitsOf(make))
}

function masked(spec: HostedSpec, options: Options, make: () => Environment): boolean {
  return spec.masked ?? probeTraits(spec, options, make).masked
}

function splitLimit(spec: HostedSpec, options: Options): { limit: number | null; rest: Options } {
  if (typeof options !== 'object' || options === null) {
    const message = `Options of ${spec.id} are an object, such as { maxEpisodeSteps: 100 }, not ${shown(options)}.`
    throw new GrapevineError('option', 'local', message, { id: spec.id })
  }
  const { maxEpisodeSteps: limit = spec.maxEpisodeSteps, ...rest } = options
  if (limit !== null && !(typeof limit === 'number' && Number.isInteger(limit) && limit >= 1))
    throw wrongOption(spec.id, 'maxEpisodeSteps', 'must be an integer of at least 1, or null for none')
  if (sourceOf(spec.id).kind === 'builtin') requireSequence(spec.id, maxRowsIn(options), {})
  // The option `trialEpisodes` is removed, except for Python, which itself repeats the same variant in all episodes of a trial.
  return { limit, rest: sourceOf(spec.id).inPython ? rest : withoutTrials(rest) }
}
