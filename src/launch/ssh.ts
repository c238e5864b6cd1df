/**
 * Connects to the agent on a host, which is our program that starts and stops peers there. The connection uses the system's ssh with the
 * user's config, ssh-agent and known hosts, or the command in GRAPEVINE_SSH. All hosts are first tried without prompts, with retries if the
 * server drops the connection. In a terminal, hosts that need a password or a host key confirmation are then tried one at a time. Except on
 * Windows, ssh is made to ignore Ctrl-C, because the connection is needed to stop the peers. Fails with `host_failed`.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { pipeline } from 'node:stream/promises'
import { setTimeout as wait } from 'node:timers/promises'
import type { Host } from '../settings/machines/hosts.ts'
import { within } from '../util/deadline.ts'
import { quoted } from '../util/shell/quoted.ts'
import { systemClock } from '../util/system-clock.ts'
import { type Calls, Channel, hostFailure } from './channel.ts'
import type { HostAgent, HostNews } from './host/host.ts'
import { ALIVE_QUESTIONS, ALIVE_SECONDS, CONNECT_SECONDS, HANG_UP_MS, KEPT_OUTPUT_CHARACTERS, LOGIN_MS, LOGIN_RETRY_MS } from './limits.ts'
import {
  type FailedLogin,
  lastLine,
  loginCause,
  loginScript,
  needsAnswer,
  REMOTE_COMMAND,
  type Setup,
  stageIn,
  valuesOf,
  wasDropped,
} from './login.ts'
import { ownPackage, type Package } from './package.ts'
import { LoginSlots } from './setup/login-slots.ts'

/** A connection to a HostAgent. */
export interface Link {
  readonly call: Calls<HostAgent>
  /**
   * The interpreter that the login script chose instead of the host's `python`. Undefined if it chose no other, and null if the interpreter
   * that the user named does not exist on the host.
   */
  readonly python?: string | null | undefined
  /**
   * Sends a call without waiting for an answer: `receive` for a chunk of a file, or `carry` for data of the tunnel. Resolves when the
   * connection can take more data.
   */
  tell(name: 'receive' | 'carry', ...args: readonly unknown[]): Promise<void>
  /** Resolves with the cause when the connection has ended. */
  readonly ended: Promise<string>
  close(): Promise<void>
}

export interface SshOptions {
  /** The command to run instead of `ssh`. */
  readonly command?: string | undefined
  /** Whether ssh may prompt the user. */
  readonly interactive?: boolean
}

/** The characters that OpenSSH refuses in a host name since 9.6. Earlier versions pass the name to the shell of a ProxyCommand. */
const UNSAFE_FOR_SSH = /[\s'`"$\\;&<>|(){}]/

export class Ssh {
  readonly #options: SshOptions
  readonly #slots = new LoginSlots(systemClock)
  #package: Promise<Package> | null = null
  #questions: Promise<unknown> = Promise.resolve()

  constructor(options: SshOptions) {
    this.#options = options
  }

  /** Settles when the interactive logins that are queued now have finished. */
  get questions(): Promise<unknown> {
    return this.#questions
  }

  package(): Promise<Package> {
    this.#package ??= ownPackage()
    return this.#package
  }

  /** Logs in to `host` and starts the agent there. `signal` aborts the login, but does not close an established link. */
  async connect(host: Host, news: HostNews, signal: AbortSignal, setup?: Setup): Promise<Link> {
    const { command, interactive = false } = this.#options
    if (/(^|@)-/.test(host.name) || (!command && UNSAFE_FOR_SSH.test(host.name)))
      throw hostFailure('ssh takes no such host name; correct it, or give the host a plain name in ~/.ssh/config')
    // The time left for the login. Attempts and the pauses between them use it up, but waiting behind other hosts for a slot does not.
    let leftMs = LOGIN_MS
    const attempt = async (mayPrompt: boolean) => {
      const release = await this.#slots.take()
      if (signal.aborted) release()
      signal.throwIfAborted()
      const deadlineMs = systemClock.now() + leftMs
      const child = spawnSsh(command || 'ssh', host.name, mayPrompt)
      child.stdout.once('data', release)
      const login = new Session(child, news, !mayPrompt, setup).login(host, () => this.package(), mayPrompt ? null : leftMs, signal)
      const outcome = await login.finally(release)
      leftMs = deadlineMs - systemClock.now()
      return outcome
    }
    let outcome = await attempt(false)
    for (const pauseMs of LOGIN_RETRY_MS) {
      leftMs -= pauseMs
      if (!('stages' in outcome && wasDropped(outcome)) || leftMs <= 0) break
      await wait(pauseMs, undefined, { signal })
      outcome = await attempt(false)
    }
    if ('stages' in outcome && interactive && needsAnswer(outcome)) {
      const asked = this.#questions.then(() => attempt(true))
      this.#questions = asked.catch(() => undefined)
      outcome = await asked
    }
    if (signal.aborted && 'close' in outcome) await outcome.close()
    signal.throwIfAborted()
    if ('stages' in outcome) throw hostFailure(loginCause(outcome, quoted(host.name), host))
    return outcome
  }
}

/**
 * Starts ssh. `command` is a path, or shell words as in git's GIT_SSH_COMMAND. Unless `mayPrompt` is set, ssh is detached from the
 * terminal, so that a jump host's ssh cannot prompt either.
 */
function spawnSsh(command: string, host: string, mayPrompt: boolean): ChildProcessWithoutNullStreams {
  const options = [
    ...(mayPrompt ? [] : ['BatchMode=yes']),
    ...[`ConnectTimeout=${CONNECT_SECONDS}`, `ServerAliveInterval=${ALIVE_SECONDS}`, `ServerAliveCountMax=${ALIVE_QUESTIONS}`],
    // Override options that the user's config may set for interactive logins.
    ...['RequestTTY=no', 'RemoteCommand=none', 'ClearAllForwardings=yes', 'Compression=yes'],
    // As the master, this process would carry the user's own sessions to the host, and end them when it ends. An existing master is used.
    'ControlMaster=no',
  ]
  const words = [...options.flatMap((option) => ['-o', option]), host, REMOTE_COMMAND]
  if (process.platform === 'win32') {
    const [program = command, ...own] = existsSync(command)
      ? []
      : (command.match(/"[^"]*"|\S+/g) ?? []).map((word) => word.replaceAll('"', ''))
    // A hidden process gets its own console, in which nobody would see a prompt.
    return spawn(program, [...own, ...words], { windowsHide: !mayPrompt })
  }
  const script = `trap '' INT; exec ${existsSync(command) && command.includes('/') ? quoted(command) : command} "$@"`
  return spawn('/bin/sh', ['-c', script, 'grapevine-ssh', ...words], { detached: !mayPrompt })
}

class Session implements Link {
  readonly ended: Promise<string>
  readonly #child: ChildProcessWithoutNullStreams
  readonly #leadsGroup: boolean
  readonly #channel: Channel
  readonly #stages: string[] = []
  readonly #hasNode = Promise.withResolvers<true>()
  readonly #isReady = Promise.withResolvers<true>()
  readonly #setup: Setup | undefined
  #cancelDeadline = () => {}
  #stderr = ''

  constructor(child: ChildProcessWithoutNullStreams, news: HostNews, leadsGroup: boolean, setup?: Setup) {
    this.#setup = setup
    this.#child = child
    this.#leadsGroup = leadsGroup && process.platform !== 'win32'
    this.#channel = new Channel(child.stdin, { ...news, ready: () => this.#isReady.resolve(true) })
    const keep = (text: string) => {
      this.#stderr = (this.#stderr + text).slice(-KEPT_OUTPUT_CHARACTERS)
    }
    child.stdin.on('error', () => undefined)
    child.stderr.setEncoding('utf8').on('data', keep)
    createInterface({ input: child.stdout }).on('line', (line) => this.#take(line))
    const exit = new Promise((resolve) => child.on('exit', resolve).on('error', (error) => resolve(keep(error.message))))
    const closed = new Promise((resolve) => child.on('close', resolve))
    // Wait only briefly for the pipes to close, because a master connection that ssh used keeps them open.
    this.ended = exit.then(() => within(systemClock, HANG_UP_MS / 10, closed)).then(() => this.#end())
  }

  readonly call = ((name, ...args) => this.#channel.call(name, ...args)) as Calls<HostAgent>

  get python(): string | null | undefined {
    return this.#stages.includes('mistyped') ? null : valuesOf(this.#stages, 'python').at(-1)
  }

  tell(name: string, ...args: readonly unknown[]): Promise<void> {
    this.#channel.tell(name, ...args)
    return this.#channel.drained()
  }

  /**
   * Runs the login script and starts the agent. `limitMs` applies only until Node or the installer is running, because a launcher that runs
   * from a git clone may then have to build the agent's code, which takes longer.
   */
  async login(host: Host, own: () => Promise<Package>, limitMs: number | null, signal: AbortSignal): Promise<Link | FailedLogin> {
    // Close gently during an installation, so that the installer can stop pip and remove its files.
    const giveUp = () => (this.#stages.at(-1) === 'installing' ? void this.close() : this.#kill())
    if (limitMs !== null) this.#cancelDeadline = systemClock.after(limitMs, giveUp)
    const reaches = (stage: Promise<unknown>) => Promise.race([stage.then(() => true), this.ended.then(() => false)])
    signal.addEventListener('abort', giveUp)
    try {
      this.#child.stdin.write(loginScript(host, this.#setup))
      if (await reaches(this.#hasNode.promise)) {
        this.#cancelDeadline()
        await reaches(own().then(({ agent }) => this.#child.stdin.write(`${Buffer.from(agent).toString('base64')}\n`)))
        if (await reaches(this.#isReady.promise)) return this
      }
      return { stages: this.#stages, stderr: this.#stderr, code: this.#child.exitCode }
    } catch (error) {
      giveUp()
      throw error
    } finally {
      this.#cancelDeadline()
      signal.removeEventListener('abort', giveUp)
    }
  }

  async close(): Promise<void> {
    this.#child.stdin.end()
    await within(systemClock, HANG_UP_MS, this.ended)
    this.#kill()
    await this.ended
  }

  #take(line: string): void {
    const stage = stageIn(line)
    if (stage === null) this.#channel.take(line)
    else this.#stages.push(stage)
    if (stage === 'node') this.#hasNode.resolve(true)
    if (stage === 'requirements') this.#cancelDeadline()
    if (stage === 'installing') this.#sendRequirements()
    // The login script has given up. Close stdin, because a wrapper around ssh may not exit while stdin is open.
    if (stage === 'none') this.#child.stdin.end()
  }

  #sendRequirements(): void {
    const { stdin } = this.#child
    this.#setup?.onInstalling?.()
    pipeline(this.#setup?.requirements?.lines() ?? [], stdin, { end: false }).catch((error: unknown) => {
      this.#stderr += `\n${error}`
      stdin.end()
    })
  }

  /** Kills ssh, together with any process that it started for a jump host. */
  #kill(): void {
    const { pid, exitCode, signalCode } = this.#child
    try {
      if (pid !== undefined && exitCode === null && signalCode === null) process.kill(this.#leadsGroup ? -pid : pid, 'SIGKILL')
    } catch {
      // Windows and macOS throw for a process that has just exited.
    }
  }

  #end(): string {
    const said = this.#child.exitCode === SSH_FAILED ? lastLine(this.#stderr) : ''
    const cause = `the connection was lost${said === '' ? '' : ` (${said})`}`
    this.#channel.end(hostFailure(cause))
    for (const stream of [this.#child.stdin, this.#child.stdout, this.#child.stderr]) stream.destroy()
    return cause
  }
}

/** The exit code of ssh's own errors. */
const SSH_FAILED = 255
