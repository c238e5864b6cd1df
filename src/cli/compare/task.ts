/** Plans or runs one simulation of a comparison in this process, after registering its environment if that is a custom one. */

import { namedSource } from '../../envs/identity/source.ts'
import { awaitingIfNeeded, loadOwnModule } from '../../envs/loading/own-module.ts'
import type { BrokenRule } from '../../learn/evaluate/broken.ts'
import type { OwnModule } from '../../ports/learner-settings.ts'
import { surveyedSimulation } from '../../session/simulation.ts'
import { earlyOptions } from '../../settings/assignments.ts'
import { type Baselines, playBaselines } from '../../sim/compare/baselines.ts'
import { assignmentsOf, type Cell, type CellPlan, type CellResult, environmentKey, planCell, runCell } from '../../sim/compare/cell.ts'

/**
 * Plans a simulation without running it. A custom environment is surveyed first, so that it gets the network and wrappers of a real run.
 * Throws a GrapevineError if the environment or the settings are invalid.
 */
export async function planHere(cell: Cell): Promise<CellPlan> {
  const { id, module } = await environmentOf(cell)
  const plan = await awaitingIfNeeded(() => planCell(cell, id))
  return { ...plan, settings: await surveyedSimulation(plan.settings, module) }
}

export async function runHere(cell: Cell, finalEpisodes = 0, broken?: BrokenRule): Promise<CellResult> {
  const plan = await planHere(cell)
  return awaitingIfNeeded(() => runCell(cell, plan, finalEpisodes, broken))
}

/**
 * Plays the baselines (random and constant actions) in each environment of `cells`, and returns those with the highest return. The
 * environments differ if `--vary` names an option of the environment.
 */
export async function baselinesHere(cells: readonly Cell[]): Promise<Baselines> {
  const all: Baselines[] = []
  for (const [cell] of Map.groupBy(cells, environmentKey).values()) {
    const { id } = await environmentOf(cell!)
    all.push(await awaitingIfNeeded(() => playBaselines(planCell(cell!, id), cell!)))
  }
  return all.reduce((highest, each) => (each.bar > highest.bar ? each : highest))
}

async function environmentOf({ env, flags }: Cell): Promise<{ readonly id: string; readonly module?: OwnModule }> {
  if (namedSource(env) === null) return { id: env }
  return loadOwnModule(env, earlyOptions([assignmentsOf(flags)], env))
}
