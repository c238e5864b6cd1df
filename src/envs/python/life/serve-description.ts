import { GrapevineError, messageOf } from '../../../util/errors.ts'
import type { CallTimes } from '../../step-cost.ts'
import { ChildFailure, PythonChild } from '../child.ts'
import { noAnswer } from '../tasks/refusals.ts'
import type { Described, DescribeJob, DescribeThreadData, Reply } from './describing.ts'
import { keepSpare, leaveChild, takeKeptChild } from './kept-child.ts'
import { otherHashSeeds } from './spawn-options.ts'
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
  const child = await newChild(job, printed)
  if (keepsProcess && ('file' in task || 'module' in task))
    for (const hashSeed of otherHashSeeds(1)) startSpare({ ...job, options: { ...options, hashSeed } })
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

/** A process with another hash seed cannot be forked, so the one that will repeat the rehearsal's sample starts early. */
function startSpare(job: DescribeJob): void {
  const loaded = (child: PythonChild) => child.tell('open', 'load', job.options.startTimeoutMs).then(() => child)
  keepSpare(job, newChild(job, ignored).then(loaded))
}

/** The process gets one NumPy thread, as a fork has. */
async function newChild({ id, options }: DescribeJob, printed: (line: string) => void): Promise<PythonChild> {
  const started = await startWorker({ ...options, separateRandom: true }, null, [])
  return new PythonChild(id, options, started, { lost: ignored, alive: ignored, notice: ignored, printed })
}

function ignored(): void {}
