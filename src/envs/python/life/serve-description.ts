import { GrapevineError, messageOf } from '../../../util/errors.ts'
import type { CallTimes } from '../../step-cost.ts'
import { ChildFailure, PythonChild } from '../child.ts'
import { noAnswer } from '../tasks/refusals.ts'
import type { Described, DescribeJob, DescribeThreadData, Reply } from './describing.ts'
import { leaveChild, takeKeptChild } from './kept-child.ts'
import { startWorker } from './start.ts'

export async function serveDescription({ job, keepsProcess, port, done }: DescribeThreadData): Promise<void> {
  const notes: string[] = []
  // Training's instances print what this one prints, so only Grapevine's own lines are shown.
  const outcome = await described(job, keepsProcess, (line) => line.startsWith('grapevine: ') && notes.push(line)).catch((thrown) => {
    const { code, data } = thrown instanceof GrapevineError ? thrown : { code: 'bridge_lost', data: {} }
    return { error: { code, data, message: messageOf(thrown) } }
  })
  port.postMessage({ ...outcome, notes } satisfies Reply)
  Atomics.store(done, 0, 1)
  Atomics.notify(done, 0)
}

async function described(job: DescribeJob, keepsProcess: boolean, printed: (line: string) => void): Promise<Described> {
  const { id, task, options, request, timed } = job
  // The files that an import reads are seen only in a process that has not made that import.
  await takeKeptChild(null)
  const ignored = () => undefined
  const started = await startWorker({ ...options, separateRandom: true }, null, [])
  const child = new PythonChild(id, options, started, { lost: ignored, alive: ignored, notice: ignored, printed })
  try {
    const description = await child.tell('open', { ...request, task, describes: true }, options.startTimeoutMs)
    // The description stands even if a step ends the process.
    const times = timed ? await child.tell('open', 'times', options.startTimeoutMs).catch(() => null) : undefined
    await leaveChild(child, job, keepsProcess)
    return { description, ...(timed && { times: times as CallTimes | null }) }
  } catch (error) {
    await child.stop(true)
    throw error instanceof ChildFailure ? noAnswer(id, options.python, error) : error
  }
}
