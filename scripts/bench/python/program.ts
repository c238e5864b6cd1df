/** A Python program beside a benchmark, which is asked and answers in lines of JSON, on one thread. */
import { type ChildProcessByStdio, spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'
import { Misuse } from '../../usage.ts'

export interface PythonProgram {
  readonly child: ChildProcessByStdio<Writable, Readable, null>
  /** What the program prints after its first line, with which it says that it is ready. */
  readonly lines: AsyncIterator<string>
}

/** Starts `script`, which is relative to scripts/bench. Throws if it ends before its first line, or if there is no such Python. */
export async function requirePython(python: string, script: string, args: readonly unknown[] = []): Promise<PythonProgram> {
  const words = [join(import.meta.dirname, '..', script), ...args.map(String)]
  const child = spawn(python, words, {
    stdio: ['pipe', 'pipe', 'ignore'],
    env: { ...process.env, OMP_NUM_THREADS: '1', MKL_NUM_THREADS: '1' },
  })
  child.on('error', () => {})
  child.stdin.on('error', () => {})
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  if ((await lines.next()).done !== true) return { child, lines }
  throw new Misuse(`"${[python, ...words].join(' ')}" did not start; run it to see what it lacks, or give another --python`)
}

/** Sends one line of JSON, and returns the line that answers it. */
export async function ask({ child, lines }: PythonProgram, question: object): Promise<unknown> {
  const asked = JSON.stringify(question)
  child.stdin.write(`${asked}\n`)
  const { value, done } = await lines.next()
  if (done === true) throw new Error(`Python exited without an answer; to see why, run ${child.spawnargs.join(' ')} and enter ${asked}`)
  return JSON.parse(value)
}
