/** Plans the ordinary runs of a comparison as `start` would, so that a wrong setting is refused before any run begins. */

import { join } from 'node:path'
import { LOCAL_OPTIONS } from '../../envs/privacy/arguments.ts'
import { findEnvironment } from '../../envs/registry.ts'
import { namedSource } from '../../envs/source.ts'
import { shortDigest } from '../../launch/tree.ts'
import { requireFits } from '../../learn/footprint.ts'
import { explainRun } from '../../peer/joining/create.ts'
import { defaultMemoryLimit } from '../../platform/node/memory-watchdog.ts'
import { unnamedInFiles } from '../../platform/node/modules/unnamed-options.ts'
import { systemRandom } from '../../platform/node/random.ts'
import type { Io } from '../../session/io.ts'
import { withStartSettings } from '../../session/launch.ts'
import { programOf } from '../../session/program-words.ts'
import type { NewRun } from '../../settings/new-run.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import type { Given } from '../../sim/compare/grid.ts'
import type { RunCell } from '../../sim/compare/ordinary.ts'
import type { Entry } from '../../sim/compare/rankings.ts'
import { applyFinding } from '../../util/findings/apply.ts'
import { commandLine } from '../../util/shell/command.ts'
import { sortedJson } from '../../util/sorted-json.ts'
import { POLICY_FILE } from '../limits.ts'
import { privacyOf, sealedCell } from './sealed-cell.ts'
import type { Shipping } from './shipping.ts'
import { flagsOfRun, type RunOrder } from './trained.ts'

export interface PlannedRun extends Entry {
  /** The run with its private arguments. */
  readonly plain: RunCell
  /** The names of those arguments. */
  readonly hidden: readonly string[]
  /** The settings with which `start` would run its setting on this machine. */
  readonly settings: PeerSettings
}

export interface Planning {
  readonly given: Given
  readonly local: RunOrder['local']
  /** The folder that gets the runs' data folders. */
  readonly folder: string
  readonly shipping: Shipping
  readonly io: Io
}

/** The runs, and the comparison's command without private values. Throws the errors with which `start` would refuse a setting. */
export async function planRuns(
  cells: readonly RunCell[],
  { given, local, folder, shipping, io }: Planning,
): Promise<{ readonly runs: PlannedRun[]; readonly command: string }> {
  const keyOf = ({ flags }: RunCell): string => JSON.stringify(flags)
  const distinct = [...new Map(cells.map((cell) => [keyOf(cell), cell])).values()]
  const all = distinct.map((cell) => flagsOfRun({ cell, local }))
  const plans = new Map(
    await withStartSettings(all, io, async (settings, i) => {
      const { newRun } = settings.run as { readonly newRun: NewRun }
      const { plan } = explainRun(newRun, systemRandom, '', settings)
      requireFits(plan, settings, defaultMemoryLimit())
      const task = shortDigest(JSON.stringify([plan.environment?.version, plan.environment?.files]))
      // Each run gives the warnings itself, so only a refusal counts here.
      for (const { code, message } of unnamedInFiles(
        findEnvironment(newRun.environment, newRun.environmentOptions),
        newRun.environmentOptions,
      ))
        applyFinding(code, message, { accepted: settings.accept }, () => undefined)
      await shipping.add(distinct[i]!, settings)
      const [module] = settings.modules
      const privacy = privacyOf(given, module ? { id: newRun.environment, module } : null)
      return [keyOf(distinct[i]!), { settings, newRun, task, ...privacy }] as const
    }),
  )
  const runs = cells.map((plain): PlannedRun => {
    const { settings, newRun, task, hidden } = plans.get(keyOf(plain))!
    const cell = storedCell(plain, { env: newRun.environment, task }, hidden)
    const dataDir = join(folder, `${newRun.algorithm}-seed${cell.seed}-${shortDigest(identityOf(cell))}`)
    const policyFile = join(dataDir, POLICY_FILE)
    const exportCommand = commandLine(['export', policyFile], { out: 'policy.onnx' }).replace('grapevine', () => programOf(io))
    return { plain, hidden, settings, cell, algorithm: newRun.algorithm, dataDir, policyFile, exportCommand }
  })
  return { runs, command: plans.get(keyOf(cells[0]!))!.command }
}

/** Two stored cells are the same run if they have the same identity. */
export function identityOf(cell: RunCell): string {
  return sortedJson(cell)!
}

/**
 * The cell as the results file has it. The environment is `named` by its id and by a digest of its files, data files included. Private arguments are sealed,
 * and those that only say how Python runs on this machine are left out.
 */
function storedCell(cell: RunCell, named: Pick<RunCell, 'env' | 'task'>, hidden: readonly string[]): RunCell {
  const isLocal = (name: string) => namedSource(cell.env)?.inPython && LOCAL_OPTIONS.some((option) => name === `set.env.${option}`)
  const flags = Object.fromEntries(Object.entries(cell.flags).filter(([name]) => !isLocal(name)))
  return sealedCell({ ...cell, ...named, flags }, hidden)
}
