/** Hosts for `--hosts` that are folders of this machine, behind a stand-in for ssh, and a look at the processes that run in them. */
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import type { TestContext } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'

/** Runs the remote command in the host's home folder, after its `profile`, with a greeting that ends no line. Logs its arguments. */
const SSH = `#!/bin/sh
root=$(dirname "$0")
printf '%s\\n' "$*" >>"$root/calls"
while [ "$1" = -o ]; do shift 2; done
HOME=$root/homes/$1
[ -d "$HOME" ] || { echo "ssh: Could not resolve hostname $1: Name or service not known" >&2; exit 255; }
shift; cd; printf 'Welcome! '
. ./profile
exec /bin/sh -c "$*"
`

/** A process may end by itself once its parent has been killed. */
export function killAll(processes: readonly { readonly pid: number }[]): void {
  for (const { pid } of processes) {
    try {
      process.kill(pid, 'SIGKILL')
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
    }
  }
}

export class FakeHosts {
  /** Its name needs quoting. */
  readonly root = realpathSync(mkdtempSync(join(tmpdir(), "grapevine hosts' $(x)-")))
  /** For GRAPEVINE_SSH. */
  readonly ssh = join(this.root, 'ssh')

  constructor(context: Pick<TestContext, 'after'>) {
    program(this.ssh, SSH)
    writeFileSync(join(this.root, 'calls'), '')
    context.after(() => {
      killAll(processesIn(this.root))
      rmSync(this.root, { recursive: true, force: true, maxRetries: 5 })
    })
  }

  /** Returns its home folder. `profile`: what its shell runs first; by default it has this Node and this machine's programs. */
  add(name: string, profile = `PATH='${dirname(process.execPath)}':$PATH`): string {
    const home = this.home(name)
    mkdirSync(home, { recursive: true })
    writeFileSync(join(home, 'profile'), `${profile}\n`)
    return home
  }

  home(name: string): string {
    return join(this.root, 'homes', name)
  }

  /** The arguments of each call of ssh so far. */
  get calls(): string[] {
    return readFileSync(join(this.root, 'calls'), 'utf8').split('\n').slice(0, -1)
  }
}

export function program(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
  chmodSync(path, 0o755)
}

/** The processes whose command line or home folder lies in `folder` (Linux). */
export function processesIn(folder: string): { readonly pid: number; readonly words: readonly string[] }[] {
  return readdirSync('/proc').flatMap((pid) => {
    try {
      const [words, variables] = ['cmdline', 'environ'].map((name) => readFileSync(`/proc/${pid}/${name}`, 'utf8').split('\0'))
      const isIn = words!.some((word) => word.startsWith(folder)) || variables!.some((one) => one.startsWith(`HOME=${folder}`))
      return isIn ? [{ pid: Number(pid), words: words! }] : []
    } catch {
      return []
    }
  })
}

/** The launched peers below `folder`. */
export function peersIn(folder: string): { readonly pid: number; readonly dataDir: string }[] {
  const peers = processesIn(folder).filter(({ words }) => words[2] === 'join' && words.includes('--continue'))
  return peers.map(({ pid, words }) => ({ pid, dataDir: words[words.indexOf('--data-dir') + 1]! }))
}

/** Resolves once `holds` does; rejects with `what` after `deadlineMs`. */
export async function eventually(what: string, deadlineMs: number, holds: () => boolean | Promise<boolean>): Promise<void> {
  for (const endMs = performance.now() + deadlineMs; !(await holds()); await sleep(100))
    if (performance.now() > endMs) throw new Error(`not within ${deadlineMs} ms: ${what}`)
}
