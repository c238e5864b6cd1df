/**
 * The process of a launched peer: `grapevine join`, or the user's script, in a session of its own, which outlives the agent. Its data folder also holds its
 * settings and secrets, which only the user reads, what it prints (`peer.log`), and the name of the process, by which any later agent finds it.
 */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, createReadStream, existsSync, fstatSync, mkdirSync, openSync } from 'node:fs'
import { readFile, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as wait } from 'node:timers/promises'
import type { PeerStatus } from '../../observe/events.ts'
import { askDaemon } from '../../platform/node/control.ts'
import { LOCK_MAX_MS } from '../../platform/node/limits.ts'
import { lockHolder } from '../../platform/node/lock.ts'
import { NOTES_VARIABLE, notesIn } from '../../platform/node/notes.ts'
import { isRunning, nameOf, type ProcessName } from '../../platform/node/processes.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import { remove } from '../../platform/node/system/busy-files.ts'
import { saveRunSecret } from '../../store/run-secret.ts'
import { KEPT_OUTPUT_CHARACTERS, PEER_STOP_MS, POLL_MS, SCRIPT_DAEMON_STOP_MS, WATCH_MS } from '../limits.ts'
import { type ScriptPeer, scriptVariables } from '../script/variables.ts'
import { keepKnownSteps, type RunSteps, withOwnLimit } from './steps.ts'

/** How Grapevine is started on this host. */
export interface Command {
  /** The path of grapevine.cjs. */
  readonly program: string
  readonly cwd: string
  readonly env: NodeJS.ProcessEnv
  /** Words before a peer's command. */
  readonly before?: readonly string[]
}

/** What lets a peer into the run, as a trusted one. */
export interface Admission {
  readonly run: string
  /** Of the launcher. */
  readonly address: string
  /** The text of its file; null: the swarm has none. */
  readonly swarmKey: string | null
  /** In hex; null: the run has none. */
  readonly secret: string | null
  readonly steps: RunSteps
}

interface Launched extends ProcessName {
  /** Bytes that its log had before it began. */
  readonly logFrom: number
  /** It is the user's script, which starts the daemon. */
  readonly isScript?: boolean
}

const PROCESS_FILE = 'process.json'
export const LOG_FILE = 'peer.log'

/** Done, and ended unsolved. */
const GOOD_EXIT_CODES = [0, 4]

export interface PeerProcess {
  /** It ran before this agent came. */
  readonly adopted: boolean
  /** Resolves with why it failed, or with null where it reached its goal or was stopped. */
  readonly ended: Promise<string | null>
}

/** The peer that runs in `folder`, or a new one, which resumes where the folder has a checkpoint. */
export async function ensurePeer(
  folder: string,
  { program, cwd, env, before = [] }: Command,
  job: Admission,
  flags: object,
  script?: ScriptPeer,
): Promise<PeerProcess> {
  const running = await runningIn(folder)
  if (running !== null) return { adopted: true, ended: untilGone(running, WATCH_MS).then(() => causeOfEnd(folder, running, null)) }
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  const privateFile = async (name: string, content: string) => {
    await folderStorage(folder).write(name, Buffer.from(content), { secret: true })
    return join(folder, name)
  }
  const key = job.swarmKey === null ? {} : { 'swarm-key': await privateFile('swarm.key', job.swarmKey) }
  const settings = await privateFile(
    'settings.json',
    JSON.stringify({ ...(await withOwnLimit(folder, flags, job.steps)), ...key }, null, 2),
  )
  await keepKnownSteps(folder, job.run, job.steps)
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
  await writeFile(join(folder, PROCESS_FILE), JSON.stringify(launched))
  return { adopted: false, ended: exit.then(([code, signalName]) => causeOfEnd(folder, launched, code ?? signalName)) }
}

/** Resolves with its status once it has its run, or with null where it ends before. */
export async function untilReady(folder: string, { ended }: PeerProcess): Promise<PeerStatus | null> {
  for (let isOver = false; !isOver; isOver = await Promise.race([ended.then(() => true), wait(POLL_MS, false)])) {
    const status = await askDaemon(folder, 'status').catch(() => null)
    if (status !== null) return status as PeerStatus
  }
  return null
}

/** Resolves when no peer runs in `folder`, with whether one did. */
export async function stopPeer(folder: string): Promise<boolean> {
  const running = await runningIn(folder)
  if (running === null) return false
  // On Windows every signal kills.
  if (process.platform === 'win32') await askDaemon(folder, 'stop').catch(() => undefined)
  else signal(running, 'SIGTERM')
  const deadline = setTimeout(() => signal(running, 'SIGKILL'), PEER_STOP_MS)
  await untilGone(running, POLL_MS)
  clearTimeout(deadline)
  if (running.isScript) await endRest(folder, running)
  await remove(join(folder, PROCESS_FILE))
  return true
}

/** After a script has ended: its workers are killed, and its daemon has time to write a checkpoint and leave. */
async function endRest(folder: string, script: Launched): Promise<void> {
  signal(script, 'SIGKILL')
  for (let waitedMs = 0; waitedMs < SCRIPT_DAEMON_STOP_MS && (await lockHolder(folder)) !== null; waitedMs += POLL_MS) await wait(POLL_MS)
}

/** A script leads a process group with its workers. */
function signal({ pid, isScript }: Launched, name: NodeJS.Signals): void {
  try {
    process.kill(isScript ? -pid : pid, name)
  } catch {
    // It has just ended.
  }
}

/** `failure`: why the last process of `folder` failed; null: it runs, or ended in good order. */
export async function processIn(folder: string): Promise<{ readonly isAlive: boolean; readonly failure: string | null }> {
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
  // Without the time at which it began, the id may be another process's by now.
  const isKnown = launched !== null && (launched.began !== null || (process.platform === 'win32' && (await isPeerOf(folder, launched))))
  return isKnown && (await isRunning(launched)) ? launched : null
}

/** It holds the folder, or was started a moment ago and has not come to it yet. */
async function isPeerOf(folder: string, { pid }: ProcessName): Promise<boolean> {
  if ((await lockHolder(folder))?.pid === pid) return true
  const { mtimeMs = 0 } = (await stat(join(folder, PROCESS_FILE)).catch(() => null)) ?? {}
  return Math.abs(Date.now() - mtimeMs) < LOCK_MAX_MS
}

async function untilGone(name: ProcessName, periodMs: number): Promise<void> {
  while (await isRunning(name)) await wait(periodMs, undefined, { ref: false })
}

/** `exit`: how the process ended, where this agent started it; null: only its folder tells, which a peer gives back when it leaves in good order. */
async function causeOfEnd(folder: string, { logFrom, isScript }: Launched, exit: number | string | null): Promise<string | null> {
  if (isScript ? exit === 0 : typeof exit === 'number' && GOOD_EXIT_CODES.includes(exit)) return null
  const log = join(folder, LOG_FILE)
  const printed = await endOfLog(log, logFrom).catch(() => '')
  const error = isScript ? scriptError(printed) : [...printed.matchAll(/^(?:error|grapevine|grapevine failed): (.*)/gm)].at(-1)?.[1]
  if (error !== undefined && typeof exit !== 'string') return error
  if (exit === null && !existsSync(join(folder, 'lock'))) return null
  const how = exit === null ? 'ended without warning' : typeof exit === 'string' ? `was killed by ${exit}` : `exited with code ${exit}`
  return `its process ${how}; its output is in ${log}`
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
