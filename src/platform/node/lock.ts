/**
 * One daemon per data folder: the file `lock` names the process that holds it, and its machine. A lock whose holder is gone is taken over, so a
 * crash needs no cleaning up; a live one fails with `data_dir_in_use`, naming the process.
 *
 * The folder may be shared by machines or containers, where process ids of one mean nothing in the other. So the holder renews the time stamp of the
 * file every LOCK_REFRESH_MS, and is gone when it has not for LOCK_QUIET_MS (same machine) or LOCK_STALE_MS (another one). A holder that slept
 * that long, and lives, finds the token of its successor in the file: `verify` tells it before it writes.
 */

import { randomUUID } from 'node:crypto'
import { link, mkdir, open, readFile, stat, utimes } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { flag } from '../../util/advice.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { commandLine } from '../../util/shell/command.ts'
import { LOCK_MAX_MS, LOCK_QUIET_MS, LOCK_REFRESH_MS, LOCK_REREAD_MS, LOCK_STALE_MS, LOCK_WATCH_MS, TAKEOVER_MAX_MS } from './limits.ts'
import { distance, isRunning, ownName, ownPlace, type Place, type ProcessName } from './processes.ts'
import { isDiskFull } from './storage.ts'
import { move, remove } from './system/busy-files.ts'
import { hasPipe } from './system/windows.ts'

const LOCK_NAME = 'lock'

interface LockFile extends ProcessName {
  /** Tells this lock from every other, also from an earlier one of the same process. */
  readonly token: string
  /** null: written by a version that knew one machine only. */
  readonly place: Place | null
}

export interface FolderLock {
  /** Fails with `data_dir_lost` where another daemon has taken the folder over since. */
  verify(): Promise<void>
  /** Resolves with that error as soon as it is known. */
  readonly lost: Promise<GrapevineError>
  /** Resolves when the file had to be made anew, because somebody removed it, or the whole folder. */
  readonly remade: Promise<void>
  /** Gives the folder back; idempotent. */
  release(): Promise<void>
}

/** Makes the folder when it is missing. Fails with `data_dir_in_use` or, where the folder cannot be written, `data_dir`. */
export async function acquireLock(folder: string): Promise<FolderLock> {
  const path = join(folder, LOCK_NAME)
  const mine: LockFile = { ...(await ownName()), token: randomUUID(), place: await ownPlace() }
  try {
    await makeFolder(folder)
    for (const untilMs = performance.now() + LOCK_MAX_MS; performance.now() < untilMs; ) {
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
  if (typeof lock !== 'object' || (lock.place !== null && distance(lock.place, await ownPlace()) === 'elsewhere')) return null
  return (await isAlive(path, lock, false)) ? { pid: lock.pid, began: lock.began } : null
}

interface HolderElsewhere {
  /** As "process 7 on node1". */
  readonly name: string
  readonly renewedUnixMs: number
  /** Since then; below LOCK_STALE_MS. */
  readonly quietMs: number
}

/** The process of another machine that holds the folder, alive or not yet known to be gone; or null. */
export async function holderElsewhere(folder: string): Promise<HolderElsewhere | null> {
  const path = join(folder, LOCK_NAME)
  const lock = await readLock(path)
  if (typeof lock !== 'object' || lock.place === null || distance(lock.place, await ownPlace()) !== 'elsewhere') return null
  const renewedUnixMs = await signOfLife(path)
  const quietMs = ageOf(renewedUnixMs)
  return quietMs < LOCK_STALE_MS ? { name: nameOf(lock), renewedUnixMs, quietMs } : null
}

/** Whether a live process holds the folder, also on another machine that shares it. */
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
      // Where none can be made, what is to be written will fail by itself.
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
 * Is the holder of the lock in the file `path` there? Where only a sign of life can tell, `patient` waits for one; without, the last one decides.
 */
async function isAlive(path: string, lock: LockFile, patient: boolean): Promise<boolean> {
  const far = lock.place === null ? 'here' : distance(lock.place, await ownPlace())
  if (far === 'here' && !(await isRunning(lock))) return false
  const first = await signOfLife(path)
  // Windows does not tell when a process began, and its id may be another's by now.
  if (far === 'here') return lock.began !== null || ageOf(first) < LOCK_QUIET_MS || hasPipe(dirname(path))
  if (far === 'elsewhere') return ageOf(first) < LOCK_STALE_MS
  for (let last = first; ageOf(last) < LOCK_QUIET_MS; last = await signOfLife(path)) {
    if (!patient || last !== first) return true
    await wait(LOCK_WATCH_MS)
  }
  return false
}

/** When the holder renewed the file, in Unix milliseconds; 0 where there is none. */
function signOfLife(path: string): Promise<number> {
  return stat(path).then(
    ({ mtimeMs }) => mtimeMs,
    () => 0,
  )
}

/** Clocks of machines differ, and some were set back by a power cut. */
function ageOf(unixMs: number): number {
  return Math.abs(Date.now() - unixMs)
}

/** With what is missing above it. Node's own recursive mkdir never returns where nothing can be made, as in /proc. */
async function makeFolder(folder: string): Promise<void> {
  const above = dirname(folder)
  try {
    await makeOne(folder)
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'ENOENT') || above === folder) throw error
    if (!(await isFolder(above))) await makeFolder(above)
    // Whoever starts at the same time may have made what was missing.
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
  const away = place !== null && mine.place !== null && distance(place, mine.place) === 'elsewhere'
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
  return place === null ? `process ${pid}` : `process ${pid} on ${place.host}`
}

async function create(path: string, lock: LockFile): Promise<boolean> {
  try {
    const file = await open(path, 'wx', 0o600)
    try {
      await file.writeFile(JSON.stringify(lock))
    } catch (error) {
      // A full disk: half a lock would keep the next one waiting.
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

/** `broken`: a crash while it was written. */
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
  try {
    const { pid, began, token, place } = JSON.parse(text) as Record<string, unknown>
    if (!Number.isSafeInteger(pid) || (pid as number) < 1 || typeof token !== 'string') return null
    return { pid: pid as number, began: textOrNull(began), token, place: placeOf(place) }
  } catch {
    return null
  }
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
 * Removes the lock of a process that is gone, unless someone else was quicker. Several may find the same dead lock, and the slower must not
 * remove the quicker one's new one: so whoever removes it holds `lock.takeover` meanwhile and looks again first.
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

/** Its holder may have crashed within the few milliseconds that it is needed. What was moved aside and is no dead one's goes back. */
async function removeDeadGuard(guard: string, mine: LockFile): Promise<void> {
  const found = await readLock(guard)
  if (found === 'absent' || !(await isDeadGuard(guard, found))) return
  const aside = `${guard}.${mine.token}`
  try {
    await move(guard, aside)
    const moved = await readLock(aside)
    if (typeof moved === 'object' && typeof found === 'object' && moved.token !== found.token) await link(aside, guard)
  } catch {
    // Somebody was quicker.
  } finally {
    await remove(aside)
  }
}

async function isDeadGuard(guard: string, found: LockFile | 'broken'): Promise<boolean> {
  if (found !== 'broken') return !(await isAlive(guard, found, false))
  return ageOf(await signOfLife(guard)) > TAKEOVER_MAX_MS
}

async function removeOwn(path: string, token: string): Promise<void> {
  // Another token means that the folder was taken since.
  const now = await readLock(path)
  if (typeof now === 'object' && now.token === token) await remove(path)
}
