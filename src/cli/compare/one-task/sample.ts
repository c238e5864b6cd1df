/** Records and plays the sample (envs/rehearsal/sample) by which a comparison recognises its environment, in its own process and in those of its runs. */
import { join, resolve } from 'node:path'
import { CLOCK_TICK_MS } from '../../../daemon/sample/limits.ts'
import { COPIES_FOLDER } from '../../../envs/identity/role.ts'
import { namedSource } from '../../../envs/identity/source.ts'
import type { Play } from '../../../envs/rehearsal/sample/play.ts'
import { checkSample, type Found, type PlayApart, recordSample } from '../../../envs/rehearsal/sample/trials.ts'
import { samplePlayer } from '../../../platform/node/preflight/sample-thread.ts'
import type { OwnModule } from '../../../ports/learner-settings.ts'
import { environmentOptionsOf, type Placed } from '../../../sim/compare/cell.ts'
import { systemClock } from '../../../util/system-clock.ts'

/** An environment as the comparison has loaded it. A plain Gymnasium id has no module. */
export interface Named {
  readonly id: string
  readonly module: OwnModule | undefined
}

/** Plays the environment with the file and the arguments of `cell`. A file that a play would empty is first copied into `folder`. */
export function playerOf({ id, module }: Named, cell: Placed, folder: string, signal?: AbortSignal): PlayApart {
  const isFile = namedSource(cell.env)?.kind !== 'python-id'
  const modules = module === undefined ? [] : [isFile ? { ...module, file: resolve(cell.env), idInRun: id } : module]
  const use = { role: 'check', yields: false, copies: join(folder, COPIES_FOLDER) } as const
  return samplePlayer(modules, { id, options: environmentOptionsOf(cell), use }, signal)
}

/** Resolves with null if the environment cannot be played. Its runs then report the cause. */
export function newSample(player: PlayApart): Promise<Play | null> {
  return recordSample(player, []).then(
    ({ play }) => play,
    () => null,
  )
}

export function replayed(player: PlayApart, sample: Play): Promise<Found | 'same' | 'unplayable'> {
  return checkSample(player, sample, () => systemClock.sleep(CLOCK_TICK_MS)).catch(() => 'unplayable' as const)
}
