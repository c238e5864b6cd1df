/**
 * Ends the processes that an environment leaves behind, also after this process was killed: a shell in a session of its own that waits for the end
 * of its input. It finds them by a variable in their environment, which survives `setsid` and double forks, and by a process group, which
 * survives a cleared environment. They get SIGTERM, and SIGKILL after LEFTOVER_GRACE_MS. Windows has no warden; there job objects end
 * them (bridge/python/grapevine_bridge/life/windows.py).
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import type { Socket } from 'node:net'
import { ENDING_POLL_MS, LEFTOVER_GRACE_MS } from './limits.ts'

/** $1: the variable's name; $2: the process group, or empty. */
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

/** The name of a variable that no other process has; set it to 1 for what is to be watched. */
export function newMark(): string {
  return `GRAPEVINE_OWNER_${randomBytes(8).toString('hex')}`
}

export class Warden {
  readonly #mark: string
  readonly #shell: ChildProcess | null
  readonly #ended: Promise<void>

  /** `group`: the id of a process that leads a group. It keeps neither this thread nor this process alive, and acts when they end. */
  constructor(mark: string, group?: number) {
    this.#mark = mark
    const shell = HAS_WARDENS ? spawn(...command(mark, group), { stdio: ['pipe', 'ignore', 'ignore'], ...apart() }) : null
    this.#shell = shell
    this.#ended = new Promise((resolve) => {
      if (shell === null) resolve()
      shell?.once('exit', () => resolve()).once('error', () => resolve())
    })
    shell?.unref()
    const input = shell?.stdin as Socket | null | undefined
    input?.on('error', () => undefined).unref()
  }

  /** Resolves when none of them is left. */
  async sweep(): Promise<void> {
    this.#shell?.ref()
    this.#shell?.stdin?.destroy()
    await this.#ended
  }

  /** The same for a thread that cannot wait for events. */
  sweepNow(group?: number): void {
    if (this.#shell === null) return
    spawnSync(...command(this.#mark, group), { stdio: 'ignore', ...apart() })
    this.#shell.kill('SIGKILL')
    this.#shell.stdin?.destroy()
  }
}

function command(mark: string, group: number | undefined): [string, string[]] {
  // Where no process started, Node reports the id 0, which is the group of kernel threads.
  return ['/bin/sh', ['-c', SCRIPT, 'grapevine-warden', mark, group ? String(group) : '']]
}

/** Out of the terminal's reach, and without the marks of an outer Grapevine. */
function apart() {
  return { detached: true, env: { PATH: `/usr/bin:/bin:${process.env.PATH ?? ''}`, LC_ALL: 'C' } }
}
