/**
 * Presets: tuned settings per algorithm and environment, data files with the result that each reached.
 */

import { isGame } from '../envs/python/tasks/atari.ts'
import { makeVectorEnv } from '../envs/registry.ts'
import { sourceOf } from '../envs/source.ts'
import type { Space, VectorEnvironment } from '../envs/types.ts'
import { actionBounds } from '../envs/wrappers/actions.ts'
import { type WrapperUse, wrapVector } from '../envs/wrappers/wrap.ts'
import type { NetworkSpec } from '../ports/model.ts'
import { GrapevineError } from '../util/errors.ts'
import type { Preset } from './algorithms/definition.ts'
import { algorithmNamed, DEFAULT_ALGORITHM } from './algorithms/registry.ts'
import type { NetworkPlan } from './networks/networks.ts'

/** What the first preset of a pair is called. */
export const DEFAULT_PRESET = 'default'

/** The defaults of version 0.2.0, tuned presets included. With SAC that version had the name already, for the general settings before it. */
export const CLASSIC_PRESET = 'classic'

/** The general preset, also where the default is another. */
export const MODERN_PRESET = 'modern'

/** Stands for the environment where a run has trials, which no tuned preset suits. */
export const TRIALS = 'trials'

/** Whether `algorithm` was tuned for `environment`, under that name. Throws `algorithm`. */
export function hasPreset(algorithm: string, environment: string, name = DEFAULT_PRESET): boolean {
  return Object.hasOwn(algorithmNamed(algorithm).presets, entryOf(algorithm, environment, name))
}

function entryOf(algorithm: string, environment: string, name: string): string {
  const { presets } = algorithmNamed(algorithm)
  const named = `${nativeId(environment)} ${name}`
  const isOlder = '* classic' in presets && !presets['*'].adapts
  const isDefault = name === DEFAULT_PRESET || (name === CLASSIC_PRESET && !isOlder && !Object.hasOwn(presets, named))
  return isDefault ? nativeId(environment) : named
}

/** The presets for any environment, by name. A run of a built-in one stays open to released peers unless its creator chooses otherwise. */
function generalPresets(algorithm: string, environment: string, game = false): Readonly<Record<string, Preset>> {
  const { '*': modern, '* classic': classic, '* game': ofGames } = algorithmNamed(algorithm).presets
  if (game && ofGames !== undefined) return { [DEFAULT_PRESET]: ofGames, classic: ofGames }
  if (classic === undefined) return { [DEFAULT_PRESET]: modern, classic: modern }
  // Trials size their rollouts themselves.
  if (environment === TRIALS) return { [DEFAULT_PRESET]: classic, classic }
  return { [DEFAULT_PRESET]: sourceOf(environment).kind === 'builtin' ? classic : modern, classic, modern }
}

/** What presets are kept under: Gymnasium's own environments, in Python, are the same tasks as those that come along, and Atari's games share one entry. */
function nativeId(environment: string): string {
  return isGame(environment) ? 'Atari' : environment.replace(/^gym:/, '')
}

/**
 * The preset of `algorithm` for `environment` called `name`; the default one may be that for environments without their own, or with `game` for such games in turns.
 * Throws `algorithm`, and `unknown_preset` whose message names the choices.
 */
export function preset(algorithm: string, environment: string, name = DEFAULT_PRESET, game = false): Preset {
  if (hasPreset(algorithm, environment, name)) return algorithmNamed(algorithm).presets[entryOf(algorithm, environment, name)]!
  const general = generalPresets(algorithm, environment, game)
  if (Object.hasOwn(general, name)) return sourceOf(environment).kind === 'program' ? inOneRow(general[name]!) : general[name]!
  const choices = presetNames(algorithm, environment, game)
  throw new GrapevineError(
    'unknown_preset',
    'local',
    `There is no preset "${name}" of ${algorithm} for ${environment}; there are: ${choices.join(', ')}.`,
    { name, choices },
  )
}

/** `usual`, or with hindsight replay the algorithm's preset for that in the place of its general one. */
export function forHindsight(algorithm: string, usual: Preset, hindsight: unknown): Preset {
  const { '*': general, '* goals': ofGoals = usual } = algorithmNamed(algorithm).presets
  return hindsight === true && usual === general ? ofGoals : usual
}

/** Agents are one row for their learner, whose rollouts are as long as those of environments that are stepped side by side are together. */
function inOneRow({ hyperparameters, ...rest }: Preset): Preset {
  const { environments, rolloutLength, workers } = hyperparameters
  const one = {
    environments: 1,
    ...(rolloutLength === undefined ? {} : { rolloutLength: Number(environments) * Number(rolloutLength) }),
    ...(workers === undefined ? {} : { workers: 1 }),
  }
  return { ...rest, hyperparameters: { ...hyperparameters, ...one } }
}

/** Names of the presets of `algorithm` for `environment`, the default one first. Throws `algorithm`. */
export function presetNames(algorithm: string, environment: string, game = false): readonly string[] {
  const prefix = `${nativeId(environment)} `
  const entries = Object.keys(algorithmNamed(algorithm).presets)
  const own = entries.filter((entry) => entry.startsWith(prefix)).map((entry) => entry.slice(prefix.length))
  return [...new Set([...Object.keys(generalPresets(algorithm, environment, game)), ...own])]
}

/**
 * The network that `algorithm` builds from a preset's plan for the spaces of an environment in its wrappers (made once with
 * `options`, to see them).
 * Throws `algorithm`, `unknown_environment`, and `action_space` where the algorithm cannot act.
 */
export function presetNetwork(
  algorithm: string,
  plan: NetworkPlan,
  environment: string,
  options: Readonly<Record<string, unknown>>,
  wrappers: readonly WrapperUse[] = [],
): NetworkSpec {
  const made = wrapVector(makeVectorEnv(environment, 1, options), wrappers)
  try {
    return networkFor(algorithm, plan, made)
  } finally {
    made.close()
  }
}

export function hasBoundedActions(space: Space): boolean {
  return space.kind === 'box' && actionBounds(space).every((bounds) => bounds !== null)
}

/** `presetNetwork` for spaces that are known. */
export function networkFor(
  algorithm: string,
  plan: NetworkPlan,
  { observationSpace, actionSpace }: Pick<VectorEnvironment, 'observationSpace' | 'actionSpace'>,
): NetworkSpec {
  const { network, actions } = algorithmNamed(algorithm)
  // First, since an algorithm may have a more helpful message than the one below.
  const spec = network(plan, observationSpace, actionSpace)
  if (actions === 'any' || (actions === 'discrete' ? actionSpace.kind === 'discrete' : hasBoundedActions(actionSpace))) return spec
  const supported = actions === 'discrete' ? 'discrete actions' : 'continuous actions with finite bounds'
  const message = `${algorithm} supports only ${supported}, and this environment has others; use ${DEFAULT_ALGORITHM}.`
  throw new GrapevineError('action_space', 'local', message)
}
