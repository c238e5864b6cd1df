/**
 * A warden ends the processes that an environment leaves behind, even if this process was killed. The warden is a shell in its own session
 * that waits for its input to close. It then finds the processes by an environment variable, which survives `setsid` and double forks, and
 * by a process group, which survives cleared variables. The processes get SIGTERM, and SIGKILL after LEFTOVER_GRACE_MS. Windows has no
 * warden, and uses job objects instead (python/server/grapevine_bridge/life/windows.py).
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import type { Socket } from 'node:net'
import { ENDING_POLL_MS, LEFTOVER_GRACE_MS } from './limits.ts'

/** The warden's shell script. $1 is the name of the marker variable; $2 is the process group, or empty. */
const SCRIPT = `
trap '' USR1 USR2
while read -r _; do :; done
left() {
  if [ -r /proc/self/environ ]; then
    { grep -lsF "$1=" /proc/[0-9]*/environ; [ -z "$2" ] || grep -ls ") [^Z] [0-9]* $2 " /proc/[0-9]*/stat; } | cut -d/ -f3
  else
    ps -axEww -o pid=,pgid=,stat=,command= | awk -v name="$1" -v group="$2" '$3 !~ /^Z/ && ($2 == group || index($0, name "=1")) { print $1 }'
  fi | sort -u
}
pids=$(left "$@"); [ -n "$pids" ] || exit 0
kill -TERM $pids; kill -CONT $pids
turn=0
while pids=$(left "$@"); [ -n "$pids" ] && [ $((turn += 1)) -le ${(2 * LEFTOVER_GRACE_MS) / ENDING_POLL_MS} ]; do
  [ $turn -le ${LEFTOVER_GRACE_MS / ENDING_POLL_MS} ] || kill -KILL $pids
  sleep ${ENDING_POLL_MS / 1_000}
done`

export const HAS_WARDENS = process.platform !== 'win32'

/** A unique name for a marker variable. Set that variable to 1 in each process that the warden should end. */
export function newMark(): string {
  return `GRAPEVINE_OWNER_${randomBytes(8).toString('hex')}`
}

export class Warden {
  readonly #mark: string
  readonly #shell: ChildProcess | null
  readonly #ended: Promise<void>

  /**
   * `group` is the pid of a process group's leader. The warden keeps neither this thread nor this process alive, and acts when either ends.
   */
  constructor(mark: string, group?: number) {
    this.#mark = mark
    const shell = HAS_WARDENS ? spawn(...command(mark, group), { stdio: ['pipe', 'ignore', 'ignore'], ...detachedOptions() }) : null
    this.#shell = shell
    this.#ended = new Promise((resolve) => {
      if (shell === null) resolve()
      shell?.once('exit', () => resolve()).once('error', () => resolve())
    })
    shell?.unref()
    const input = shell?.stdin as Socket | null | undefined
    input?.on('error', () => undefined).unref()
  }

  /** Ends the watched processes, and resolves when none is left. */
  async sweep(): Promise<void> {
    this.#shell?.ref()
    this.#shell?.stdin?.destroy()
    await this.#ended
  }

  /** Like `sweep`, but blocking, for a thread that cannot return to its event loop. */
  sweepNow(): void {
    if (this.#shell === null) return
    spawnSync(...command(this.#mark), { stdio: 'ignore', ...detachedOptions() })
    this.#shell.kill('SIGKILL')
    this.#shell.stdin?.destroy()
  }
}

function command(mark: string, group?: number): [string, string[]] {
  // If no process started, Node reports pid 0. Group 0 holds the kernel's threads, so that pid must not be passed to the script.
  return ['/bin/sh', ['-c', SCRIPT, 'grapevine-warden', mark, group ? String(group) : '']]
}

/**
 * Spawn options that put the warden out of reach of the terminal's signals, and drop the marker variables of an outer Grapevine process.
 */
function detachedOptions() {
  return { detached: true, env: { PATH: `/usr/bin:/bin:${process.env.PATH ?? ''}`, LC_ALL: 'C' } }
}
