/** Makes runs in child processes. Each usually has its own, so that no run inherits the compiled code, heap or environments of another. */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { inspect } from 'node:util'
import { BAD_USAGE, exitCodeOf } from '../../../src/session/exit.ts'
import { messageOf } from '../../../src/util/errors.ts'
import { Misuse } from '../../usage.ts'
import type { Result, Run, Study } from './study.ts'

type Answer = Result | { readonly misuse: string } | { readonly failure: string }

/** The processes that wait for another run, with the side whose runs they share. */
const idle: { readonly side: string; readonly child: ChildProcess }[] = []

async function end(child: ChildProcess): Promise<void> {
  if (!child.connected) return
  child.send('end')
  await once(child, 'close')
}

export async function endIdleChildren(): Promise<void> {
  await Promise.all(idle.splice(0).map(({ child }) => end(child)))
}

/** `url`: of the module that exports the study. Runs of one `side` share processes, until `endIdleChildren`. */
export async function measureInChild(url: string, run: Run, side?: string): Promise<Result> {
  if (idle.some((each) => each.side !== side)) await endIdleChildren()
  const child = idle.pop()?.child ?? fork(import.meta.filename, [url], { serialization: 'advanced' })
  const answer = await new Promise<Answer>((resolve) => {
    child.removeAllListeners('close').once('close', (code, signal) => resolve({ failure: `its process exited with ${signal ?? code}` }))
    child.once('message', resolve).send(JSON.stringify(run))
  })
  if (side === undefined) await end(child)
  else idle.push({ side, child })
  if ('misuse' in answer) throw new Misuse(answer.misuse)
  if ('failure' in answer) throw new Error(`The run ${JSON.stringify(run)} failed: ${answer.failure}`)
  return answer
}

if (import.meta.main) {
  process.on('message', async (run: string) => {
    if (run === 'end') process.exit()
    const { study } = (await import(process.argv[2]!)) as { study: Study }
    let answer: Answer
    try {
      answer = await study.measure(JSON.parse(run))
    } catch (error) {
      answer = error instanceof Misuse || exitCodeOf(error) === BAD_USAGE ? { misuse: messageOf(error) } : { failure: inspect(error) }
    }
    process.send!(answer)
  })
}
