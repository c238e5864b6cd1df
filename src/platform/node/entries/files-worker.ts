/**
 * Entry point of the thread that finds the files that a custom environment module uses. The thread imports the module, creates and resets
 * one instance, and reports which files were imported and read.
 */

import { realpathSync } from 'node:fs'
import { dirname } from 'node:path'
import { workerData } from 'node:worker_threads'
import { TRACKING_ATTEMPTS } from '../../../envs/files/limits.ts'
import type { UsedFiles } from '../../../envs/files/used.ts'
import { withoutFitOptions } from '../../../envs/fit/options.ts'
import { withIndex, withRole } from '../../../envs/indexed.ts'
import { asProgram } from '../../../envs/life/instances.ts'
import { claimIndex } from '../../../envs/life/threads.ts'
import { withoutMaxRows } from '../../../envs/max-rows.ts'
import type { AsyncEnvironment } from '../../../envs/module/declared.ts'
import { moduleParts, registerModule } from '../../../envs/module/module.ts'
import { makeVectorEnv } from '../../../envs/registry.ts'
import { withoutTrials } from '../../../envs/trials/option.ts'
import { seededRandom } from '../../../util/random.ts'
import { watchOpened } from '../modules/opened.ts'
import { guardFiles } from '../modules/records/guard.ts'
import { importOwn, isGrapevines, modulesOf } from '../modules/sources.ts'
import { ENDED, type Link, OPENING, respond, setLife } from '../modules/transport/protocol.ts'
import type { FilesJob } from '../modules/used-files.ts'

const { file, options, isRemote, ...link } = workerData as FilesJob & Link

process.on('exit', () => setLife(link, ENDED))

// Math.random is seeded, so that an environment that picks its first level at random opens the same file on every peer.
const random = seededRandom(0, 'files')
Math.random = () => random.uint32() / 2 ** 32

guardFiles()
const opened = watchOpened()
// Register the module as having no action masks, so that no episode is played to detect them.
const { exported } = await asProgram(file, () => importOwn(file))
const id = registerModule(file, exported, '1', false)
for (let attempt = 0; attempt < TRACKING_ATTEMPTS; attempt++)
  if (await (isRemote ? createsAndResetsAsync(attempt) : createsAndResets(attempt))) break
const named = realpathSync(file)
const seen = opened()
const read = seen.opened.filter((path) => !isGrapevines(path))
const value: UsedFiles = { ...seen, named, folder: dirname(named), modules: modulesOf(file).map((path) => ({ path })), opened: read }
respond(link, { id: OPENING, value })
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
  const { maxEpisodeSteps: _, ...own } = withIndex(withoutFitOptions(withoutMaxRows(withoutTrials(withRole(options)))), claimIndex())
  return asProgram(file, async () => {
    const made = (await moduleParts(file, exported).make(own)) as AsyncEnvironment
    try {
      await made.reset({ seed })
    } finally {
      await made.close?.()
    }
    return true
  }).catch(() => false)
}
