/**
 * Reads the output of `--dry-run` as a settings file: `grapevine start ... --dry-run > run.yaml`, then `start --config run.yaml`. Values
 * may be edited, and are validated like any other setting. Whatever the user did not give (defaults that follow other settings, and the
 * section `derived`) is dropped and derived again. So the file grants no permissions by itself, and flags given with it have their full
 * effect.
 */

import { isRange, readRange } from '../envs/contract/options/ranges.ts'
import { withoutKinds } from '../envs/identity/arguments/kinds.ts'
import { assignedText, inSettingsFile, literalOf } from '../envs/identity/arguments/literals.ts'
import { namedSource, sourceOf } from '../envs/identity/source.ts'
import type { Preset } from '../learn/algorithms/definition.ts'
import { scaledFinals, schedulesOf } from '../learn/algorithms/finals.ts'
import { ALGORITHMS } from '../learn/algorithms/registry.ts'
import { resolveHyperparameters } from '../learn/hyperparameters.ts'
import { CLASSIC_PRESET, DEFAULT_PRESET, forHindsight, MODERN_PRESET, preset, presetNames } from '../learn/presets.ts'
import { isLoopback } from '../util/addresses/address.ts'
import { upgradeManifest } from '../wire/upgrade-manifest.ts'
import { type Assigned, ENVIRONMENT_PREFIX } from './assignments.ts'
import { prefixed } from './eval-env.ts'
import { type Flag, LOCAL_FLAGS, settingOf } from './flag-table.ts'
import { underOurNames } from './hyperparameters.ts'
import { type Host, hasRemote } from './machines/hosts.ts'
import { membersOf } from './sb3/policy-kwargs.ts'
import { isOfAveraging } from './search/choice.ts'
import { asksForSearch, spaceText } from './search/read.ts'
import { defaultEngine, defaultListen } from './settings.ts'

type Map = Readonly<Record<string, unknown>>

/**
 * Converts the output of `--dry-run` to ordinary settings; any other settings file is returned unchanged. The other arguments are the
 * command line's `--set`, `--search` and `--cooperation`.
 */
export function settingsIn(values: unknown, assigned: Assigned = {}, search?: unknown, cooperation?: unknown): unknown {
  if (!isMap(values) || !isMap(values.settings)) return values
  const { settings, runDigits, resume } = values
  const manifest = upgradeManifest(values.manifest)
  const newRun = isMap(manifest)
    ? withSearch(
        withGossip(newRunOf(withShapeOf(manifest, assigned), settings, mapOf(values.derived)), cooperation ?? settings.cooperation),
        values,
        search,
      )
    : { set: { addEnvironments: listOf(settings.chosen).includes('environments') ? false : undefined } }
  const local = localOf(asGiven(settings, values), !isMap(manifest) || isInPython(manifest))
  // A new `horizonSteps` also discards the other printed horizon settings, which belonged to the old value.
  const counting = 'horizonSteps' in assigned ? { horizonCounts: undefined, horizonSeconds: undefined, horizonOpen: undefined } : {}
  const set = without(undefined, {
    ...newRun.set,
    ...counting,
    ...scaledIn(values, assigned),
    ...keptMemory(manifest, assigned),
    ...local.set,
  })
  return without(undefined, { ...newRun, ...local, resume: runDigits ?? resume, set })
}

/** The schedules' final values that the user neither gave nor edited, scaled to keep their printed ratio to the initial values. */
export function scaledIn(values: unknown, assigned: Assigned): Assigned {
  const { manifest, derived } = mapOf(values)
  const { id, hyperparameters } = mapOf(mapOf(manifest).algorithm)
  const algorithm = ALGORITHMS.find((known) => known === id)
  if (algorithm === undefined) return {}
  const printed = mapOf(hyperparameters) as Assigned
  const given = underOurNames(algorithm, [assigned])
  // Without its `derived` section, the file does not say which values the user gave.
  const schedules = derived === undefined ? printed : (mapOf(mapOf(derived).schedules) as Assigned)
  const following = schedulesOf(algorithm).filter(
    ([first, final]) => typeof schedules[first] === 'number' && typeof schedules[final] === 'number' && schedules[final] === printed[final],
  )
  return scaledFinals(algorithm, schedules, Object.fromEntries(following.map(([first]) => [first, given[first] ?? printed[first] ?? null])))
}

/** The printed settings without those that the user did not give. */
function asGiven(settings: Map, { derived: listed, join }: Map): Map {
  const { listen, mdns, engine, networkModule, modules, trust, cores, actors, threads } = settings
  const derived = listed === undefined ? { trust: isTrustExplained(settings, join) } : mapOf(listed)
  const namesPython = listOf(modules).some((module) => namedSource(String(mapOf(module).file))?.inPython)
  return {
    ...settings,
    plannedPeers: null,
    ...(trust === true && derived.trust === true ? { trust: null } : {}),
    ...(cores === derived.cores ? { cores: null } : {}),
    ...(actors === 0 && !listOf(settings.chosen).includes('actors') ? { actors: null } : {}),
    ...(actors !== undefined && actors === derived.actors ? { actors: 'auto' } : {}),
    ...(threads !== undefined && threads === derived.threads ? { threads: 'auto' } : {}),
    ...(String(listen) === String(defaultListen(mdns === true || hasRemote(listOf(settings.hosts) as Host[]))) ? { listen: null } : {}),
    ...(engine === defaultEngine(isMap(networkModule)) && !listOf(settings.chosen).includes('engine') ? { engine: null } : {}),
    ...(namesPython ? { allowPython: null } : {}),
  }
}

/** Whether the settings would trust all peers even without `--trust`. Used for output that has no `derived` section. */
function isTrustExplained({ swarmKey, allow, listen }: Map, join: unknown): boolean {
  return (swarmKey ?? allow ?? null) !== null || [...listOf(listen), ...listOf(join)].every((address) => isLoopback(String(address)))
}

/** Lets `--set layers`, `convolutions` and `memory` change the printed network, which would otherwise override them. */
function withShapeOf(manifest: Map, assigned: Assigned): Map {
  if (hasOtherLayers(assigned)) return { ...manifest, network: undefined }
  return 'memory' in assigned ? { ...manifest, network: { ...mapOf(manifest.network), memory: assigned.memory } } : manifest
}

function keptMemory(manifest: unknown, assigned: Assigned): Map {
  return hasOtherLayers(assigned) ? { memory: mapOf(mapOf(manifest).network).memory } : {}
}

function hasOtherLayers(assigned: Assigned): boolean {
  const all = { ...assigned, ...membersOf(assigned.policy_kwargs ?? null) }
  return ['layers', 'criticLayers', 'net_arch', 'convolutions'].some((name) => name in all)
}

function newRunOf(manifest: Map, settings: Map, { fitted, averaging: derived }: Map) {
  const { name, seed, wrappers, network, averaging, environment, algorithm, experience } = manifest
  const {
    strategy,
    codec,
    robust,
    partner,
    period,
    periodTarget,
    moments,
    outer,
    rate,
    shrink = 1,
    stretch,
  } = givenAveraging(mapOf(averaging), derived)
  const { group, shortens } = mapOf(averaging)
  const { learningRate, momentum } = mapOf(outer)
  const { rule = 'none', from, cap } = mapOf(rate)
  const { id: algo, hyperparameters, horizonSteps, horizonCounts, horizonSeconds, horizonOpen } = mapOf(algorithm)
  const [module] = listOf(settings.modules)
  // `--dry-run` prints "this peer" if the server is the run's creator, whose id is not known yet.
  const served = strategy === 'server' ? { server: partner === 'this peer' ? undefined : partner } : { partner }
  // A run of the user's training loop refuses --share-experience.
  const unshared = algo === undefined ? undefined : 'none'
  const usual = presetOf(manifest)
  const base = fitted !== undefined ? MODERN_PRESET : usual?.adapts || usual?.leastSteps ? CLASSIC_PRESET : undefined
  const { environments, rolloutLength } = presetOf(manifest, base)?.hyperparameters ?? {}
  // Drop rollout sizes that equal their defaults. If kept, they would count as the user's choice, and a peer could then no longer add
  // parallel environments to suit its machine.
  const defaults: Map = { environments, ...(fitted === undefined ? { rolloutLength } : mapOf(fitted)) }
  const printed = Object.entries(mapOf(hyperparameters))
  const given = printed.filter(([key, value]) => value !== defaults[key] || listOf(settings.chosen).includes(key))
  return {
    preset: base,
    cooperation: settings.cooperation,
    ...{ env: mapOf(module).file ?? mapOf(environment).id, algo, name, seed, strategy, codec, robust, moments, ...served, expect: stretch },
    // An rl-zoo3 entry has its own averaging period, and no rule that scales the learning rate. Pass that period as the default. Otherwise
    // the differences from the preset would count as the user's choice, which turns off the gossip of parameter changes.
    'usual-period': shortens && rate === undefined ? mapOf(derived).period : undefined,
    period: periodTarget === undefined ? period : 'auto',
    outer: outer !== undefined ? 'nesterov' : group === true ? 'rounds' : undefined,
    'share-experience': mapOf(experience).auto === true ? 'adaptive' : (mapOf(experience).share ?? unshared),
    set: {
      ...Object.fromEntries(given),
      ...{ horizonSteps, horizonCounts, horizonSeconds, horizonOpen },
      ...{ wrappers, consensusTarget: periodTarget, outerLearningRate: learningRate, outerMomentum: momentum },
      opponent: mapOf(environment).opponent,
      ...{ rateRule: rule, rateFrom: from, rateCap: cap, shrink },
      ...environmentSet(mapOf(environment).options, isInPython(manifest)),
      // Leave out the printed network of a custom model, because the model's module builds it.
      network: mapOf(network).own === undefined ? network : undefined,
    },
  }
}

/**
 * The printed averaging settings that count as given. If peers gossip parameter changes, the printed strategy was not the user's choice.
 * As a setting, `pairwise` would turn that gossip off, so it is left out unless the user has edited it. `derived` has the values as they
 * were printed.
 */
function givenAveraging(averaging: Map, derived: unknown = averaging): Map {
  const { strategy, partner, ...others } = averaging
  const isUnedited = strategy === mapOf(derived).strategy && partner === mapOf(derived).partner
  return averaging.rule === 'changes' && strategy === 'pairwise' && isUnedited ? others : averaging
}

/**
 * If the command line or the file has `--cooperation gossip`, drops the synchronous group (`outer: rounds`) or the shared experience that
 * `auto` had chosen for the printed run.
 */
function withGossip(newRun: Map & { readonly set: Map }, onLine: unknown): Map & { readonly set: Map } {
  if (onLine !== 'gossip') return newRun
  return {
    ...newRun,
    ...(newRun.outer === 'rounds' && { outer: undefined }),
    ...(newRun['share-experience'] === 'adaptive' && { 'share-experience': undefined }),
  }
}

/** Adds the printed search space. If the file or the command line has a search, the averaging settings return to their defaults. */
function withSearch(newRun: Map & { readonly set: Map }, { manifest, derived }: Map, onLine: unknown): Map & { readonly set: Map } {
  const space = mapOf(manifest).search
  if (space === undefined && !asksForSearch(onLine)) return newRun
  const others = (values: Map) => Object.fromEntries(Object.entries(values).filter(([name]) => !isOfAveraging(name)))
  const ranges = isMap(space) ? spaceText(Object.fromEntries(Object.entries(space).map(([name, range]) => [name, Object(range)]))) : space
  // An edited strategy is kept, so that it is refused rather than ignored.
  const strategy = space !== undefined && newRun.strategy !== 'none' ? newRun.strategy : undefined
  const search = ranges !== undefined && ranges === mapOf(derived).search ? true : ranges
  return { ...others(newRun), strategy, search, set: others(newRun.set) }
}

/** The preset `name` with all its hyperparameters. Undefined if the file was edited to name an algorithm that lacks this preset. */
function presetOf({ algorithm, environment }: Map, name = DEFAULT_PRESET): Preset | undefined {
  const known = ALGORITHMS.find((one) => one === mapOf(algorithm).id)
  const { id, players } = mapOf(environment)
  if (known === undefined || !presetNames(known, String(id), players === 2).includes(name)) return undefined
  const found = forHindsight(known, preset(known, String(id), name, players === 2), mapOf(mapOf(algorithm).hyperparameters).hindsight)
  return { ...found, hyperparameters: resolveHyperparameters(known, found.hyperparameters) }
}

/**
 * Converts a resolved setting back to the value that a user would type, which is the inverse of the flag type's reader. Null or undefined
 * means that the flag was not given.
 */
function asTyped(type: Flag['type'], value: unknown): unknown {
  const { host, port, kind, rate, steps, total, minutes, plateau } = mapOf(value)
  if (type === 'size') return typeof value === 'number' ? `${value / 1_048_576}MiB` : null
  if (type === 'http') return host === undefined ? null : `${/:/.test(String(host)) ? `[${host}]` : host}:${port}`
  if (type === 'until') {
    const limits = Object.entries(without(undefined, { success: rate, steps, total, minutes }))
    return (
      [...(kind === 'solved' ? [kind] : []), ...(plateau ? ['plateau'] : []), ...limits.map(([name, most]) => `${name}=${most}`)].join(
        ',',
      ) || null
    )
  }
  return Array.isArray(value) && value.length === 0 ? null : value
}

/** The settings of a peer under the names of their flags. */
export function localOf(settings: Map, inPython: boolean) {
  const { averageGradients = null, minPeriodMs, maxStepsPerSecond, checkpointMs, environmentOptions } = settings
  const rows = Object.entries<Flag>(LOCAL_FLAGS).filter(([, { hidden }]) => !hidden)
  const chosen = without(null, {
    ...Object.fromEntries(rows.map(([name, { type }]) => [name, asTyped(type, settings[settingOf(name)])])),
    network: mapOf(settings.networkModule).file,
    'swarm-key': mapOf(settings.swarmKey).file,
    rendezvous: mapOf(settings.rendezvous).address,
    'planned-peers': settings.plannedPeers ?? null,
    // The default address is left out, because giving it would open the dashboard to other accounts.
    ...(!settings.httpGiven && mapOf(settings.http).port === 0 && { http: null }),
    'no-http': settings.http === null || null,
    'init-from': settings.initFrom,
    demonstrations: settings.demonstrations ?? null,
  })
  const checkpointSeconds = typeof checkpointMs === 'number' ? checkpointMs / 1_000 : undefined
  return {
    ...chosen,
    set: {
      ...without(null, { averageGradients, minPeriodMs, maxStepsPerSecond, checkpointSeconds }),
      ...environmentSet(environmentOptions, inPython),
      ...Object.fromEntries(Object.entries(prefixed(mapOf(settings.evalEnvOptions))).map(([name, one]) => [name, inSettingsFile(one)])),
    },
  }
}

function isInPython({ environment }: Map): boolean {
  return sourceOf(String(mapOf(environment).id)).inPython
}

/**
 * Environment options in the form that `--set env.NAME=VALUE` and a settings file accept. A value that would not read back
 * unchanged is written as a literal.
 */
export function environmentSet(options: unknown, inPython: boolean, prefix = ENVIRONMENT_PREFIX): Map {
  const typed = (value: unknown): unknown => {
    if (isRange(value))
      return [value.drawnFrom, value.drawnTo].map((end) => (value.whole || !/^-?\d+$/.test(String(end)) ? end : `${end}.0`)).join('..')
    if (typeof value === 'string') return inPython && readRange(value) !== null ? literalOf(value) : assignedText(value, inPython)
    if (!inPython) return withoutKinds(value)
    return typeof value === 'object' && value !== null ? inSettingsFile(literalOf(value)) : value
  }
  return Object.fromEntries(Object.entries(mapOf(options)).map(([name, value]) => [prefix + name, typed(value)]))
}

function without(nothing: null | undefined, values: Map): Map {
  return Object.fromEntries(Object.entries(values).filter(([, value]) => value !== nothing))
}

function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : []
}

function mapOf(value: unknown): Map {
  return isMap(value) ? value : {}
}

function isMap(value: unknown): value is Map {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
