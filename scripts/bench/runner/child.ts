/** One run in a process of its own, so that no run inherits the compiled code, heap or environments of another. */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { inspect } from 'node:util'
import { BAD_USAGE, exitCodeOf } from '../../../src/cli/exit.ts'
import { messageOf } from '../../../src/util/errors.ts'
import { Misuse } from '../../usage.ts'
import type { Result, Run, Study } from './study.ts'

type Answer = Result | { readonly misuse: string } | { readonly failure: string }

/** `url`: of the module that exports the study. */
export async function measureInChild(url: string, run: Run): Promise<Result> {
  const child = fork(import.meta.filename, [url, JSON.stringify(run)], { serialization: 'advanced' })
  const answers: Answer[] = []
  child.once('message', (answer: Answer) => answers.push(answer))
  const [code, signal] = await once(child, 'close')
  const [answer = { failure: `its process exited with ${signal ?? code}` }] = answers
  if ('misuse' in answer) throw new Misuse(answer.misuse)
  if ('failure' in answer) throw new Error(`The run ${JSON.stringify(run)} failed: ${answer.failure}`)
  return answer
}

if (import.meta.main) {
  const { study } = (await import(process.argv[2]!)) as { study: Study }
  let answer: Answer
  try {
    answer = await study.measure(JSON.parse(process.argv[3]!))
  } catch (error) {
    answer = error instanceof Misuse || exitCodeOf(error) === BAD_USAGE ? { misuse: messageOf(error) } : { failure: inspect(error) }
  }
  process.send!(answer, () => process.exit())
}
