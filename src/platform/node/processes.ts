/**
 * Identifies processes. A process id is reused after a reboot or a wrap-around, so a process is identified by its id together with its
 * start time.
 */
import { execFile } from 'node:child_process'
import { readFile, readlink } from 'node:fs/promises'
import { hostname } from 'node:os'
import { SYSTEM_PROGRAM_MS } from './limits.ts'

export interface ProcessName {
  readonly pid: number
  /** The process's start time in the system's own format, or null if the system does not report it. */
  readonly began: string | null
}

/** The machine, boot and container within which a process id is valid. */
export interface Place {
  readonly host: string
  /** The kernel's boot id and the PID namespace. Each is null if the system does not report it. */
  readonly boot: string | null
  readonly container: string | null
  /** A Mac's hardware UUID, used because its host name changes with the network. Absent on other systems. */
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
 * Compares two places. `here`: they share their process ids. `near`: the same machine, but another container or an earlier boot, so process
 * ids cannot be compared. `elsewhere`: another machine.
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

/** Whether this same process is still running. If its start time is unknown, any process with its id counts. */
export async function isRunning(name: ProcessName): Promise<boolean> {
  try {
    process.kill(name.pid, 0)
  } catch (error) {
    // EPERM means that the process exists and belongs to another user.
    if (!(error instanceof Error && 'code' in error && error.code === 'EPERM')) return false
  }
  if (name.began === null) return true
  const now = await beganAt(name.pid)
  return now === null ? process.platform !== 'linux' : now === name.began
}

/** The start time of a process, or null if it is unknown. A Linux zombie process also gives null. */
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
