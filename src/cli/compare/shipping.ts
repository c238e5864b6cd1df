/** Brings the environment of a comparison to its hosts, and adapts each run to the machine on which it runs. */

import { namedSource } from '../../envs/source.ts'
import type { Place } from '../../launch/slots/machines.ts'
import { mergedTask } from '../../launch/slots/merged-task.ts'
import { type Task, taskOf } from '../../launch/task.ts'
import { tooLargeText } from '../../platform/node/modules/listed-folders.ts'
import type { PeerFlags } from '../../session/flags.ts'
import type { Io } from '../../session/io.ts'
import { withStartSettings } from '../../session/launch.ts'
import { ENVIRONMENT_PREFIX } from '../../settings/assignments.ts'
import { type Host, hasRemote, REQUIREMENTS_NEED_HOSTS, VARIABLES_NEED_HOSTS } from '../../settings/machines/hosts.ts'
import { readVariables } from '../../settings/readers.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { type Cell, environmentAssignments, environmentKey } from '../../sim/compare/cell.ts'
import { type Given, read } from '../../sim/compare/grid.ts'
import { usageError } from '../../util/errors.ts'
import { applyFinding } from '../../util/findings/apply.ts'

type Placed = Pick<Cell, 'env' | 'flags'>

export class Shipping {
  readonly #hosts: readonly Host[]
  readonly #forHosts: Pick<PeerSettings, 'requirements' | 'envVars'>
  /** What hosts need for each combination of the environment's arguments. */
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
    return this.#tasks.size === 0 ? null : mergedTask([...this.#tasks.values()])
  }

  /** Collects the files of `cell`, whose environment is loaded and has these `settings`. */
  async add(cell: Placed, settings: PeerSettings): Promise<void> {
    if (!hasRemote(this.#hosts) || this.#tasks.has(environmentKey(cell))) return
    const task = await taskOf({ ...settings, ...this.#forHosts, hosts: this.#hosts }, process.cwd())
    for (const path of task.tooLarge) applyFinding('folder_not_copied', tooLargeText(path), { accepted: settings.accept }, () => undefined)
    this.#tasks.set(environmentKey(cell), task)
  }

  /** `cell` with the paths and the interpreter of `place`. */
  placed<C extends Placed>(cell: C, { python, isCopy }: Place): C {
    if (!isCopy) return python && namedSource(cell.env)?.inPython ? { ...cell, flags: { ...cell.flags, 'set.env.python': python } } : cell
    const { env = cell.env, set } = this.#tasks.get(environmentKey(cell))!.flags(python, true)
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

  /** The `--include` of a run on a host, or undefined if it has none. */
  included(cell: Placed): unknown {
    return this.#tasks.get(environmentKey(cell))!.flags(undefined, true).include
  }
}

/** A command `start` with these flags. */
export function startFlags(settings: PeerFlags['settings']): PeerFlags {
  const given = Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== undefined))
  return { words: [], faults: [], config: null, quiet: false, verbose: false, json: false, dryRun: false, settings: given }
}

/** The shipping of simulated runs, whose environments are loaded for that as `start` loads them. */
export async function shippingOf(cells: readonly Placed[], given: Given, hosts: readonly Host[], io: Io): Promise<Shipping> {
  const shipping = new Shipping(given, hosts)
  const distinct = hasRemote(hosts) ? [...new Map(cells.map((cell) => [environmentKey(cell), cell])).values()] : []
  const { include, exclude } = given
  const flagsOf = ({ env, flags }: Placed) => startFlags({ env, set: environmentAssignments(flags), include, exclude })
  if (distinct.length > 0) await withStartSettings(distinct.map(flagsOf), io, (settings, i) => shipping.add(distinct[i]!, settings))
  return shipping
}
