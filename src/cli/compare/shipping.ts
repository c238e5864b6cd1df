/** Lists what a copy of a comparison's environment needs, as on a host, and adapts each run to the place in which it runs. */

import { namedSource } from '../../envs/identity/source.ts'
import { tooLargeText } from '../../envs/loading/listed-folders.ts'
import type { Place } from '../../launch/slots/machines.ts'
import { mergedTask } from '../../launch/slots/merged-task.ts'
import { type Task, taskOf } from '../../launch/task.ts'
import type { PeerFlags } from '../../session/flags.ts'
import { ENVIRONMENT_PREFIX } from '../../settings/assignments.ts'
import { type Host, hasRemote, REQUIREMENTS_NEED_HOSTS, VARIABLES_NEED_HOSTS } from '../../settings/machines/hosts.ts'
import { readVariables } from '../../settings/readers.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { environmentKey, type Placed } from '../../sim/compare/cell.ts'
import { type Given, read } from '../../sim/compare/grid.ts'
import { usageError } from '../../util/errors.ts'
import { applyFinding } from '../../util/findings/apply.ts'

export class Shipping {
  readonly #hosts: readonly Host[]
  readonly #forHosts: Pick<PeerSettings, 'requirements' | 'envVars'>
  /** What a copy needs for each combination of the environment's arguments. */
  readonly #tasks = new Map<string, Task>()

  /** Throws `usage` for a flag that needs other machines, if there are none. */
  constructor(given: Given, hosts: readonly Host[]) {
    const { requirements, 'env-vars': variables } = given
    if (!hasRemote(hosts) && requirements !== undefined) throw usageError(REQUIREMENTS_NEED_HOSTS)
    if (!hasRemote(hosts) && variables !== undefined) throw usageError(VARIABLES_NEED_HOSTS)
    this.#hosts = hosts
    this.#forHosts = {
      ...(requirements !== undefined && { requirements: String(requirements) }),
      ...(variables !== undefined && { envVars: read('env-vars', readVariables(variables)) }),
    }
  }

  /** The files of all runs. Null if no host is another machine. */
  get task(): Task | null {
    return hasRemote(this.#hosts) ? mergedTask([...this.#tasks.values()]) : null
  }

  /** The files of `cell`, which must have been added. */
  taskOf(cell: Placed): Task {
    return this.#tasks.get(environmentKey(cell))!
  }

  /** Collects the files of `cell`, whose environment is loaded and has these `settings`. */
  async add(cell: Placed, settings: PeerSettings): Promise<void> {
    if (this.#tasks.has(environmentKey(cell))) return
    const task = await taskOf({ ...settings, ...this.#forHosts, hosts: this.#hosts }, process.cwd())
    for (const path of task.tooLarge) applyFinding('folder_not_copied', tooLargeText(path), { accepted: settings.accept }, () => undefined)
    this.#tasks.set(environmentKey(cell), task)
  }

  /** `cell` with the paths and the interpreter of `place`. */
  placed<C extends Placed>(cell: C, { python, isCopy }: Place): C {
    if (!isCopy) return python && namedSource(cell.env)?.inPython ? { ...cell, flags: { ...cell.flags, 'set.env.python': python } } : cell
    const { env = cell.env, set } = this.taskOf(cell).flags(python, true)
    const own = Object.entries(Object(set)).filter(([name]) => name.startsWith(ENVIRONMENT_PREFIX))
    // This machine's interpreter means nothing on a host.
    const { 'set.env.python': here, ...flags } = cell.flags
    const kept = here === undefined || namedSource(cell.env)?.inPython ? flags : cell.flags
    return {
      ...cell,
      env: String(env),
      flags: { ...kept, ...Object.fromEntries(own.map(([name, value]) => [`set.${name}`, String(value)])) },
    }
  }

  /** The `--include` of a run in a copy, or undefined if it has none. */
  included(cell: Placed): unknown {
    return this.taskOf(cell).flags(undefined, true).include
  }
}

/** A command `start` with these flags. */
export function startFlags(settings: PeerFlags['settings']): PeerFlags {
  const given = Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== undefined))
  return { words: [], faults: [], config: null, quiet: false, verbose: false, json: false, dryRun: false, settings: given }
}
