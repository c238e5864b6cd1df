/**
 * Registers a custom environment from the exports of a user's module, which the command line has imported. The module exports
 * `make(options)`, or has a class or such a function as its default export, or exports exactly one environment class. It may also export
 * `id`, `description`, `threshold`, `maxEpisodeSteps`, `players`, `opponents` and `makeVector`.
 */
import { GrapevineError } from '../../util/errors.ts'
import { factoryOf, isEnvironmentClass } from '../javascript/instance.ts'
import { type EnvironmentEntry, registerEnv } from '../registry.ts'

export type Exported = Readonly<Record<string, unknown>>

/**
 * Registers the environment that the module `file` exports, and returns its id (by default the file's name plus "-v0"). `version` should be
 * a digest of the file, so that only peers with an identical file can join. `masked` says whether the environment gives action masks, if
 * that is known. `known` has further fields for the registry entry, which the caller found out when it loaded the module. Throws
 * `environment_module`, naming the file and the problem.
 */
export function registerModule(
  file: string,
  exported: Exported,
  version: string,
  masked?: boolean,
  known: Pick<EnvironmentEntry, 'loadedVersion' | 'origin' | 'files' | 'inThreads' | 'players' | 'goals' | 'isRemote' | 'glimpse'> = {},
  idSuffix = '',
): string {
  const { id, ...parts } = moduleParts(file, exported)
  registerEnv(id + idSuffix, { version, ...parts, ...known, ...(masked === undefined ? {} : { masked }) })
  return id + idSuffix
}

/** What the module `file` exports, checked and with defaults. Throws `environment_module`. */
export function moduleParts(file: string, exported: Exported): EnvironmentEntry & { readonly id: string } {
  const {
    makeVector,
    players,
    id = idOf(file),
    description = `from ${file}`,
    threshold = null,
    maxEpisodeSteps = null,
  } = allExports(exported)
  const moduleError = (what: string): GrapevineError =>
    new GrapevineError('environment_module', 'local', `The module ${file} cannot serve as an environment: ${what}`, { file })
  const make = makerOf(exported)
  if (typeof make === 'string') throw moduleError(make)
  if (makeVector !== undefined && typeof makeVector !== 'function') throw moduleError('its export "makeVector" must be a function.')
  if (typeof id !== 'string') throw moduleError('its export "id" must be a text such as "Corridor-v0".')
  if (typeof description !== 'string') throw moduleError('its export "description" must be a text.')
  if (threshold !== null && !Number.isFinite(threshold)) throw moduleError('its export "threshold" must be a number or null.')
  if (maxEpisodeSteps !== null && !(Number.isInteger(maxEpisodeSteps) && (maxEpisodeSteps as number) >= 1))
    throw moduleError('its export "maxEpisodeSteps" must be an integer of at least 1, or null.')
  const { opponents } = allExports(exported)
  if (opponents !== undefined && !areOpponents(opponents))
    throw moduleError('its export "opponents" must be an object of functions, such as { first: (observation, mask) => mask.indexOf(1) }.')
  return {
    id,
    description,
    threshold: threshold as number | null,
    maxEpisodeSteps: maxEpisodeSteps as number | null,
    make,
    // The instances reject more than two players later, so the number is not checked here.
    ...(typeof players === 'number' ? { players: players as 1 | 2 } : {}),
    ...(opponents && { opponents }),
    ...(makeVector === undefined ? {} : { makeVector: makeVector as NonNullable<EnvironmentEntry['makeVector']> }),
  }
}

function areOpponents(value: unknown): value is EnvironmentEntry['opponents'] {
  return (
    typeof value === 'object' && value !== null && !Array.isArray(value) && Object.values(value).every((one) => typeof one === 'function')
  )
}

/** Merges the named exports with the members of the default export, which may be a class with static members or an object. */
function allExports(exported: Exported): Exported {
  const { default: main } = exported
  return typeof main === 'function' || (typeof main === 'object' && main !== null) ? { ...main, ...exported } : exported
}

/** The module's environment factory, or a sentence that says why it has none. */
function makerOf(exported: Exported): EnvironmentEntry['make'] | string {
  const { make = allExports(exported).make } = exported
  if (typeof make === 'function') return make as EnvironmentEntry['make']
  if (make !== undefined) return 'its export "make" must be a function that returns an environment.'
  const names = Object.keys(exported)
  const classes = names.map((name) => exported[name]).filter(isEnvironmentClass)
  const main = exported.default ?? (classes.length === 1 ? classes[0] : undefined)
  if (typeof main === 'function') return factoryOf(main) as EnvironmentEntry['make']
  const there = names.length === 0 ? 'nothing' : names.join(', ')
  return `it must export a function "make" that returns an environment, or a class as its default, but exports ${there}.`
}

/** "./envs/my-env.ts" becomes "my-env-v0". */
function idOf(file: string): string {
  const name = file.split(/[/\\]/).at(-1) ?? ''
  return `${name.replace(/\.[^.]*$/, '').replace(/[^A-Za-z0-9_.-]/g, '-')}-v0`
}
