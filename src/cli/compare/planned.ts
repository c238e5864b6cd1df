/** Plans the ordinary runs of a comparison as `start` would, so that a wrong setting is refused before any run begins. */

import { join } from 'node:path'
import { LOCAL_OPTIONS } from '../../envs/identity/privacy/arguments.ts'
import { namedSource } from '../../envs/identity/source.ts'
import { unnamedInFiles } from '../../envs/loading/unnamed-options.ts'
import { findEnvironment } from '../../envs/registry.ts'
import { shortDigest } from '../../launch/tree.ts'
import { requireFits } from '../../learn/footprint.ts'
import { explainRun } from '../../peer/joining/create.ts'
import { defaultMemoryLimit } from '../../platform/node/memory-watchdog.ts'
import { systemRandom } from '../../platform/node/random.ts'
import type { Io } from '../../session/io.ts'
import { withStartSettings } from '../../session/launch.ts'
import { programOf } from '../../session/program-words.ts'
import type { NewRun } from '../../settings/new-run.ts'
import type { Given } from '../../sim/compare/grid.ts'
import type { RunCell } from '../../sim/compare/ordinary.ts'
import type { Entry } from '../../sim/compare/rankings.ts'
import { applyFinding } from '../../util/findings/apply.ts'
import { commandLine } from '../../util/shell/command.ts'
import { sortedJson } from '../../util/sorted-json.ts'
import { POLICY_FILE } from '../limits.ts'
import type { KnownTasks, Tasks } from './one-task/tasks.ts'
import { hiddenIn, sealedCell, shownCell } from './sealed-cell.ts'
import { flagsOfRun, type RunOrder } from './trained.ts'

export interface PlannedRun extends Entry {
  /** The run with its private arguments. */
  readonly plain: RunCell
  /** The names of those arguments. */
  readonly hidden: readonly string[]
  /** The run as the results file has it. */
  readonly stored: RunCell
}

export interface Planning {
  readonly given: Given
  readonly local: RunOrder['local']
  /** The folder that gets the runs' data folders. */
  readonly folder: string
  readonly tasks: Tasks
  readonly io: Io
}

/**
 * Throws the errors with which `start` would refuse a setting. Otherwise it resolves with a function that lists the runs, once their tasks
 * are known.
 */
export async function planRuns(
  cells: readonly RunCell[],
  { given, local, folder, tasks, io }: Planning,
): Promise<(known: KnownTasks) => PlannedRun[]> {
  const keyOf = ({ flags }: RunCell): string => JSON.stringify(flags)
  const distinct = [...new Map(cells.map((cell) => [keyOf(cell), cell])).values()]
  const all = distinct.map((cell) => flagsOfRun({ cell, local }))
  const plans = new Map(
    await withStartSettings(all, io, async (settings, i) => {
      const { newRun } = settings.run as { readonly newRun: NewRun }
      const { plan } = explainRun(newRun, systemRandom, '', settings)
      requireFits(plan, settings, defaultMemoryLimit())
      // Each run gives the warnings itself, so only a refusal counts here.
      for (const { code, message } of unnamedInFiles(
        findEnvironment(newRun.environment, newRun.environmentOptions),
        newRun.environmentOptions,
      ))
        applyFinding(code, message, { accepted: settings.accept }, () => undefined)
      await tasks.add(distinct[i]!, settings)
      return [keyOf(distinct[i]!), { newRun, version: plan.environment!.version }] as const
    }),
  )
  return (known) => {
    const taskOf = (cell: RunCell): string => known.of(cell)?.record.id ?? shortDigest(plans.get(keyOf(cell))!.version)
    return cells.map((plain): PlannedRun => {
      const { algorithm, environment } = plans.get(keyOf(plain))!.newRun
      const hidden = hiddenIn(plain, known.of(plain)?.named)
      const named = { ...withoutLocalOptions(plain), env: environment, task: taskOf(plain) }
      const [stored, cell] = [sealedCell(named, hidden), shownCell(named, hidden, given, taskOf(cells[0]!))]
      const dataDir = join(folder, `${algorithm}-seed${cell.seed}-${shortDigest(identityOf(stored))}`)
      const policyFile = join(dataDir, POLICY_FILE)
      const exportCommand = commandLine(['export', policyFile], { out: 'policy.onnx' }).replace('grapevine', () => programOf(io))
      return { plain, hidden, stored, cell, algorithm, dataDir, policyFile, exportCommand }
    })
  }
}

/** Two stored cells have the same training if they have the same identity. Their scores may have different numbers of episodes. */
export function identityOf({ episodes: _, ...cell }: RunCell): string {
  return sortedJson(cell)!
}

/** `cell` without the arguments that only say how Python runs on this machine. */
function withoutLocalOptions(cell: RunCell): RunCell {
  const isLocal = (name: string) => namedSource(cell.env)?.inPython && LOCAL_OPTIONS.some((option) => name === `set.env.${option}`)
  return { ...cell, flags: Object.fromEntries(Object.entries(cell.flags).filter(([name]) => !isLocal(name))) }
}
