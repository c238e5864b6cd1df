/** A program of the GPU benchmark, which prints events as lines of JSON. Each has its own process, so that a crash or a hang ends only it. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'

/** The time that a program gets beyond its measurement, to start, compile its kernels and save. */
const GRACE_SECONDS = 90

/** How many of its last characters a failed program is quoted with. */
const QUOTED_CHARACTERS = 2_000

/** The fields of Grapevine's events (observe/events.ts) that the benchmark reads. The other programs print the same ones. */
export interface Event {
  readonly event: string
  readonly message?: string
  readonly machine?: { readonly summary: string }
  readonly steps: number
  readonly updates: number
  readonly returnMean: number | null
  /** Of the event `timed`: the duration of one update. */
  readonly milliseconds: number
  /** When the line arrived, on this process's clock. */
  readonly atSeconds: number
}

/** Runs `command` to its end. Throws if it fails, or if it takes much longer than `seconds`. */
export async function eventsOf([file, ...words]: readonly string[], seconds: number, env = process.env): Promise<Event[]> {
  const timeout = Math.ceil((seconds + GRACE_SECONDS) * 1_000)
  const child = spawn(file!, words, { env, stdio: ['ignore', 'pipe', 'pipe'], timeout, killSignal: 'SIGKILL' })
  const events: Event[] = []
  let said = ''
  const keep = (line: string) => {
    said = `${said}\n${line}`.slice(-QUOTED_CHARACTERS)
  }
  createInterface(child.stderr).on('line', keep)
  createInterface(child.stdout).on('line', (line) => {
    const event: Event | undefined = /^\{"event".*\}$/.test(line) ? JSON.parse(line) : undefined
    if (event === undefined) return keep(line)
    events.push({ ...event, atSeconds: performance.now() / 1_000 })
    if (event.event === 'warning') keep(event.message!)
  })
  child.once('exit', () => {
    // The workers of a killed program may keep its output open.
    if (child.killed) for (const output of [child.stdout, child.stderr]) output.destroy()
  })
  const [code, signal] = await once(child, 'close')
  if (child.killed) throw new Error(`It had not ended after ${timeout / 1_000} s.${said}`)
  if (code !== 0) throw new Error(`It exited with ${signal ?? code}.${said}`)
  return events
}
