/** Entry of a trial's thread: imports what the user named with --env and tries its environment; a shared word says how far it has come. */
import { parentPort, workerData } from 'node:worker_threads'
import { surveyEnvironment } from '../../../envs/module/survey.ts'
import { closeInstances, watchCalls } from '../../../envs/python/life/instances.ts'
import { foundingOptions } from '../../../envs/python/tasks/atari.ts'
import { namedSource } from '../../../envs/source.ts'
import { loadOwnModule } from '../modules/own-module.ts'
import { examine, tryOut } from '../modules/trying.ts'
import { plainError } from '../threads/thread-errors.ts'
import { CALLS, enter, type Stage, type TrialData, type TrialReply } from '../threads/trial-protocol.ts'

const { path, options, job, stage } = workerData as TrialData

async function trial(): Promise<TrialReply> {
  try {
    enter(stage, 'import')
    const id = namedSource(path) !== null ? (await loadOwnModule(path, options)).id : path
    const trying = { path, options, enter: (name: Stage) => enter(stage, name) }
    if (job.kind === 'try') return tryOut(id, trying)
    if (job.kind === 'examine') return examine(id, { ...trying, options: foundingOptions(id, options) }, job.instances)
    enter(stage, 'check')
    return surveyEnvironment(id, options, { ...job, nowMs: () => performance.now() })
  } catch (error) {
    return { error: plainError(error) }
  }
}

watchCalls((call) => {
  Atomics.add(stage, CALLS, 1)
  if (call !== undefined) enter(stage, call)
})
const reply = await trial()
// The next instance may need the same port.
closeInstances()
parentPort!.postMessage(reply)
// An environment may have left timers behind.
process.exit()
