/** Entry point of the thread that plays a run's sample once. It runs at the learner's low priority, and closes its instance when it exits. */

import { fileDigest } from '../../../envs/files/digest.ts'
import { DIGEST_DIGITS } from '../../../envs/files/limits.ts'
import { loadBridgeAhead } from '../../../envs/python/life/bridge-thread.ts'
import type { Play } from '../../../envs/sample/play.ts'
import { playOnce, type SampleJob } from '../../../envs/sample/play-once.ts'
import { sourceOf } from '../../../envs/source.ts'
import type { OwnModule } from '../../../ports/learner-settings.ts'
import { LEARNER_NICENESS } from '../limits.ts'
import { registerOwnModule } from '../modules/own-module.ts'
import { dedicateThread } from '../modules/records/guard.ts'
import { controlChance } from '../modules/seeded-chance.ts'
import { lowerPriority } from '../priority.ts'
import { serveCalls } from '../threads/serve-calls.ts'

const chance = controlChance()

const calls = {
  async play(modules: readonly OwnModule[], job: SampleJob): Promise<Play> {
    if (sourceOf(job.id).inPython) loadBridgeAhead()
    dedicateThread(job.use, job.options)
    for (const module of modules) await registerOwnModule(module)
    return playOnce(job, { nowMs: () => performance.now(), chance })
  },
  digests: (paths: readonly string[]): string[] => paths.map((path) => fileDigest(path).slice(0, DIGEST_DIGITS)),
}

export type SampleCalls = typeof calls

lowerPriority(LEARNER_NICENESS)
serveCalls(calls)
