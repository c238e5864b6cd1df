/**
 * Decides what happens before a JavaScript environment changes a file, as grapevine_bridge/records does for Python. No write is diverted or
 * undone. Training's files are noted. Any other instance that would empty one fails before the call, or the file is copied first.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { homedir, hostname } from 'node:os'
import { join } from 'node:path'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import type { InstanceUse } from '../../../ports/files.ts'
import { GrapevineError, messageOf } from '../../../util/errors.ts'
import { USE, useOf } from '../../contract/options/indexed.ts'
import type { Options } from '../../contract/options/options.ts'
import { refuseCalls, runsOwnCode, tell } from '../../host/life/instances.ts'
import { CLAIMED_FILES_MAX } from '../../host/life/limits.ts'
import { withCopiesFolder } from '../../python/file-copies.ts'
import type { Trap } from '../opened.ts'
import { claim, claimOn, isReleased, release } from './claims.ts'
import { copyFirst } from './copies.ts'
import { beforeWrites, isEnvironmentsCall, statOf, type Write } from './writes.ts'

const THREAD_USE = 'grapevine: use of instances'

/** The files that this thread has emptied. Emptying one of them again needs no copy. */
const begun = new Set<string>()
let use: InstanceUse | undefined
let guardedFromMs: number | undefined

/** Declares what the instances of this thread, and of the threads that it starts, are for. Call this before a module is imported. */
export function dedicateThread(given: InstanceUse, options: Options = {}): void {
  setEnvironmentData(THREAD_USE, useOf({ ...options, [USE]: given }))
}

/** Starts to watch this thread's writes. In a thread that is not dedicated, the calls of an environment count as a check's. */
export function guardFiles(): void {
  if (guardedFromMs !== undefined || process.env.GRAPEVINE_PROTECT_LOGS === '0') return
  guardedFromMs = Date.now()
  use = getEnvironmentData(THREAD_USE) as InstanceUse | undefined
  beforeWrites((path, write, trap) => {
    if (use?.role === 'train') claim(path, write.wholeBytes)
    else if (use !== undefined || runsOwnCode()) beforeChange(path, write, use ?? { role: 'check' }, trap)
  })
}

function beforeChange(path: string, { empties, content, wholeBytes }: Write, use: InstanceUse, trap: Trap): void {
  const found = statOf(path)
  const claimed = claimOn(path, found?.size ?? 0)
  // Appending is harmless, unless training has taken over a file that this thread had emptied.
  const isHarmless = empties ? claimed === 'status' || holds(path, content) : found !== null && !(claimed === 'log' && begun.has(path))
  const isScratch = claimed === null && wholeBytes === 0 && found !== null && found.birthtimeMs >= guardedFromMs!
  if (isHarmless || isScratch || !isEnvironmentsCall(trap)) return
  const loses = empties && Boolean(found?.size)
  const needsCopy = loses && !begun.has(path) && !isReleased(path)
  // A file from before may be that of an earlier session of training, or of another peer.
  const mayBeTrainings = claimed === null ? needsCopy && Boolean(use.yields) && !use.keeps : loses
  const isTrainings = claimed === 'log' ? empties || begun.has(path) : mayBeTrainings
  if (isTrainings) share(path, use)
  if (needsCopy) copy(path, use, isTrainings && use.note !== undefined)
  if (begun.size >= CLAIMED_FILES_MAX) begun.delete(begun.values().next().value!)
  if (empties) begun.add(path)
  release(path)
}

function holds(path: string, content: Write['content']): boolean {
  const bytes =
    typeof content === 'string' ? Buffer.from(content) : content && Buffer.from(content.buffer, content.byteOffset, content.byteLength)
  try {
    return bytes !== undefined && bytes.length > 0 && bytes.length === statOf(path)?.size && readFileSync(path).equals(bytes)
  } catch {
    return false
  }
}

function share(path: string, { note, yields }: InstanceUse): void {
  try {
    if (note !== undefined) writeFileSync(note, path, { flag: 'wx' })
  } catch {
    // An earlier file is noted already. A full or lost data folder is reported with the checkpoints.
  }
  if (yields) stop(`writes ${path}, as training does; to keep the files apart, put {role} in an argument that names the path`)
}

/** `isWarnedOf`: the peer's warning names the folder of the copies. */
function copy(path: string, use: InstanceUse, isWarnedOf: boolean): void {
  const during = use.role === 'eval' ? 'an evaluation' : 'a check'
  try {
    const copied = copyFirst(path, withCopiesFolder(use).copies ?? join(homedir(), '.grapevine', '.files', hostname(), 'copies'))
    if (copied && !isWarnedOf)
      tell(`The environment overwrites or removes ${path} during ${during}, so the file was first copied to ${copied}.`)
  } catch (error) {
    stop(`would empty ${path}, which cannot be copied first (${messageOf(error)}); GRAPEVINE_PROTECT_LOGS=0 allows that`)
  }
}

/** The environment may catch the error, so a dedicated thread's later calls of an instance fail as well. */
function stop(why: string): never {
  const error = new GrapevineError('shared_file', 'local', `The environment ${why}.`, { isFinal: true })
  if (use !== undefined) refuseCalls(error)
  throw error
}
