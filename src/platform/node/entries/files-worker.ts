/**
 * Entry point of the thread that finds the files that a custom environment module uses. The thread imports the module, creates and resets
 * one instance, and reports which files were imported and read.
 */
import { realpathSync } from 'node:fs'
import { dirname } from 'node:path'
import { workerData } from 'node:worker_threads'
import { TRACKING_ATTEMPTS } from '../../../envs/files/limits.ts'
import type { UsedFiles } from '../../../envs/files/used.ts'
import { registerModule } from '../../../envs/module/module.ts'
import { asProgram } from '../../../envs/python/life/instances.ts'
import { makeVectorEnv } from '../../../envs/registry.ts'
import { withoutTrials } from '../../../envs/trials/option.ts'
import { seededRandom } from '../../../util/random.ts'
import { watchOpened } from '../modules/opened.ts'
import { importOwn, isGrapevines, modulesOf } from '../modules/sources.ts'
import type { FilesJob } from '../modules/used-files.ts'

const { file, options, port, ended } = workerData as FilesJob

process.on('exit', () => {
  Atomics.store(ended, 0, 1)
  Atomics.notify(ended, 0)
})

// Math.random is seeded, so that an environment that picks its first level at random opens the same file on every peer.
const random = seededRandom(0, 'files')
Math.random = () => random.uint32() / 2 ** 32

const opened = watchOpened()
// Register the module as having no action masks, so that no episode is played to detect them.
const id = registerModule(file, (await asProgram(file, () => importOwn(file))).exported, '1', false)
for (let attempt = 0; attempt < TRACKING_ATTEMPTS; attempt++) if (begins(attempt)) break
const named = realpathSync(file)
const read = opened().filter((path) => !isGrapevines(path))
port.postMessage({ named, folder: dirname(named), modules: modulesOf(file).map((path) => ({ path })), opened: read } satisfies UsedFiles)
// An environment may have left timers behind.
process.exit()

function begins(seed: number): boolean {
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
