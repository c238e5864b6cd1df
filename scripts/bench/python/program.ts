/** Python programs beside a bench, which are asked and answer in lines, on one thread. */
import { type ChildProcessByStdio, spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'
import { Misuse } from '../../usage.ts'

export interface PythonProgram {
  readonly child: ChildProcessByStdio<Writable, Readable, null>
  /** What it says after its first line. */
  readonly lines: AsyncIterator<string>
  /** Its first line: it has all that it needs. */
  readonly first: string
}

/** null: it ended before it said a word, or there is no such Python. `detached`: in a group of processes of its own. */
async function startPython(
  python: string,
  script: string,
  args: readonly string[] = [],
  { detached = false } = {},
): Promise<PythonProgram | null> {
  const child = spawn(python, [script, ...args], {
    stdio: ['pipe', 'pipe', 'ignore'],
    env: { ...process.env, OMP_NUM_THREADS: '1', MKL_NUM_THREADS: '1' },
    detached,
  })
  child.on('error', () => {})
  child.stdin.on('error', () => {})
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  const first = await lines.next()
  return first.done === true ? null : { child, lines, first: first.value }
}

/** As `startPython`, with `script` relative to scripts/bench. Throws where it does not start. */
export async function requirePython(
  python: string,
  script: string,
  args: readonly unknown[] = [],
  options: { detached?: boolean } = {},
): Promise<PythonProgram> {
  const path = join(import.meta.dirname, '..', script)
  const program = await startPython(python, path, args.map(String), options)
  if (program !== null) return program
  throw new Misuse(`"${[python, path, ...args].join(' ')}" did not start; run it to see what it lacks, or give another --python`)
}

/** Its next line, of JSON. `hint` ends the message if there is none. */
export async function nextLine<Answer>({ child, lines }: PythonProgram, hint = ''): Promise<Answer> {
  const { value, done } = await lines.next()
  if (done === true) throw new Error(`Python exited without an answer; to see why, run ${child.spawnargs.join(' ')}${hint}`)
  return JSON.parse(value)
}

/** One line of JSON there, and one back. */
export function ask(program: PythonProgram, question: object): Promise<unknown> {
  program.child.stdin.write(`${JSON.stringify(question)}\n`)
  return nextLine(program, ` and enter ${JSON.stringify(question)}`)
}
