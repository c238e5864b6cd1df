/**
 * Keeps the machine from idle sleep by the system's own means: a CPU under load does not count as activity. A child process holds the request, prints
 * HOLDING once it does, and ends when its input does, so also after this process was killed. A program that is missing or refuses costs nothing
 * else, and is not tried again.
 */
import { type ChildProcessByStdio, spawn } from 'node:child_process'
import type { Readable, Writable } from 'node:stream'
import { systemProgram } from './windows.ts'

interface Means {
  readonly words: readonly [string, ...string[]]
  /** For a person. */
  readonly name: string
}

const HOLDING = 'grapevine-holds'

/**
 * Runs a program that holds the request for as long as its own command runs. The shell leads a process group, which it ends when the program or the
 * input ends, because the program may hang before it starts its command.
 */
const AROUND = `exec 3<&0
{ "$@" /bin/sh -c 'echo ${HOLDING}; read -r _' <&3; kill -TERM -$$; } &
read -r _; kill -TERM -$$`

/** The flags are ES_CONTINUOUS and ES_SYSTEM_REQUIRED; the state lasts as long as the thread that set it. */
const EXECUTION_STATE = [
  "$ErrorActionPreference = 'Stop'",
  `Add-Type -Namespace Grapevine -Name Power -MemberDefinition '[DllImport("kernel32.dll")] public static extern int SetThreadExecutionState(int flags);'`,
  `if ([Grapevine.Power]::SetThreadExecutionState(0x80000001) -ne 0) { [Console]::Out.WriteLine('${HOLDING}'); [void][Console]::In.ReadLine() }`,
].join('; ')

/** The best first. */
function meansOf(platform: NodeJS.Platform): Means[] {
  if (platform === 'win32') {
    const powerShell = systemProgram('WindowsPowerShell/v1.0/powershell.exe')
    const words = [powerShell, '-NoProfile', '-NonInteractive', '-InputFormat', 'None', '-Command', EXECUTION_STATE] as const
    return [{ words, name: "Windows' execution state" }]
  }
  const around = (...words: string[]) => ['/bin/sh', '-c', AROUND, 'grapevine-awake', ...words] as const
  if (platform === 'darwin') return [{ words: around('caffeinate', '-i'), name: 'caffeinate' }]
  const inhibit = (what: string) => around('systemd-inhibit', `--what=${what}`, '--who=Grapevine', '--why=A peer is training')
  return [
    { words: inhibit('idle:sleep'), name: 'systemd-inhibit' },
    // All that polkit grants a service or a login over ssh.
    { words: inhibit('idle'), name: "systemd-inhibit; a desktop's own power settings may still suspend it" },
  ]
}

export class Awake {
  readonly #means = meansOf(process.platform)
  #tell: ((message: string) => void) | null
  #holder: ChildProcessByStdio<Writable, Readable, null> | null = null
  #gone: Promise<unknown> = Promise.resolve()

  /** `tell` is called once, when the system has granted the request for the first time. */
  constructor(tell: (message: string) => void) {
    this.#tell = tell
  }

  /** Never waits, and never throws. */
  keep(isWanted: boolean): void {
    if (!isWanted) this.#release()
    else if (this.#holder === null) this.#hold()
  }

  /** For good; resolves when its processes have ended. */
  async close(): Promise<void> {
    this.#means.length = 0
    this.#release()
    await this.#gone
  }

  #hold(): void {
    const [means] = this.#means
    const holder = means === undefined ? null : start(means)
    if (means === undefined || holder === null) return
    this.#holder = holder
    let printed = ''
    holder.stdout.setEncoding('latin1').on('data', (text: string) => {
      printed += text
      if (this.#holder !== holder || !printed.includes(HOLDING)) return
      const tell = this.#tell
      this.#tell = null
      tell?.(`keeping this machine from idle sleep while this peer learns (${means.name})`)
    })
    const ended = new Promise((resolve) => holder.once('exit', resolve).on('error', resolve)).then(() => {
      holder.stdout.destroy()
      if (this.#holder !== holder) return
      this.#release()
      this.#means.shift()
      this.#hold()
    })
    this.#gone = Promise.all([this.#gone, ended]).then(() => undefined)
  }

  #release(): void {
    this.#holder?.stdin.destroy()
    // PowerShell takes a second to come to its input.
    if (process.platform === 'win32') this.#holder?.kill()
    this.#holder = null
  }
}

/** Out of the terminal's reach: Ctrl-C is the peer's, and nobody is asked for a password. null: no process can be started at present. */
function start({ words: [program, ...words] }: Means): ChildProcessByStdio<Writable, Readable, null> | null {
  try {
    const child = spawn(program, words, { stdio: ['pipe', 'pipe', 'ignore'], detached: process.platform !== 'win32', windowsHide: true })
    child.on('error', () => undefined)
    child.stdin.on('error', () => undefined)
    return child
  } catch {
    return null
  }
}
