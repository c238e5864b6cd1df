/**
 * The part that the command `simulate` and the library's `simulate` share. It checks a simulation's environment in the same way as `train`
 * does, and checks that the swarm fits in memory.
 */
import { getHeapStatistics } from 'node:v8'
import { withSurvey } from '../daemon/surveyed.ts'
import { defaultMemoryLimit } from '../platform/node/memory-watchdog.ts'
import type { OwnModule } from '../ports/learner-settings.ts'
import { type Room, requireSwarmFits } from '../sim/memory.ts'
import type { SimulateSettings } from '../sim/options.ts'

/** The share of V8's heap limit that long-lived objects can fill. The rest is for the young generation, and for garbage. */
const USABLE_HEAP_SHARE = 0.6

/** The memory that this process has left for a simulation. */
export function roomHere(): Room {
  const heap = getHeapStatistics()
  return {
    bytes: defaultMemoryLimit() - process.memoryUsage.rss(),
    heapBytes: USABLE_HEAP_SHARE * heap.heap_size_limit - heap.used_heap_size,
  }
}

/**
 * Adds the survey of a custom environment (daemon/surveyed.ts) to the settings. The measured step time is left out, so that the simulation
 * is reproducible. `module` is the environment's file, if it has one. Throws `too_much_memory` if the swarm cannot fit in memory.
 */
export async function surveyedSimulation(settings: SimulateSettings, module: OwnModule | undefined): Promise<SimulateSettings> {
  const { run } = await withSurvey({
    ...settings.peer,
    modules: module === undefined ? [] : [module],
    deterministic: true,
    peersHere: settings.nodes,
  })
  const { survey } = run.newRun
  const newRun = survey ? { ...run.newRun, survey: { ...survey, stepMs: 0 } } : run.newRun
  const surveyed = { ...settings, peer: { ...settings.peer, run: { newRun } } }
  requireSwarmFits(surveyed, roomHere())
  return surveyed
}
