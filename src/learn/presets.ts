/** Looks up presets: tuned settings per algorithm and environment, stored in data files with the result that each reached. */

import type { Space, VectorEnvironment } from '../envs/contract/types.ts'
import { sourceOf } from '../envs/identity/source.ts'
import { isGame } from '../envs/python/tasks/atari.ts'
import { describedVector } from '../envs/rehearsal/fit/described.ts'
import { actionBounds } from '../envs/wrappers/actions.ts'
import { type WrapperUse, wrapVector } from '../envs/wrappers/wrap.ts'
import type { NetworkSpec } from '../ports/model.ts'
import { GrapevineError } from '../util/errors.ts'
import type { Preset } from './algorithms/definition.ts'
import { algorithmNamed, DEFAULT_ALGORITHM } from './algorithms/registry.ts'
import type { NetworkPlan } from './networks/networks.ts'

/** The name of the default preset for an algorithm and an environment. */
export const DEFAULT_PRESET = 'default'

/**
 * The plain preset: an environment's tuned preset if it has one, and otherwise the algorithm as published, with fixed settings. For SAC it
 * is always the latter.
 */
export const CLASSIC_PRESET = 'classic'

/**
 * The name of the current general preset, which serves environments without a tuned preset. The user can choose it by this name even if
 * another preset is the default.
 */
export const MODERN_PRESET = 'modern'

/**
 * Used in place of the environment's id if a run has trials (`trialEpisodes`): several episodes that count as one, so that a recurrent
 * policy learns to adapt across them. No tuned preset suits such a run.
 */
export const TRIALS = 'trials'

/** Whether `algorithm` has a tuned preset called `name` for `environment`. Throws `algorithm`. */
export function hasPreset(algorithm: string, environment: string, name = DEFAULT_PRESET): boolean {
  return Object.hasOwn(algorithmNamed(algorithm).presets, entryOf(algorithm, environment, name))
}

function entryOf(algorithm: string, environment: string, name: string): string {
  const { presets, classicIsGeneral } = algorithmNamed(algorithm)
  const named = `${nativeId(environment)} ${name}`
  const isDefault = name === DEFAULT_PRESET || (name === CLASSIC_PRESET && !classicIsGeneral && !Object.hasOwn(presets, named))
  return isDefault ? nativeId(environment) : named
}

/** The general presets by name. */
function generalPresets(algorithm: string, environment: string, game = false): Readonly<Record<string, Preset>> {
  const { '*': modern, '* classic': classic, '* game': ofGames } = algorithmNamed(algorithm).presets
  if (game && ofGames !== undefined) return { [DEFAULT_PRESET]: ofGames, classic: ofGames }
  if (classic === undefined) return { [DEFAULT_PRESET]: modern, classic: modern }
  // A run with trials sizes its rollouts to hold whole trials (trial-plan.ts), so it does not use `modern`, which would choose the size
  // itself.
  if (environment === TRIALS) return { [DEFAULT_PRESET]: classic, classic }
  return { [DEFAULT_PRESET]: modern, classic, modern }
}

/**
 * The key under which an environment's presets are stored. A Gymnasium environment in Python shares the presets of the built-in environment
 * with the same id, and all Atari games share one entry.
 */
function nativeId(environment: string): string {
  return isGame(environment) ? 'Atari' : environment.replace(/^gym:/, '')
}

/**
 * The preset of `algorithm` for `environment` called `name`. Without a tuned one, the general preset is used, or with `game` the one for
 * turn-based games. Throws `algorithm`, and `unknown_preset` with a message that lists the choices.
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

/** With hindsight replay, replaces the general preset by the algorithm's preset for goals. Otherwise returns `usual`. */
export function forHindsight(algorithm: string, usual: Preset, hindsight: unknown): Preset {
  const { presets, classicIsGeneral } = algorithmNamed(algorithm)
  const { '*': modern, '* classic': classic, '* goals': ofGoals = usual } = presets
  const isGeneral = usual === modern || (usual === classic && !classicIsGeneral)
  return hindsight === true && isGeneral ? ofGoals : usual
}

/**
 * Adapts a preset to external agents, which act in the user's own program and which the learner sees as a single environment. The rollout
 * keeps its total number of steps.
 */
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
 * The network that `algorithm` builds from a preset's plan for a wrapped environment, which is created once with `options` to read its
 * spaces. Throws `algorithm`, `unknown_environment`, and `action_space` for unsupported actions.
 */
export function presetNetwork(
  algorithm: string,
  plan: NetworkPlan,
  environment: string,
  options: Readonly<Record<string, unknown>>,
  wrappers: readonly WrapperUse[] = [],
): NetworkSpec {
  return networkFor(algorithm, plan, wrapVector(describedVector(environment, options), wrappers))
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
  // Build the network before checking the actions, because the algorithm may throw a more helpful message than the one below.
  const spec = network(plan, observationSpace, actionSpace)
  if (actions === 'any' || (actions === 'discrete' ? actionSpace.kind === 'discrete' : hasBoundedActions(actionSpace))) return spec
  const supported = actions === 'discrete' ? 'discrete actions' : 'continuous actions with finite bounds'
  const message = `${algorithm} supports only ${supported}, and this environment has others; use ${DEFAULT_ALGORITHM}.`
  throw new GrapevineError('action_space', 'local', message)
}
