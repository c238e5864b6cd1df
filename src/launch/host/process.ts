/**
 * The process of a launched peer: `grapevine join` or the user's script, started in its own session so that it outlives the agent, the
 * helper program that starts peers on this host. Its data folder also holds its settings and secrets (readable only by the user), its
 * output (`peer.log`), and its process id, by which a later agent finds it.
 */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, createReadStream, existsSync, fstatSync, mkdirSync, openSync } from 'node:fs'
import { readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as wait } from 'node:timers/promises'
import { NOTES_VARIABLE, notesIn, readOutcome } from '../../envs/host/notes.ts'
import type { PeerStatus } from '../../observe/events.ts'
import { askDaemon } from '../../platform/node/control.ts'
import { LOCK_MAX_MS } from '../../platform/node/limits.ts'
import { lockHolder } from '../../platform/node/lock.ts'
import { isRunning, nameOf, type ProcessName } from '../../platform/node/processes.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import { remove } from '../../platform/node/system/busy-files.ts'
import { replaceWhole } from '../../platform/node/system/whole-file.ts'
import { type Failure, KILLED } from '../../ports/hosts.ts'
import { type Deadline, saveDeadline } from '../../store/deadline.ts'
import { saveRunSecret } from '../../store/run-secret.ts'
import { withoutTimes } from '../../util/log-time.ts'
import { systemClock } from '../../util/system-clock.ts'
import { KEPT_OUTPUT_CHARACTERS, PEER_STOP_MS, POLL_MS, SCRIPT_DAEMON_STOP_MS, WATCH_MS } from '../limits.ts'
import { type ScriptPeer, scriptVariables } from '../script/variables.ts'
import { keepLedger, type RunSteps, savedFacts, withOwnLimit } from './steps.ts'

/** How Grapevine is started on this host. */
export interface Command {
  /** The path of grapevine.cjs. */
  readonly program: string
  readonly cwd: string
  readonly env: NodeJS.ProcessEnv
  /** A wrapper command to put before the peer's command, such as systemd-run. */
  readonly before?: readonly string[]
}

/** What a peer needs to join the run as a trusted peer. */
export interface Admission {
  readonly run: string
  /** The launcher's address. */
  readonly address: string
  /** The text of the file with the swarm key, without which no peer can connect, or null if the swarm has no key. */
  readonly swarmKey: string | null
  /** The secret by which trusted peers of the run recognise each other, in hex, or null if it has none. */
  readonly secret: string | null
  readonly steps: RunSteps
  readonly deadline: Deadline | null
  /** If true, the agent only resumes watching (adopts) the peers that are already running, and starts no peer. */
  readonly adoptsOnly?: boolean
}

interface Launched extends ProcessName {
  /** The size of the log when this process started, in bytes. */
  readonly logFrom: number
  /** Whether the process is the user's script, which starts Grapevine's peer process (the daemon) itself. */
  readonly isScript?: boolean
}

const PROCESS_FILE = 'process.json'
export const LOG_FILE = 'peer.log'

/** The exit codes that are not failures: 0 (done) and 4 (ended without solving the environment). */
const GOOD_EXIT_CODES = [0, 4]

export interface PeerProcess {
  /** Whether the peer was already running when this agent started. */
  readonly adopted: boolean
  /** Resolves with the reason for the peer's failure, or with null if it reached its goal or was stopped. */
  readonly ended: Promise<Failure | null>
}

/**
 * Returns the peer that is running in `folder`, or starts a peer there. A new peer resumes from the folder's checkpoint if there is one.
 */
export async function ensurePeer(
  folder: string,
  { program, cwd, env, before = [] }: Command,
  job: Admission,
  flags: object,
  script?: ScriptPeer,
): Promise<PeerProcess> {
  const running = await runningIn(folder)
  if (running !== null) return { adopted: true, ended: untilGone(running, WATCH_MS).then(() => causeOfEnd(folder, running, null)) }
  if (job.adoptsOnly) return { adopted: true, ended: processIn(folder).then(({ failure }) => failure) }
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  const privateFile = async (name: string, content: string) => {
    await folderStorage(folder).write(name, Buffer.from(content), { secret: true })
    return join(folder, name)
  }
  // The launcher decides how the run is closed, whatever this folder remembers.
  const key = job.swarmKey === null ? { 'open-swarm': true } : { 'swarm-key': await privateFile('swarm.key', job.swarmKey) }
  const settings = await privateFile(
    'settings.json',
    JSON.stringify({ ...(await withOwnLimit(folder, flags, job.steps)), ...key }, null, 2),
  )
  await keepLedger(folder, job.run, job.steps)
  await saveDeadline(folderStorage(folder), job.run, systemClock, job.deadline)
  if (job.secret !== null) await saveRunSecret(folderStorage(folder), job.run, Buffer.from(job.secret, 'hex'))
  await remove(notesIn(folder), { recursive: true })
  mkdirSync(notesIn(folder))
  const log = openSync(join(folder, LOG_FILE), 'a', 0o600)
  const logFrom = fstatSync(log).size
  const joining = ['join', job.address, '--config', settings, '--continue']
  const [file, ...rest] = [...before, ...(script?.words ?? [process.execPath, program, ...joining, '--data-dir', folder, '--quiet'])]
  const variables = script && { ...(await scriptVariables(script, env)), GRAPEVINE_JOB: JSON.stringify([joining, folder]) }
  const child = spawn(file!, rest, {
    cwd,
    env: variables ?? { ...env, [NOTES_VARIABLE]: notesIn(folder) },
    detached: true,
    windowsHide: true,
    stdio: ['ignore', log, log],
  })
  closeSync(log)
  if (child.pid === undefined) throw new Error(`its process could not be started (${(await once(child, 'error'))[0]})`)
  const exit = once(child, 'exit')
  child.unref()
  const launched = { ...(await nameOf(child.pid)), logFrom, isScript: script !== undefined }
  await replaceWhole({ path: join(folder, PROCESS_FILE), content: JSON.stringify(launched) })
  return { adopted: false, ended: exit.then(([code, signalName]) => causeOfEnd(folder, launched, code ?? signalName)) }
}

/** The status of the peer in `folder`: `frozen` if it does not answer in time, and null if it is not listening. */
export function statusIn(folder: string): Promise<PeerStatus | 'frozen' | null> {
  // Once unanswered connections have filled the socket's backlog, further ones fail with EAGAIN.
  const failed = ({ code, message }: NodeJS.ErrnoException) => (code === 'timeout' || message.includes('EAGAIN') ? 'frozen' : null)
  return (askDaemon(folder, 'status') as Promise<PeerStatus>).catch(failed)
}

/**
 * Resolves with the peer's id and addresses once it has joined the run, or with null if it ends first. A peer that was already running
 * (`adopted`) but does not answer is returned without addresses.
 */
export async function untilReady(folder: string, { adopted, ended }: PeerProcess): Promise<Pick<PeerStatus, 'peer' | 'addresses'> | null> {
  for (let isOver = false; !isOver; isOver = await Promise.race([ended.then(() => true), wait(POLL_MS, false)])) {
    const status = await statusIn(folder)
    if (status !== null && status !== 'frozen') return status
    const saved = adopted && status === 'frozen' ? await savedFacts(folder) : null
    if (saved !== null) return { peer: saved.peer, addresses: [] }
  }
  return null
}

/** Stops the peer in `folder` and waits for it to exit. Resolves with whether a peer was running. */
export async function stopPeer(folder: string): Promise<boolean> {
  const running = await runningIn(folder)
  if (running === null) return false
  // On Windows every signal kills at once, so ask the peer through its control socket.
  if (process.platform === 'win32') await askDaemon(folder, 'stop').catch(() => undefined)
  else signal(running, 'SIGTERM')
  const deadline = setTimeout(() => signal(running, 'SIGKILL'), PEER_STOP_MS)
  await untilGone(running, POLL_MS)
  clearTimeout(deadline)
  if (running.isScript) await cleanUpAfterScript(folder, running)
  await remove(join(folder, PROCESS_FILE))
  return true
}

/** Cleans up after a script has exited: kills its workers, and waits for its daemon to write a checkpoint and exit. */
async function cleanUpAfterScript(folder: string, script: Launched): Promise<void> {
  signal(script, 'SIGKILL')
  for (let waitedMs = 0; waitedMs < SCRIPT_DAEMON_STOP_MS && (await lockHolder(folder)) !== null; waitedMs += POLL_MS) await wait(POLL_MS)
}

/** Sends a signal to the peer. For a script, it goes to the whole process group, which includes the script's workers. */
function signal({ pid, isScript }: Launched, name: NodeJS.Signals): void {
  try {
    process.kill(isScript ? -pid : pid, name)
  } catch {
    // The process has just exited.
  }
}

/** The state of the last process in `folder`. `failure` is null if it is running or exited normally. */
export async function processIn(folder: string): Promise<{ readonly isAlive: boolean; readonly failure: Failure | null }> {
  if ((await runningIn(folder)) !== null) return { isAlive: true, failure: null }
  const launched = await launchedIn(folder)
  return { isAlive: false, failure: launched && (await causeOfEnd(folder, launched, null)) }
}

function launchedIn(folder: string): Promise<Launched | null> {
  return readFile(join(folder, PROCESS_FILE), 'utf8')
    .then(JSON.parse)
    .catch(() => null)
}

async function runningIn(folder: string): Promise<Launched | null> {
  const launched = await launchedIn(folder)
  // Without a recorded start time (`began`), the process id may belong to another process by now.
  const isKnown = launched !== null && (launched.began !== null || (process.platform === 'win32' && (await isPeerOf(folder, launched))))
  return isKnown && (await isRunning(launched)) ? launched : null
}

/** Whether the process holds the folder's lock, or was started so recently that it may not have taken the lock yet. */
async function isPeerOf(folder: string, { pid }: ProcessName): Promise<boolean> {
  if ((await lockHolder(folder))?.pid === pid) return true
  const { mtimeMs = 0 } = (await stat(join(folder, PROCESS_FILE)).catch(() => null)) ?? {}
  return Math.abs(Date.now() - mtimeMs) < LOCK_MAX_MS
}

async function untilGone(name: ProcessName, periodMs: number): Promise<void> {
  while (await isRunning(name)) await wait(periodMs, undefined, { ref: false })
}

/**
 * Why the process failed, or null if it exited normally. `exit` is its exit code or signal if this agent started it. If `exit` is null, the
 * log and the lock file decide, because a peer removes its lock when it exits normally.
 */
async function causeOfEnd(folder: string, { logFrom, isScript }: Launched, exit: number | string | null): Promise<Failure | null> {
  if (isScript ? exit === 0 : typeof exit === 'number' && GOOD_EXIT_CODES.includes(exit)) return null
  const log = join(folder, LOG_FILE)
  const error = await errorInLog(log, logFrom, isScript)
  if (error !== undefined && typeof exit !== 'string') return { cause: error, code: readOutcome(folder).code }
  if (exit === null && !existsSync(join(folder, 'lock'))) return null
  const how =
    exit === null
      ? 'ended without warning (it was killed, or its host rebooted)'
      : typeof exit === 'string'
        ? `was killed by ${exit}`
        : `exited with code ${exit}`
  return { cause: `its process ${how}; its output is in ${log}`, ...(typeof exit !== 'number' && { code: KILLED }) }
}

/** The last error that Grapevine, or else the user's script, has printed to `log` after byte `from`. */
export async function errorInLog(log: string, from = 0, isScript = false): Promise<string | undefined> {
  const printed = withoutTimes(await endOfLog(log, from).catch(() => ''))
  return isScript ? scriptError(printed) : [...printed.matchAll(/^(?:error|grapevine|grapevine failed): (.*)/gm)].at(-1)?.[1]
}

/** The last exception that Python printed, followed by its frames. */
function scriptError(printed: string): string | undefined {
  const [, frames, error] = [...printed.matchAll(/^( {2}File ".*\n(?: .*\n)*)(\S.*)/gm)].at(-1) ?? []
  return error && `its script raised ${error}\n${frames!.trimEnd()}`
}

async function endOfLog(path: string, from: number): Promise<string> {
  const start = Math.max(from, (await stat(path)).size - KEPT_OUTPUT_CHARACTERS)
  return text(createReadStream(path, { start }))
}
