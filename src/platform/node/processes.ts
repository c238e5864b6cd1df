/**
 * Which process is which: a process id alone is used again after a reboot or a wrap-around, so a process is named by its id and the moment
 * it began, as the system tells it.
 */
import { execFile } from 'node:child_process'
import { readFile, readlink } from 'node:fs/promises'
import { hostname } from 'node:os'
import { SYSTEM_PROGRAM_MS } from './limits.ts'

export interface ProcessName {
  readonly pid: number
  /** The system's own words for when the process began; null where it does not tell. */
  readonly began: string | null
}

/** Where process ids mean the same. */
export interface Place {
  readonly host: string
  /** Of the kernel since it started, and of the container in it; null where the system does not tell. */
  readonly boot: string | null
  readonly container: string | null
  /** Of a Mac's hardware, because its host name changes with the network; absent elsewhere. */
  readonly machine?: string
}

let place: Promise<Place> | null = null

export function ownPlace(): Promise<Place> {
  place ??= findPlace()
  return place
}

async function findPlace(): Promise<Place> {
  const [boot, container] = await Promise.all([bootId().catch(() => null), readlink('/proc/self/ns/pid').catch(() => null)])
  const machine = process.platform === 'darwin' ? await hardwareId() : undefined
  return { host: hostname(), boot, container, ...(machine === undefined ? {} : { machine }) }
}

function hardwareId(): Promise<string | undefined> {
  const options = { env: { PATH: `${process.env.PATH ?? '/usr/bin'}:/usr/sbin` }, timeout: SYSTEM_PROGRAM_MS }
  return new Promise((resolve) => {
    execFile('ioreg', ['-rd1', '-c', 'IOPlatformExpertDevice'], options, (_, stdout) =>
      resolve(/"IOPlatformUUID" = "(.+)"/.exec(stdout)?.[1]),
    )
  })
}

/**
 * `here`: process ids of one place name the same processes in the other. `near`: the same kernel, or a machine of that name which may have started
 * anew, so that ids tell nothing. `elsewhere`: another machine.
 */
export function distance(a: Place, b: Place): 'here' | 'near' | 'elsewhere' {
  const isOneHost = a.machine !== undefined && b.machine !== undefined ? a.machine === b.machine : a.host === b.host
  if (a.boot === b.boot && a.container === b.container && (a.boot !== null || isOneHost)) return 'here'
  return (a.boot !== null && a.boot === b.boot) || isOneHost ? 'near' : 'elsewhere'
}

export function ownName(): Promise<ProcessName> {
  return nameOf(process.pid)
}

export async function nameOf(pid: number): Promise<ProcessName> {
  return { pid, began: await beganAt(pid) }
}

/** Is this very process still running? Where the system does not tell when it began, any process with that id counts. */
export async function isRunning(name: ProcessName): Promise<boolean> {
  try {
    process.kill(name.pid, 0)
  } catch (error) {
    // EPERM: it exists and is another user's.
    if (!(error instanceof Error && 'code' in error && error.code === 'EPERM')) return false
  }
  if (name.began === null) return true
  const now = await beganAt(name.pid)
  return now === null ? process.platform !== 'linux' : now === name.began
}

/** null also for a Linux process that has ended and only waits to be collected by its parent. */
async function beganAt(pid: number): Promise<string | null> {
  if (process.platform === 'linux') {
    try {
      const stat = await readFile(`/proc/${pid}/stat`, 'utf8')
      // The second field is the command in parentheses and may hold spaces; state is field 3 and start time, in ticks since boot, field 22.
      const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
      return fields[0] === 'Z' || fields[0] === 'X' ? null : `${await bootId()} ${fields[19]}`
    } catch {
      return null
    }
  }
  if (process.platform === 'win32') return null
  return new Promise((resolve) => {
    execFile('ps', ['-o', 'lstart=', '-p', String(pid)], { env: { ...process.env, LC_ALL: 'C', TZ: 'UTC' } }, (error, stdout) =>
      resolve(error === null && stdout.trim() !== '' ? stdout.trim() : null),
    )
  })
}

async function bootId(): Promise<string> {
  return (await readFile('/proc/sys/kernel/random/boot_id', 'utf8')).trim()
}
