/**
 * The settings of the evaluation environment: `--eval-env` and `--set evalEnv.NAME`. They are local to a peer, and are never part of the
 * manifest (the settings that all peers share).
 */
import { gymnasiumId, namedSource } from '../envs/identity/source.ts'
import { assignment, flag } from '../util/advice.ts'
import type { Flags } from '../util/shell/command.ts'
import type { Assigned } from './assignments.ts'
import type { Faults } from './faults.ts'
import type { GivenSettings } from './flags.ts'

export const EVAL_ENV_PREFIX = 'evalEnv.'

export interface EvalEnvSettings {
  /** The value of `--eval-env`. Without it, `evalEnvOptions` override the options of the training environment. */
  readonly evalEnv?: string | undefined
  /** The values of `--set evalEnv.NAME` as they were typed, by NAME. */
  readonly evalEnvOptions?: Assigned | undefined
}

export function hasEvalEnv({ evalEnv, evalEnvOptions }: EvalEnvSettings): boolean {
  return evalEnv !== undefined || evalEnvOptions !== undefined
}

/** Whether `--eval-env` names the user's own code. */
export function hasCustomEvalEnv({ evalEnv }: EvalEnvSettings): boolean {
  return evalEnv !== undefined && namedSource(evalEnv) !== null && gymnasiumId(evalEnv) === null
}

/** The values of `evalEnv.NAME`, renamed to `env.NAME`, as they apply to the evaluation environment. */
export function evalEnvSet(assigned: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
  const own = Object.entries(assigned).filter(([name]) => name.startsWith(EVAL_ENV_PREFIX))
  return Object.fromEntries(own.map(([name, value]) => [name.replace(EVAL_ENV_PREFIX, 'env.'), value]))
}

export function withoutEvalEnv(assigned: Assigned = {}): Assigned {
  return Object.fromEntries(Object.entries(assigned).filter(([name]) => !name.startsWith(EVAL_ENV_PREFIX)))
}

/**
 * Reads the settings of the evaluation environment, and adds a fault for each other setting that prevents evaluations. `isOwnLoop` is true
 * if the user's program steps the environment.
 */
export function readEvalEnv(given: GivenSettings, assigned: Assigned, isOwnLoop: boolean, faults: Faults): EvalEnvSettings {
  const evalEnv = given['eval-env']
  const names = Object.keys(assigned).filter((name) => name.startsWith(EVAL_ENV_PREFIX))
  if (evalEnv === undefined && names.length === 0) return {}
  const obstacles = [
    [given['eval-every'] === 0, `${flag('eval-every', 0)} turns them off; leave one of the two out`],
    [given.observe && given.hosts === undefined, `a peer with ${flag('observe', true)} makes none; leave one of the two out`],
    [given.search, `${flag('search')} scores its candidates in the training environment; leave one of the two out`],
    [isOwnLoop, 'there are none where your own loop steps the environment; evaluate there'],
  ] as const
  const subject = evalEnv === undefined ? assignment(names[0]!) : flag('eval-env')
  for (const [holds, why] of obstacles) if (holds) faults.add('usage', `${subject} is for evaluations, and ${why}.`)
  const evalEnvOptions = Object.fromEntries(names.map((name) => [name.slice(EVAL_ENV_PREFIX.length), assigned[name]!]))
  return { ...(evalEnv !== undefined && { evalEnv }), ...(names.length > 0 && { evalEnvOptions }) }
}

/** Puts `evalEnv.` before each option's name, as `--set` writes it. */
export function prefixed<Value>(options: Readonly<Record<string, Value>>): Readonly<Record<string, Value>> {
  return Object.fromEntries(Object.entries(options).map(([name, value]) => [EVAL_ENV_PREFIX + name, value]))
}

/** Returns `flags` with `--eval-env` and the `--set evalEnv.NAME` values added, so that a command gets the same evaluation environment. */
export function withEvalEnvFlags(flags: Flags, { evalEnv, evalEnvOptions = {} }: EvalEnvSettings): Flags {
  const own = Object.entries(prefixed(evalEnvOptions)).map(([name, value]) => `${name}=${value}`)
  return { ...flags, 'eval-env': evalEnv, set: [...[flags.set ?? []].flat().map(String), ...own] }
}
