/** Prepares a client's thread for playing a run's policy. */

import { sourceOf } from '../../../envs/identity/source.ts'
import { dedicateThread } from '../../../envs/loading/records/guard.ts'
import { loadBridgeAhead } from '../../../envs/python/life/bridge-thread.ts'
import type { InstanceUse } from '../../../ports/files.ts'
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import { registerOwn } from '../own-network.ts'
import { inheritKernelRanking } from '../threads/kernel-ranking.ts'
import { enter } from './progress.ts'

export async function loadForPlaying(progress: Int32Array, settings: LearnerSettings, use: InstanceUse): Promise<void> {
  if (sourceOf(settings.environment.id).inPython) loadBridgeAhead()
  inheritKernelRanking()
  dedicateThread(use, settings.environment.options)
  enter(progress, 'import')
  await registerOwn(settings)
  enter(progress, 'check')
}
