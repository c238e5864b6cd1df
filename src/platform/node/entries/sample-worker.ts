/** Entry point of the thread that plays a run's sample once. It runs at the learner's low priority, and closes its instance when it exits. */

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
