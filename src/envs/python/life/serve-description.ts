/** The bridge thread's side of describing.ts. */

import type { CallTimes } from '../../contract/step-cost.ts'
import { failure, type Link, OPENING, type Reply, respond } from '../../host/threads/link.ts'
import type { PythonTask } from '../../identity/python-names.ts'
import { ChildFailure, PythonChild } from '../child.ts'
import type { BridgeOptions } from '../tasks/options.ts'
import { noAnswer } from '../tasks/refusals.ts'
import { keepSpare, leaveChild, takeKeptChild } from './kept-child.ts'
import { otherHashSeeds } from './spawn-options.ts'
import { startWorker } from './start.ts'

export interface Question {
  /** The user's name for the task, for messages. */
  readonly id: string
  readonly task: PythonTask
  readonly options: BridgeOptions
  /** The further fields of the request (`describe` in bridge.py). */
  readonly request: object
  /** Whether a few steps are timed too. */
  readonly timed: boolean
}

/** The description is the answer to the opening call of the only link. */
export interface DescribeJob {
  readonly describes: Question
  readonly keepsProcess: boolean
  readonly links: readonly Link[]
}

export interface Described {
  readonly description: unknown
  /** Null if timing failed. */
  readonly times?: CallTimes | null
}

export async function serveDescription({ describes, keepsProcess, links: [link] }: DescribeJob): Promise<void> {
  // Training's instances print what this one prints, so only Grapevine's own lines are shown.
  const print = (printed: string) => printed.startsWith('grapevine: ') && link!.port.postMessage({ printed } satisfies Reply)
  const answer = described(describes, keepsProcess, print).then((value) => ({ id: OPENING, value }))
  respond(link!, await answer.catch((error) => failure(OPENING, error)))
}

async function described(job: Question, keepsProcess: boolean, printed: (line: string) => void): Promise<Described> {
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
function startSpare(job: Question): void {
  const loaded = (child: PythonChild) => child.tell('open', 'load', job.options.startTimeoutMs).then(() => child)
  keepSpare(job, newChild(job, ignored).then(loaded))
}

/** The process gets one NumPy thread, as a fork has. */
async function newChild({ id, options }: Question, printed: (line: string) => void): Promise<PythonChild> {
  const started = await startWorker({ ...options, separateRandom: true }, null, [])
  return new PythonChild(id, options, started, { lost: ignored, alive: ignored, notice: ignored, printed })
}

function ignored(): void {}
