/** Runs test programs from one queue, longest first, with Node's runner. It times each program, and ends and names one that hangs. */
import type { ChildProcess } from 'node:child_process'
import { subscribe } from 'node:diagnostics_channel'
import { join } from 'node:path'
import { run } from 'node:test'

/** A program that has been asked to end gets this long to kill its daemons. One that is stuck in a loop never does. */
const GRACE_MS = 2_000

export interface Program {
  readonly path: string
  /** The test files that the program runs. */
  readonly files: readonly string[]
  /** The time that the program is expected to take. */
  readonly seconds: number
}

interface QueueOptions {
  readonly concurrency: number
  readonly timeoutMs: number
  readonly execArgv: readonly string[]
}

export interface Queue {
  readonly events: ReturnType<typeof run>
  /** The time that each test file took. */
  readonly seconds: ReadonlyMap<string, number>
  /** One line for each test that has failed or hung. */
  readonly failures: readonly string[]
}

export function runQueue(programs: readonly Program[], { timeoutMs, ...options }: QueueOptions): Queue {
  const seconds = new Map<string, number>()
  const failures: string[] = []
  const hung = new Set<string>()
  const programAt = (path: string | undefined) => programs.find((program) => program.path === path)

  // Node's own time-out sends only SIGTERM, and then waits for the program's pipes, which its children may keep open.
  subscribe('child_process', (message) => {
    const child = (message as { process: ChildProcess }).process
    child.once('spawn', () => {
      const program = programAt(child.spawnargs.at(-1))
      if (program === undefined) return
      const startMs = performance.now()
      const deadline = setTimeout(() => {
        hung.add(program.path)
        end(child)
      }, timeoutMs)
      child.once('exit', () => {
        if (program.files.length === 1) seconds.set(program.files[0]!, (performance.now() - startMs) / 1_000)
      })
      child.once('close', () => clearTimeout(deadline))
    })
  })

  process.env.GRAPEVINE_TEST_RUNNER = String(process.pid)
  const execArgv = [...options.execArgv, '--require', join(import.meta.dirname, 'announce.cjs')]
  const events = run({ ...options, execArgv, files: programs.toSorted((a, b) => b.seconds - a.seconds).map(({ path }) => path) })
  const files = new Set(programs.flatMap((program) => program.files))
  // The runner reports one program after the other, so these tests are all of the program that is being reported.
  const running = new Set<string>()
  events.on('test:dequeue', ({ name }) => {
    if (programAt(name) === undefined) running.add(name)
  })
  events.on('test:complete', ({ name, details }) => {
    running.delete(name)
    if (details.type === 'suite' && files.has(name)) seconds.set(name, details.duration_ms / 1_000)
  })
  events.on('test:fail', ({ name, file, todo, details }) => {
    if (hung.has(name)) failures.push(`Ended after ${timeoutMs / 1_000} s: ${[name, ...running].join(' > ')}`)
    else if (!todo) failures.push(`Failed: ${name} (${file}): ${details.error.message.split('\n')[0]}`)
    if (programAt(name) !== undefined) running.clear()
  })
  return { events, seconds, failures }
}

function end(child: ChildProcess): void {
  child.kill('SIGTERM')
  setTimeout(() => {
    child.kill('SIGKILL')
    for (const pipe of [child.stdout, child.stderr]) pipe?.destroy()
  }, GRACE_MS).unref()
}
