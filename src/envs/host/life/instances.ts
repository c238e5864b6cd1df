/**
 * Tracks the instances of custom environments in this thread. Each instance is closed once, at the latest when the thread or the process
 * exits. The processes that a custom JavaScript environment (a module) starts end with the thread. A thread that was asked to exit does so
 * before its next call of an instance.
 */
import type { ChildProcess } from 'node:child_process'
import { subscribe } from 'node:diagnostics_channel'
import { writeSync } from 'node:fs'
import { isMainThread } from 'node:worker_threads'
import { messageOf } from '../../../util/errors.ts'
import { hasIndex, withIndex, withRole } from '../../contract/options/indexed.ts'
import type { Options } from '../../contract/options/options.ts'
import { CLOSING_NOTICE_MS, IDLE_EXIT_POLL_MS } from './limits.ts'
import { announceExit, awaitThreads, claimIndex, countOpen, isLeaving, isProcessExiting, moved, releaseIndex } from './threads.ts'
import { HAS_WARDENS, newMark, Warden } from './warden.ts'

type Call = 'make' | 'reset' | 'step'

const open = new Set<() => void>()
const mark = newMark()
let warden: Warden | null = null
let onCall: (call?: Call) => void = () => undefined
/** The nesting depth of calls into a custom JavaScript environment. Above 0 while the user's code runs. */
let depth = 0
let watching = false
let watchesIdle = false
let exiting = false
let refusal: Error | null = null

/** `listener` is told of each call of an instance in this thread, so that each call can get its own deadline. */
export function watchCalls(listener: typeof onCall): void {
  onCall = listener
}

/**
 * Call this function before each call of an instance, and while waiting for such a call. It exits the thread if the thread was asked to
 * exit and is not already exiting.
 */
export function beforeCall(call?: Call): void {
  onCall(call)
  if (!exiting && isLeaving()) process.exit()
}

/** Call this every IDLE_EXIT_POLL_MS in a thread that calls no instance. It exits the thread if the exiting process waits for that. */
export function whileIdle(): void {
  if (isProcessExiting()) beforeCall()
}

/**
 * Registers an open instance. Returns a function that calls `close` at most once; the thread's exit calls that function if nothing else
 * did. An idle thread exits when the process does, unless it `exitsItself`, after closing its instances asynchronously.
 */
export function keepOpen(close: () => unknown, exitsItself = false): () => unknown {
  closeAtExit()
  if (!isMainThread && !watchesIdle && !exitsItself) setInterval(whileIdle, IDLE_EXIT_POLL_MS).unref()
  watchesIdle = true
  const once = () => {
    if (!open.delete(once)) return undefined
    moved()
    try {
      return close()
    } finally {
      countOpen(-1)
    }
  }
  open.add(once)
  countOpen(1)
  return once
}

/**
 * Calls `make` with `options`, in which the placeholder `{index}` is replaced by a number that no other open instance has. The returned
 * `close` closes the instance and frees the index.
 */
export function openInstance<Made>(options: Options, make: (options: Options) => Made): { readonly made: Made; close(): unknown } {
  beforeCall('make')
  if (refusal !== null) throw refusal
  const index = hasIndex(options) ? claimIndex() : null
  const release = () => index === null || releaseIndex(index)
  // Count the instance as open during construction, so that the constructor can finish: only `close` can release what it has acquired.
  countOpen(1)
  try {
    const made = ownCode(() => make(withRole(index === null ? options : withIndex(options, index))))
    const own = (made as { readonly close?: unknown } | null | undefined)?.close
    const close = () => {
      try {
        return typeof own === 'function' ? ownCode(() => own.call(made)) : undefined
      } finally {
        release()
      }
    }
    return { made, close: typeof own === 'function' || index !== null ? keepOpen(close) : () => undefined }
  } catch (error) {
    release()
    throw error
  } finally {
    countOpen(-1)
  }
}

/** Runs one `reset` or `step` of a custom JavaScript environment's instance, and tracks the processes that the call starts. */
export function callInstance<T>(call: () => T, name?: Call): T {
  beforeCall(name)
  if (refusal !== null) throw refusal
  return ownCode(call)
}

/** From now on, this thread throws `error` instead of creating, resetting or stepping an instance. */
export function refuseCalls(error: Error): void {
  refusal = error
}

export function runsOwnCode(): boolean {
  return depth > 0
}

function ownCode<T>(call: () => T): T {
  watchProcesses()
  depth++
  try {
    return call()
  } finally {
    depth--
  }
}

/**
 * Imports a user's module as if it were the main program. The module sees none of Grapevine's command line, and the processes that it
 * starts are tracked.
 */
export async function asProgram<T>(file: string, load: () => Promise<T>): Promise<T> {
  const { argv } = process
  watchProcesses()
  process.argv = [process.execPath, file]
  depth++
  try {
    return await load()
  } finally {
    depth--
    process.argv = argv
  }
}

/** Closes all open instances of this thread, and ends the processes that its modules started. */
export function closeInstances(): void {
  for (const close of [...open]) {
    try {
      close()
    } catch (error) {
      if (error !== refusal) tell(`close() of the environment threw "${messageOf(error)}".`)
    }
  }
  warden?.sweepNow()
  warden = null
}

/** Makes this thread, on exit, close its instances and wait for the threads that it started to close theirs. */
export function closeAtExit(): void {
  if (!process.listeners('exit').includes(closeEverything)) process.on('exit', closeEverything)
}

/** Closes this thread's instances, and waits for the threads that it started. Call this only when the thread is about to end. */
export function closeEverything(): void {
  exiting = true
  // Signal listeners cannot run during exit. Removing them lets a signal end the process at once.
  if (isMainThread) for (const signal of ['SIGINT', 'SIGTERM']) process.removeAllListeners(signal)
  if (isMainThread) announceExit()
  closeInstances()
  let told = !isMainThread
  awaitThreads((ms) => {
    if (told || ms < CLOSING_NOTICE_MS) return
    told = true
    tell('Waiting for the environments to close; Ctrl-C exits at once.')
  })
}

export function tell(message: string): void {
  try {
    writeSync(2, `grapevine: ${message}\n`)
  } catch {
    // The error output is closed, so the message cannot be shown.
  }
}

/** Node's ChildProcess with its internal `spawn` method, which Node calls after announcing the process on the diagnostics channel. */
interface Spawning extends ChildProcess {
  spawn(options: { envPairs?: string[] }): unknown
}

/**
 * Adds a marker variable to every process that a custom environment's code starts, whatever other environment variables that code passes.
 * The warden (warden.ts), a shell that outlives this thread, finds and ends the marked processes.
 */
function watchProcesses(): void {
  if (watching || !HAS_WARDENS) return
  watching = true
  subscribe('child_process', (message) => {
    if (depth === 0) return
    const child = (message as { readonly process: Spawning }).process
    const { spawn } = child
    child.spawn = (options) => spawn.call(child, { ...options, envPairs: [...(options.envPairs ?? []), `${mark}=1`] })
    const before = depth
    // The warden's own shell must not be marked as one of the module's processes.
    depth = 0
    warden ??= new Warden(mark)
    depth = before
    closeAtExit()
  })
}
