/**
 * Ensures one daemon per data folder. The file `lock` names the holding process and its machine. A lock whose holder is gone is taken over,
 * so a crash needs no clean-up. A lock with a live holder fails with `data_dir_in_use`, which names the process.
 *
 * Machines or containers may share the folder, and cannot check each other's process ids. So the holder updates the file's timestamp every
 * LOCK_REFRESH_MS as a heartbeat, and counts as gone after LOCK_QUIET_MS (same machine) or LOCK_STALE_MS (another machine) without one. A
 * holder that was only suspended for that long finds its successor's token in the file when it calls `verify` before a write.
 */

import { randomUUID } from 'node:crypto'
import { link, mkdir, open, readFile, stat, utimes } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { flag } from '../../util/advice.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { parsedJson } from '../../util/json.ts'
import { commandLine } from '../../util/shell/command.ts'
import { LOCK_MAX_MS, LOCK_QUIET_MS, LOCK_REFRESH_MS, LOCK_REREAD_MS, LOCK_STALE_MS, LOCK_WATCH_MS, TAKEOVER_MAX_MS } from './limits.ts'
import { distance, isRunning, ownName, ownPlace, type Place, type ProcessName } from './processes.ts'
import { isDiskFull } from './storage.ts'
import { move, remove } from './system/busy-files.ts'
import { hasPipe } from './system/windows.ts'

const LOCK_NAME = 'lock'

interface LockFile extends ProcessName {
  /** A random id that distinguishes this lock from all others, including earlier locks of the same process. */
  readonly token: string
  /** The holder's machine and container. */
  readonly place: Place
}

export interface FolderLock {
  /** Fails with `data_dir_lost` if another daemon has taken over the folder. */
  verify(): Promise<void>
  /** Resolves with the `data_dir_lost` error as soon as a takeover is noticed. */
  readonly lost: Promise<GrapevineError>
  /** Resolves when the lock file had to be recreated, because it or the whole folder was removed. */
  readonly remade: Promise<void>
  /** Releases the lock. Idempotent. */
  release(): Promise<void>
}

/**
 * Locks the folder, and creates it if necessary. Fails with `data_dir_in_use`, or with `data_dir` if the folder cannot be written. Locks
 * with different names in one folder are independent.
 */
export async function acquireLock(folder: string, name = LOCK_NAME): Promise<FolderLock> {
  const path = join(folder, name)
  const mine: LockFile = { ...(await ownName()), token: randomUUID(), place: await ownPlace() }
  try {
    await makeFolder(folder)
    for (const untilMs = performance.now() + LOCK_MAX_MS; performance.now() < untilMs;) {
      if (await create(path, mine)) return hold(folder, path, mine)
      const theirs = await readLock(path)
      if (theirs === 'absent') continue
      if (theirs !== 'broken' && (await isAlive(path, theirs, true))) throw inUse(folder, theirs, mine)
      await removeDead(path, theirs, mine)
    }
  } catch (error) {
    if (error instanceof GrapevineError) throw error
    const message = isDiskFull(error)
      ? `The disk of the data folder ${folder} is full; make room there, or choose a folder on another disk with ${flag('data-dir')}.`
      : `Cannot use the data folder ${folder}: ${messageOf(error)}; choose another with ${flag('data-dir')}.`
    throw new GrapevineError('data_dir', 'local', message, { folder })
  }
  throw new GrapevineError('data_dir', 'local', `Cannot lock the data folder ${folder}; choose another with ${flag('data-dir')}.`, {
    folder,
  })
}

/** The live process of this machine that holds the folder, or null. */
export async function lockHolder(folder: string): Promise<ProcessName | null> {
  const path = join(folder, LOCK_NAME)
  const lock = await readLock(path)
  if (typeof lock !== 'object' || distance(lock.place, await ownPlace()) === 'elsewhere') return null
  return (await isAlive(path, lock, false)) ? { pid: lock.pid, began: lock.began } : null
}

interface HolderElsewhere {
  /** A description such as "process 7 on node1". */
  readonly name: string
  readonly renewedUnixMs: number
  /** Milliseconds since the last heartbeat, always below LOCK_STALE_MS. */
  readonly quietMs: number
}

/** The process on another machine whose lock on the folder is not stale yet, or null. */
export async function holderElsewhere(folder: string): Promise<HolderElsewhere | null> {
  const path = join(folder, LOCK_NAME)
  const lock = await readLock(path)
  if (typeof lock !== 'object' || distance(lock.place, await ownPlace()) !== 'elsewhere') return null
  const renewedUnixMs = await lastHeartbeatUnixMs(path)
  const quietMs = ageOf(renewedUnixMs)
  return quietMs < LOCK_STALE_MS ? { name: nameOf(lock), renewedUnixMs, quietMs } : null
}

/** Whether a live process holds the folder, on this machine or on another that shares the folder. */
export async function isHeld(folder: string): Promise<boolean> {
  return (await lockHolder(folder)) !== null || ((await holderElsewhere(folder))?.quietMs ?? Infinity) < LOCK_QUIET_MS
}

function hold(folder: string, path: string, mine: LockFile): FolderLock {
  const lost = Promise.withResolvers<GrapevineError>()
  const remade = Promise.withResolvers<void>()
  let released = false
  const verify = async () => {
    let now = await readLock(path)
    if (now === 'absent' && !released) {
      // If the lock cannot be recreated, the caller's write will fail with its own error.
      const made = await makeFolder(folder)
        .then(() => create(path, mine))
        .catch(() => null)
      if (made === true) remade.resolve()
      else if (made === false) now = await readLock(path)
    }
    if (now === 'absent' || (now !== 'broken' && now.token === mine.token)) return
    const error = takenOver(folder, now)
    lost.resolve(error)
    throw error
  }
  const refresh = async () => {
    await verify()
    await utimes(path, new Date(), new Date())
  }
  const timer = setInterval(() => void refresh().catch(() => undefined), LOCK_REFRESH_MS)
  timer.unref()
  const release = () => {
    released = true
    clearInterval(timer)
    return removeOwn(path, mine.token)
  }
  return { verify, lost: lost.promise, remade: remade.promise, release }
}

/**
 * Whether the holder of the lock file at `path` is alive. For a holder in another container or an earlier boot of this machine, `patient`
 * waits for a new heartbeat. Otherwise the age of the last heartbeat decides.
 */
async function isAlive(path: string, lock: LockFile, patient: boolean): Promise<boolean> {
  const far = distance(lock.place, await ownPlace())
  if (far === 'here' && !(await isRunning(lock))) return false
  const first = await lastHeartbeatUnixMs(path)
  // On Windows the start time of a process is unknown and its id may have been reused, so check the heartbeat and the control pipe too.
  if (far === 'here') return lock.began !== null || ageOf(first) < LOCK_QUIET_MS || hasPipe(dirname(path))
  if (far === 'elsewhere') return ageOf(first) < LOCK_STALE_MS
  for (let last = first; ageOf(last) < LOCK_QUIET_MS; last = await lastHeartbeatUnixMs(path)) {
    if (!patient || last !== first) return true
    await wait(LOCK_WATCH_MS)
  }
  return false
}

/** The time of the holder's last heartbeat in Unix milliseconds, or 0 if the file is missing. */
function lastHeartbeatUnixMs(path: string): Promise<number> {
  return stat(path).then(
    ({ mtimeMs }) => mtimeMs,
    () => 0,
  )
}

/**
 * The absolute difference between `unixMs` and now, in milliseconds. A timestamp can lie in the future, because clocks differ between
 * machines and a power cut can set a clock back.
 */
function ageOf(unixMs: number): number {
  return Math.abs(Date.now() - unixMs)
}

/** Creates the folder and its missing parents. Node's recursive mkdir is avoided because it never returns in places such as /proc. */
async function makeFolder(folder: string): Promise<void> {
  const above = dirname(folder)
  try {
    await makeOne(folder)
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'ENOENT') || above === folder) throw error
    if (!(await isFolder(above))) await makeFolder(above)
    // Try again even if the parent exists: another process may have just created it.
    await makeOne(folder)
  }
}

async function makeOne(folder: string): Promise<void> {
  try {
    await mkdir(folder, { mode: 0o700 })
  } catch (error) {
    if (!(await isFolder(folder))) throw error
  }
}

function isFolder(path: string): Promise<boolean> {
  return stat(path).then(
    (entry) => entry.isDirectory(),
    () => false,
  )
}

function inUse(folder: string, theirs: LockFile, mine: LockFile): GrapevineError {
  const { pid, place } = theirs
  const away = distance(place, mine.place) === 'elsewhere'
  const message = away
    ? `The data folder ${folder} is in use by ${nameOf(theirs)}; choose another folder with ${flag('data-dir')}. If that machine is gone, the folder is free ${LOCK_STALE_MS / 60_000} minutes after its end.`
    : `The data folder ${folder} is in use by process ${pid}; stop that daemon (${commandLine(['stop'], { 'data-dir': folder })}) or choose another folder.`
  return new GrapevineError('data_dir_in_use', 'local', message, { folder, pid })
}

function takenOver(folder: string, theirs: LockFile | 'broken'): GrapevineError {
  const by = theirs === 'broken' ? 'another daemon' : nameOf(theirs)
  const message = `This peer stood still, and ${by} took over its data folder ${folder} meanwhile; this one exits and writes nothing more there. Start it again with a folder of its own (${flag('data-dir')}).`
  return new GrapevineError('data_dir_lost', 'local', message, { folder })
}

function nameOf({ pid, place }: LockFile): string {
  return `process ${pid} on ${place.host}`
}

async function create(path: string, lock: LockFile): Promise<boolean> {
  try {
    const file = await open(path, 'wx', 0o600)
    try {
      await file.writeFile(JSON.stringify(lock))
    } catch (error) {
      // The disk is probably full. Remove the file, because a half-written lock would delay the next daemon.
      await remove(path)
      throw error
    } finally {
      await file.close()
    }
    return true
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'EEXIST') return false
    throw error
  }
}

/** Reads a lock file. Returns `broken` if the file cannot be parsed, which means that its writer crashed. */
async function readLock(path: string): Promise<LockFile | 'absent' | 'broken'> {
  for (let reading = 0; reading < 2; reading++) {
    const text = await readFile(path, 'utf8').catch(() => null)
    if (text === null) return 'absent'
    const lock = parseLock(text)
    if (lock !== null) return lock
    await wait(LOCK_REREAD_MS)
  }
  return 'broken'
}

function parseLock(text: string): LockFile | null {
  const { pid, began, token, place: stated } = Object(parsedJson(text)) as Record<string, unknown>
  const place = placeOf(stated)
  if (!Number.isSafeInteger(pid) || (pid as number) < 1 || typeof token !== 'string' || place === null) return null
  return { pid: pid as number, began: textOrNull(began), token, place }
}

function placeOf(value: unknown): Place | null {
  const { host, boot, container, machine } = (value ?? {}) as Record<string, unknown>
  if (typeof host !== 'string') return null
  return { host, boot: textOrNull(boot), container: textOrNull(container), ...(typeof machine === 'string' ? { machine } : {}) }
}

function textOrNull(value: unknown): string | null {
  return typeof value === 'string' ? value : null
}

/**
 * Removes a stale lock, unless another process has already replaced it. Several processes may find the same stale lock, and a slower
 * process must not remove a faster process's new lock. So each process holds the guard file `lock.takeover` and rereads the lock before
 * removing it.
 */
async function removeDead(path: string, dead: LockFile | 'broken', mine: LockFile): Promise<void> {
  const guard = `${path}.takeover`
  if (!(await create(guard, mine))) {
    await removeDeadGuard(guard, mine)
    await wait(LOCK_REREAD_MS)
    return
  }
  try {
    const now = await readLock(path)
    const same = typeof now === 'object' && typeof dead === 'object' ? now.token === dead.token : now === dead
    if (same) await remove(path)
  } finally {
    await remove(guard)
  }
}

/**
 * Removes a takeover guard whose holder has crashed. The guard is first moved aside, and is put back if it turns out to be another
 * process's newer guard.
 */
async function removeDeadGuard(guard: string, mine: LockFile): Promise<void> {
  const found = await readLock(guard)
  if (found === 'absent' || !(await isDeadGuard(guard, found))) return
  const aside = `${guard}.${mine.token}`
  try {
    await move(guard, aside)
    const moved = await readLock(aside)
    if (typeof moved === 'object' && typeof found === 'object' && moved.token !== found.token) await link(aside, guard)
  } catch {
    // Another process removed or replaced the guard first.
  } finally {
    await remove(aside)
  }
}

async function isDeadGuard(guard: string, found: LockFile | 'broken'): Promise<boolean> {
  if (found !== 'broken') return !(await isAlive(guard, found, false))
  return ageOf(await lastHeartbeatUnixMs(guard)) > TAKEOVER_MAX_MS
}

async function removeOwn(path: string, token: string): Promise<void> {
  // A different token means that another daemon has taken over the folder.
  const now = await readLock(path)
  if (typeof now === 'object' && now.token === token) await remove(path)
}
