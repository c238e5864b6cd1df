/**
 * Entry point of the thread that finds the files that a custom environment module uses. The thread imports the module, creates and resets
 * one instance, and reports which files were imported and read.
 */

import { workerData } from 'node:worker_threads'
import { withoutTrials } from '../../../envs/contract/options/trials.ts'
import { asProgram } from '../../../envs/host/life/instances.ts'
import { ENDED, type Link, OPENING, respond, setLife } from '../../../envs/host/threads/link.ts'
import { TRACKING_ATTEMPTS } from '../../../envs/identity/files/limits.ts'
import { glanceAt } from '../../../envs/loading/glance.ts'
import { moduleParts, registerModule } from '../../../envs/loading/register.ts'
import { importOwn } from '../../../envs/loading/sources.ts'
import { type FilesJob, watchUsedFiles } from '../../../envs/loading/used-files.ts'
import { makeVectorEnv } from '../../../envs/registry.ts'

const { file, options, isRemote, ...link } = workerData as FilesJob & Link

process.on('exit', () => setLife(link, ENDED))

const usedFiles = watchUsedFiles(file)
// Register the module as having no action masks, so that no episode is played to detect them.
const { exported } = await asProgram(file, () => importOwn(file))
const id = registerModule(file, exported, '1', false)
for (let attempt = 0; attempt < TRACKING_ATTEMPTS; attempt++)
  if (await (isRemote ? createsAndResetsAsync(attempt) : createsAndResets(attempt))) break
respond(link, { id: OPENING, value: usedFiles() })
// Exit explicitly, because the environment may have left timers that would keep the thread alive.
process.exit()

/** Creates, resets and closes one instance, so that it opens its files. Returns false if the environment throws. */
function createsAndResets(seed: number): boolean {
  try {
    const environment = makeVectorEnv(id, 1, withoutTrials(options))
    try {
      environment.reset(seed, new Float32Array(environment.count * environment.observationSpace.low.length))
    } finally {
      environment.close()
    }
    return true
  } catch {
    // The training instances will report this error. The files seen so far are still useful, because they may show its cause.
    return false
  }
}

/**
 * Like `createsAndResets`, for an asynchronous module. The instance is created in this thread, because files that another thread opens
 * would not be recorded.
 */
function createsAndResetsAsync(seed: number): Promise<boolean> {
  return glanceAt(file, moduleParts(file, exported).make, options, seed).then(Boolean, () => false)
}
