/** The client that plays a run's sample once, at the learner's low priority. */

import { fileDigest } from '../../../envs/identity/files/digest.ts'
import { DIGEST_DIGITS } from '../../../envs/identity/files/limits.ts'
import { sourceOf } from '../../../envs/identity/source.ts'
import { registerOwnModule } from '../../../envs/loading/own-module.ts'
import { dedicateThread } from '../../../envs/loading/records/guard.ts'
import { loadBridgeAhead } from '../../../envs/python/life/bridge-thread.ts'
import type { Play } from '../../../envs/rehearsal/sample/play.ts'
import { playOnce, type SampleJob } from '../../../envs/rehearsal/sample/play-once.ts'
import { controlChance } from '../../../envs/rehearsal/seeded-chance.ts'
import type { OwnModule } from '../../../ports/learner-settings.ts'
import { LEARNER_NICENESS } from '../limits.ts'
import { lowerPriority } from '../priority.ts'
import { enter } from './progress.ts'

export function calls(progress: Int32Array) {
  const chance = controlChance()
  lowerPriority(LEARNER_NICENESS)
  return {
    async play(modules: readonly OwnModule[], job: SampleJob): Promise<Play> {
      if (sourceOf(job.id).inPython) loadBridgeAhead()
      dedicateThread(job.use, job.options)
      enter(progress, 'import')
      for (const module of modules) await registerOwnModule(module)
      enter(progress, 'check')
      return playOnce(job, { nowMs: () => performance.now(), chance })
    },
    digests: (paths: readonly string[]): string[] => paths.map((path) => fileDigest(path).slice(0, DIGEST_DIGITS)),
  }
}
