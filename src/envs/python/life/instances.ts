/**
 * The instances of custom environments in this thread. Each is closed once, at the latest when the thread or the process exits, and the processes
 * that a module starts end with the thread. A thread that was asked to leave does so before the next call of an instance.
 */
import type { ChildProcess } from 'node:child_process'
import { subscribe } from 'node:diagnostics_channel'
import { writeSync } from 'node:fs'
import { isMainThread } from 'node:worker_threads'
import { messageOf } from '../../../util/errors.ts'
import { hasIndex, withIndex } from '../../indexed.ts'
import { CLOSING_NOTICE_MS } from './limits.ts'
import { awaitThreads, claimIndex, countOpen, isLeaving, moved, releaseIndex } from './threads.ts'
import { HAS_WARDENS, newMark, Warden } from './warden.ts'

type Options = Readonly<Record<string, unknown>>

type Call = 'make' | 'reset' | 'step'

const open = new Set<() => void>()
const mark = newMark()
let warden: Warden | null = null
let onCall: (call?: Call) => void = () => undefined
/** Above 0 while a module's own code runs. */
let depth = 0
let watching = false
let exiting = false

/** `listener` hears of each call of an instance in this thread, so that each has a deadline of its own. */
export function watchCalls(listener: typeof onCall): void {
  onCall = listener
}

/** A call of an instance begins or goes on. Does not return in a thread that was asked to leave, unless that is closing already. */
export function beforeCall(call?: Call): void {
  onCall(call)
  if (!exiting && isLeaving()) process.exit()
}

/** Returns what calls `close` once; the exit of this thread calls it where nobody else did. */
export function keepOpen(close: () => void): () => void {
  closeAtExit()
  const once = () => {
    if (!open.delete(once)) return
    moved()
    try {
      close()
    } finally {
      countOpen(-1)
    }
  }
  open.add(once)
  countOpen(1)
  return once
}

/** What `make` returns for `options` with an index of its own, and what closes it and frees that index. */
export function openInstance<Made>(options: Options, make: (options: Options) => Made): { readonly made: Made; close(): void } {
  beforeCall('make')
  const index = hasIndex(options) ? claimIndex() : null
  const release = () => index === null || releaseIndex(index)
  // A constructor may finish, too: what it has begun only `close` can end.
  countOpen(1)
  try {
    const made = ownCode(() => make(index === null ? options : withIndex(options, index)))
    const own = (made as { readonly close?: unknown } | null | undefined)?.close
    const close = () => {
      try {
        if (typeof own === 'function') ownCode(() => own.call(made))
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

/** One `reset` or `step` of a module's instance. */
export function callInstance<T>(call: () => T, name?: Call): T {
  beforeCall(name)
  return ownCode(call)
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

/** Imports a module as if it were the program: it sees none of our command line, and what it starts is watched. */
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

/** Closes what is open in this thread, and ends the processes that its modules started. */
export function closeInstances(): void {
  for (const close of [...open]) {
    try {
      close()
    } catch (error) {
      tell(`close() of the environment threw "${messageOf(error)}".`)
    }
  }
  warden?.sweepNow()
  warden = null
}

/** From now on the exit of this thread closes its instances and waits for those of the threads that it started. */
export function closeAtExit(): void {
  if (!process.listeners('exit').includes(closeEverything)) process.on('exit', closeEverything)
}

/** For a thread that is about to end. */
export function closeEverything(): void {
  exiting = true
  // No listener can run any more; without one, a signal ends the process.
  if (isMainThread) for (const signal of ['SIGINT', 'SIGTERM']) process.removeAllListeners(signal)
  closeInstances()
  let told = !isMainThread
  awaitThreads((ms) => {
    if (told || ms < CLOSING_NOTICE_MS) return
    told = true
    tell('Waiting for the environments to close; Ctrl-C exits at once.')
  })
}

function tell(message: string): void {
  try {
    writeSync(2, `grapevine: ${message}\n`)
  } catch {
    // Nobody reads the error output any more.
  }
}

/** What Node's ChildProcess is started with, after it was announced on the channel. */
interface Spawning extends ChildProcess {
  spawn(options: { envPairs?: string[] }): unknown
}

/** Marks the processes that a module's code starts, whatever environment it gives them. */
function watchProcesses(): void {
  if (watching || !HAS_WARDENS) return
  watching = true
  subscribe('child_process', (message) => {
    if (depth === 0) return
    const child = (message as { readonly process: Spawning }).process
    const { spawn } = child
    child.spawn = (options) => spawn.call(child, { ...options, envPairs: [...(options.envPairs ?? []), `${mark}=1`] })
    const before = depth
    // The warden is no process of the module's.
    depth = 0
    warden ??= new Warden(mark)
    depth = before
    closeAtExit()
  })
}
