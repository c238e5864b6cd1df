/**
 * Keeps the machine from idle sleep, using the operating system's own tools; CPU load alone does not count as activity. A child process
 * holds the request and prints HOLDING once it is granted. The child exits when its stdin closes, so it also exits if this process is
 * killed. A tool that is missing or fails is harmless, and is not tried again.
 */
import { type ChildProcessByStdio, spawn } from 'node:child_process'
import type { Readable, Writable } from 'node:stream'
import { systemProgram } from './windows.ts'

interface Means {
  /** The program to run, followed by its arguments. */
  readonly words: readonly [string, ...string[]]
  /** The name shown to the user. */
  readonly name: string
}

const HOLDING = 'grapevine-holds'

/**
 * A shell script that runs a tool which holds the request while its own command runs. The shell leads a process group, and kills that group
 * when the tool exits or stdin closes, because the tool may hang before it starts its command.
 */
const AROUND = `exec 3<&0
{ "$@" /bin/sh -c 'echo ${HOLDING}; read -r _' <&3; kill -TERM -$$; } &
read -r _; kill -TERM -$$`

/**
 * The PowerShell script that holds the request on Windows. The flags are ES_CONTINUOUS and ES_SYSTEM_REQUIRED, and the state lasts as long
 * as the thread that set it.
 */
const EXECUTION_STATE = [
  "$ErrorActionPreference = 'Stop'",
  `Add-Type -Namespace Grapevine -Name Power -MemberDefinition '[DllImport("kernel32.dll")] public static extern int SetThreadExecutionState(int flags);'`,
  `if ([Grapevine.Power]::SetThreadExecutionState(0x80000001) -ne 0) { [Console]::Out.WriteLine('${HOLDING}'); [void][Console]::In.ReadLine() }`,
].join('; ')

/** The ways to prevent sleep on `platform`, best first. */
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
    // Inhibiting only `idle` is the fallback, because polkit grants no more than that to a service or an ssh login.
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

  /** Requests or releases the sleep inhibitor. Never waits and never throws. */
  keep(isWanted: boolean): void {
    if (!isWanted) this.#release()
    else if (this.#holder === null) this.#hold()
  }

  /** Releases the inhibitor permanently. Resolves when the child processes have exited. */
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
    // PowerShell takes a second to start reading stdin, so kill it instead of waiting.
    if (process.platform === 'win32') this.#holder?.kill()
    this.#holder = null
  }
}

/**
 * Starts the child detached from the terminal, so that it gets no Ctrl-C and cannot prompt for a password. Returns null if no process can
 * be started now.
 */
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
