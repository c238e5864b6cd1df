/**
 * Classifies environments by where their code comes from. `sourceOf` classifies an id from a run's manifest (its shared settings);
 * `namedSource` classifies the value of `--env`, which only a user of this machine gives. Use these two functions instead of testing a
 * prefix or an extension. The files of a custom environment depend on its arguments, so its registry entry lists them
 * (`EnvironmentSpec.files`).
 */

import { BUILTIN } from '../builtin/catalogue.ts'
import { seedsFrom } from '../contract/seeds.ts'

export interface EnvSource {
  /**
   * A `module` is a custom environment from a JavaScript or TypeScript file, or from `registerEnv`. A `program` environment is stepped by
   * the user's own program, so Grapevine cannot play or evaluate episodes in that environment.
   */
  readonly kind: 'builtin' | 'module' | 'python-file' | 'python-id' | 'program'
  /** True if the environment runs in Python child processes, and its arguments are Python values. */
  readonly inPython: boolean
  /**
   * True if Grapevine's own code implements the vector form: a built-in environment, or the bridge to Python. That form needs no fault
   * recovery wrapper, and a thread can create it without importing a user's module.
   */
  readonly bundled: boolean
  /** The flag that a joining peer needs to run the environment. A custom Python id also needs `--env` (identity/arguments/arguments.ts). */
  readonly joinFlag: '--allow-python' | '--env' | null
}

const BUILT_IN: EnvSource = { kind: 'builtin', inPython: false, bundled: true, joinFlag: null }
const MODULE: EnvSource = { kind: 'module', inPython: false, bundled: false, joinFlag: '--env' }
const PYTHON_FILE: EnvSource = { kind: 'python-file', inPython: true, bundled: true, joinFlag: '--env' }
const PYTHON_ID: EnvSource = { kind: 'python-id', inPython: true, bundled: true, joinFlag: '--allow-python' }
const PROGRAM: EnvSource = { kind: 'program', inPython: false, bundled: false, joinFlag: '--env' }

const PYTHON_PREFIX = 'gym:'
const PROGRAM_PREFIX = 'program:'

/**
 * The suffix of a loaded evaluation environment's id. Without the suffix, that environment would replace a training environment whose file
 * has the same name.
 */
export const EVAL_ID_SUFFIX = ':eval'

/** Ids that stand for a user's code in this thread. */
const custom = new Set<string>()

/**
 * Records whether `id` stands for a user's code in this thread: a registered factory, which may replace a built-in one, or a Python file.
 */
export function markCustom(id: string, isCustom = true): void {
  if (isCustom) custom.add(id)
  else custom.delete(id)
}

/**
 * Classifies an environment id. An id that is unknown in this thread counts as a custom JavaScript environment (`module`), since no other
 * source could supply that id.
 */
export function sourceOf(id: string): EnvSource {
  if (id.startsWith(PYTHON_PREFIX)) return custom.has(id) ? PYTHON_FILE : PYTHON_ID
  if (id.startsWith(PROGRAM_PREFIX)) return PROGRAM
  return !custom.has(id) && BUILTIN.some((spec) => spec.id === id) ? BUILT_IN : MODULE
}

/**
 * The kind of source that a value of `--env`, or `OwnModule.file`, asks to load. Null if the value is just the id of a registered
 * environment.
 */
export function namedSource(env: string): EnvSource | null {
  if (env.endsWith('.py')) return PYTHON_FILE
  if (env.startsWith(PYTHON_PREFIX)) return PYTHON_ID
  if (lentName(env) !== null) return MODULE
  // A .json file describes the spaces of an environment that the user's own program steps.
  if (env.endsWith('.json')) return PROGRAM
  return /^(\.{0,2}\/|[A-Za-z]:\\)|\.m?[jt]s$/.test(env) ? MODULE : null
}

/**
 * A user's program can pass an environment as a class or function instead of a file, and "lend" it to other threads, which call it remotely
 * (envs/loading/remote/lending.ts). This matches the placeholder that replaces the file name of such an environment. The capture
 * group is the environment's name.
 */
export const LENT_FILE = /<([\w.:/-]+) \d+\.\d+>/

/** The placeholder file name for an environment that has no file (see LENT_FILE). `loan` must be unique in this process. */
export function lentFile(name: string, loan: `${number}.${number}`): string {
  return `<${name} ${loan}>`
}

/** The environment's name in a placeholder from `lentFile`, or null if `file` is a real path. */
export function lentName(file: string): string | null {
  const found = LENT_FILE.exec(file)
  return found?.[0] === file ? found[1]! : null
}

/**
 * How long one step may take before its thread counts as hung. There is no limit for Python, whose processes the bridge replaces after
 * their own deadline, or for a program, which steps at its own pace.
 */
export function stepPatienceMs(id: string, usualMs: number): number {
  const source = sourceOf(id)
  return source.inPython || source === PROGRAM ? Number.POSITIVE_INFINITY : usualMs
}

/** The id of an environment that the user's own program steps. */
export function programId(name: string): string {
  return PROGRAM_PREFIX + name
}

/**
 * The id as Gymnasium registers it, without "gym:". Returns null unless `id` has the only form that a run's shared settings allow: a name
 * with a version, and no module or path.
 */
export function gymnasiumId(id: string): string | null {
  return /^gym:([A-Za-z0-9/_-]+-v\d+)$/.exec(id)?.[1] ?? null
}

/** The number from which the environment `id` counts its seeds. A built-in environment hashes its seed itself, as NumPy does. */
export function seedFor(id: string, seed: number): number {
  return sourceOf(id).kind === 'builtin' ? seed : seedsFrom(seed)
}
