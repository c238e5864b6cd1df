/**
 * The control socket, through which the command line talks to a running daemon. The socket is in the data folder, and only the same user
 * can open it. Requests and answers are JSON, one per line. If the path is too long for a socket, or the file system does not support
 * sockets, the socket is in a private temporary folder and the file `control` holds its path. On Windows it is a named pipe.
 *
 *   -> {"command":"status"}   (a command's arguments are further fields of this object)
 *   <- {"ok":true,"result":{...}}   or   {"ok":false,"error":{"code":"...","message":"..."}}
 */

import { once } from 'node:events'
import { chmod, readFile, rename, rm, rmdir, stat } from 'node:fs/promises'
import { createConnection, createServer, type Server, type Socket } from 'node:net'
import { dirname, join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { flag, flagsText } from '../../util/advice.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { parsedJson } from '../../util/json.ts'
import { temporaryFolder } from '../../util/temporary-folder.ts'
import {
  CONTROL_TIMEOUT_MS,
  MAX_CONTROL_ANSWER_BYTES,
  MAX_CONTROL_CONNECTIONS,
  MAX_CONTROL_REQUEST_BYTES,
  MAX_SOCKET_PATH_BYTES,
  STOP_POLL_MS,
  STOP_WAIT_MS,
} from './limits.ts'
import { holderElsewhere, lockHolder } from './lock.ts'
import { isRunning } from './processes.ts'
import { replaceWhole } from './system/whole-file.ts'
import { pipeName } from './system/windows.ts'

export type ControlCommand =
  | 'status'
  | 'stop'
  | 'pause'
  | 'resume'
  | 'invite'
  | 'meet'
  | 'peers'
  | 'ban'
  | 'unban'
  | 'checkpoint'
  | 'policies'
  | 'ports'
  | 'dashboard'
  | 'ledger'

/** A request with its command and arguments, not yet validated. */
export type ControlRequest = Readonly<Record<string, unknown>>

/**
 * One handler per command. A handler returns a JSON value or throws a GrapevineError, which the client rethrows. The handler of `stop` must
 * only start the shutdown, because its answer has to be sent before the server closes.
 */
export type ControlHandlers = Readonly<Record<string, (request: ControlRequest, caller: Caller) => unknown>>

/** A client connection. The handlers get the same Caller object for all requests on one connection. */
export interface Caller {
  /** Turns off the connection's idle timeout. `gone` is called once, after the client has disconnected and its last request is answered. */
  stay(gone: () => void): void
}

export interface ControlServer {
  /** Closes all connections and removes the socket. Idempotent. */
  close(): Promise<void>
}

type Answer =
  | { readonly ok: true; readonly result: unknown }
  | { readonly ok: false; readonly error: { readonly code: string; readonly message: string } }

/**
 * Opens the control socket of a data folder. The caller must hold the folder's lock, so any existing socket is stale and is replaced.
 * Throws `data_dir` if no socket can be opened.
 */
export async function serveControl(dataDir: string, handlers: ControlHandlers): Promise<ControlServer> {
  try {
    return await serve(dataDir, handlers)
  } catch (error) {
    if (error instanceof GrapevineError) throw error
    const message = `Cannot open the control socket in ${dataDir}: ${messageOf(error)}; choose another folder with ${flag('data-dir')}.`
    throw new GrapevineError('data_dir', 'local', message)
  }
}

async function serve(dataDir: string, handlers: ControlHandlers): Promise<ControlServer> {
  let place = await newSocketPath(dataDir, fitsSocket(join(dataDir, 'control.sock')))
  const sockets = new Set<Socket>()
  // Allow half-open connections: a client that pipes its requests in has closed its side before the first answer.
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    sockets.add(socket)
    socket.on('close', () => sockets.delete(socket))
    socket.on('error', () => socket.destroy())
    socket.setTimeout(CONTROL_TIMEOUT_MS, () => socket.destroy())
    let answered: Promise<void> = Promise.resolve()
    const caller: Caller = {
      stay(gone) {
        socket.setTimeout(0)
        const leave = () => void answered.then(gone)
        if (socket.destroyed) leave()
        else socket.once('close', leave)
      },
    }
    socket.on('end', () => void answered.then(() => socket.end()))
    readLines(socket, MAX_CONTROL_REQUEST_BYTES, (line) => {
      answered = answered.then(() => reply(socket, line, handlers, caller))
    })
  })
  server.maxConnections = MAX_CONTROL_CONNECTIONS
  try {
    await listen(server, place.path)
  } catch (error) {
    if (place.privateFolder !== null || process.platform === 'win32') throw error
    // Some network and shared file systems do not support sockets.
    place = await newSocketPath(dataDir, false)
    await listen(server, place.path)
  }
  // Other users may have access to the folder, but must not have access to the socket.
  if (process.platform !== 'win32') await chmod(place.path, 0o600)
  const own = await inode(place.path)
  let closing: Promise<void> | null = null
  const close = async () => {
    // Closing the server unlinks its path. If another daemon has taken the folder over, that daemon's socket is there, so move it aside
    // meanwhile.
    const aside = `${place.path}.new`
    const isOurs = (await inode(place.path)) === own
    if (!isOurs) await rename(place.path, aside).catch(() => undefined)
    const closed = new Promise<void>((done) => server.close(() => done()))
    for (const socket of sockets) socket.destroy()
    await closed
    if (!isOurs) return rename(aside, place.path).catch(() => undefined)
    if (process.platform !== 'win32') await rm(place.path, { force: true })
    if (place.privateFolder !== null) await rmdir(place.privateFolder).catch(() => undefined)
    await rm(join(dataDir, 'control'), { force: true })
  }
  return { close: () => (closing ??= close()) }
}

/**
 * Sends one command to the daemon of a data folder. Fails with `no_daemon` if none runs there, `not_ready` if it is starting or stopping,
 * `timeout` if it does not answer within CONTROL_TIMEOUT_MS, `control` if the answer is malformed, or with the daemon's own error code.
 */
export async function askDaemon(dataDir: string, command: ControlCommand, takes: ControlRequest = {}): Promise<unknown> {
  const path = await existingSocketPath(dataDir)
  const socket = createConnection(path)
  try {
    const line = await new Promise<string>((done, fail) => {
      socket.setTimeout(CONTROL_TIMEOUT_MS, () => fail(noAnswer(dataDir)))
      socket.on('error', fail)
      socket.on('close', () => fail(badAnswer(dataDir)))
      readLines(socket, MAX_CONTROL_ANSWER_BYTES, done)
      socket.on('connect', () => socket.write(`${JSON.stringify({ ...takes, command })}\n`))
    })
    const answer = parseAnswer(line)
    if (answer === null) throw badAnswer(dataDir)
    if (!answer.ok) throw new GrapevineError(answer.error.code, 'local', answer.error.message)
    return answer.result
  } catch (error) {
    throw error instanceof GrapevineError ? error : await unreachable(dataDir, error)
  } finally {
    socket.destroy()
  }
}

/**
 * Asks the daemon to stop, and waits until its process has exited. If the daemon is embedded in a program that keeps running, waits until
 * the folder is unlocked. With `all`, the daemon first stops the peers that it launched; `extraMs` extends the deadline for that.
 */
export async function stopDaemon(dataDir: string, { all = false, extraMs = 0 } = {}): Promise<void> {
  const holder = await lockHolder(dataDir)
  await askDaemon(dataDir, 'stop', { all })
  const deadlineMs = performance.now() + STOP_WAIT_MS + extraMs
  while ((await lockHolder(dataDir)) !== null) {
    if (performance.now() > deadlineMs) {
      const pid = holder?.pid
      throw new GrapevineError(
        'timeout',
        'local',
        `The daemon in ${dataDir} is still there after ${(STOP_WAIT_MS + extraMs) / 1000} s; end process ${pid}.`,
      )
    }
    await wait(STOP_POLL_MS)
  }
  const goneByMs = performance.now() + 1_000
  while (holder !== null && holder.pid !== process.pid && performance.now() < goneByMs && (await isRunning(holder)))
    await wait(STOP_POLL_MS)
}

/** The inode of `path`. Returns null if there is no such file, as for a named pipe on Windows. */
function inode(path: string): Promise<number | null> {
  return stat(path).then(
    ({ ino }) => ino,
    () => null,
  )
}

async function reply(socket: Socket, line: string, handlers: ControlHandlers, caller: Caller): Promise<void> {
  const result = await answerTo(line, handlers, caller)
  if (!socket.destroyed) socket.write(`${JSON.stringify(result)}\n`)
}

async function answerTo(line: string, handlers: ControlHandlers, caller: Caller): Promise<Answer> {
  try {
    const request = requestOf(line)
    const command = typeof request?.command === 'string' ? request.command : ''
    const handler = Object.hasOwn(handlers, command) ? handlers[command] : undefined
    if (request === null || handler === undefined) {
      return { ok: false, error: { code: 'usage', message: `Unknown command; this daemon knows ${Object.keys(handlers).join(', ')}.` } }
    }
    return { ok: true, result: (await handler(request, caller)) ?? null }
  } catch (error) {
    const code = error instanceof GrapevineError ? error.code : 'failed'
    return { ok: false, error: { code, message: messageOf(error) } }
  }
}

function requestOf(line: string): ControlRequest | null {
  const request = parsedJson(line)
  return typeof request === 'object' && request !== null ? (request as ControlRequest) : null
}

function parseAnswer(line: string): Answer | null {
  const value = parsedJson(line) as { ok?: unknown; error?: { code?: unknown; message?: unknown } } | null | undefined
  if (value?.ok === true) return value as Answer
  const fine = value?.ok === false && typeof value.error?.code === 'string' && typeof value.error.message === 'string'
  return fine ? (value as Answer) : null
}

/** Calls `take` with each complete line. Closes the socket if an unfinished line exceeds `maxBytes`. */
export function readLines(socket: Socket, maxBytes: number, take: (line: string) => void): void {
  let waiting = Buffer.alloc(0)
  socket.on('data', (chunk: Buffer) => {
    waiting = Buffer.concat([waiting, chunk])
    for (let end = waiting.indexOf(10); end >= 0; end = waiting.indexOf(10)) {
      take(waiting.toString('utf8', 0, end))
      waiting = waiting.subarray(end + 1)
    }
    if (waiting.length > maxBytes) socket.destroy()
  })
}

async function listen(server: Server, path: string): Promise<void> {
  await once(server.listen(path), 'listening')
  // A failed accept (no file handles left) must not end the daemon.
  server.on('error', () => undefined)
}

/** Chooses the path of a new socket, either `within` the data folder or in a temporary folder. Removes what an earlier daemon left. */
async function newSocketPath(dataDir: string, within: boolean): Promise<{ readonly path: string; readonly privateFolder: string | null }> {
  if (process.platform === 'win32') return { path: pipeName(dataDir), privateFolder: null }
  const path = join(dataDir, 'control.sock')
  const pointer = join(dataDir, 'control')
  const earlier = await socketElsewhere(dataDir)
  if (earlier !== null) {
    await rm(earlier, { force: true })
    await rmdir(dirname(earlier)).catch(() => undefined)
  }
  await rm(path, { force: true })
  await rm(pointer, { force: true })
  if (within) return { path, privateFolder: null }
  const privateFolder = temporaryFolder()
  const elsewhere = join(privateFolder, 'control.sock')
  if (!fitsSocket(elsewhere)) {
    throw new GrapevineError(
      'data_dir',
      'local',
      `The path ${dataDir} is too long for a socket, and so is ${privateFolder}; choose a shorter ${flag('data-dir')}.`,
    )
  }
  await replaceWhole({ path: pointer, content: elsewhere, secret: true })
  return { path: elsewhere, privateFolder }
}

async function existingSocketPath(dataDir: string): Promise<string> {
  if (process.platform === 'win32') return pipeName(dataDir)
  const named = await socketElsewhere(dataDir)
  if (named !== null) return named
  const path = join(dataDir, 'control.sock')
  if (!fitsSocket(path)) throw await noDaemon(dataDir)
  return path
}

/** The socket path in the file `control`, or null if that file is missing or does not name a Grapevine socket. */
async function socketElsewhere(dataDir: string): Promise<string | null> {
  const named = await readFile(join(dataDir, 'control'), 'utf8').catch(() => '')
  return fitsSocket(named) && /[\\/]grapevine-[^\\/]+[\\/]control\.sock$/.test(named) ? named : null
}

function fitsSocket(path: string): boolean {
  return Buffer.byteLength(path) <= MAX_SOCKET_PATH_BYTES
}

async function unreachable(dataDir: string, error: unknown): Promise<GrapevineError> {
  const nobody = error instanceof Error && 'code' in error && (error.code === 'ENOENT' || error.code === 'ECONNREFUSED')
  if (nobody) return noDaemon(dataDir)
  const reason = messageOf(error)
  return new GrapevineError('control', 'local', `Cannot speak to the daemon in ${dataDir}: ${reason}.`)
}

async function noDaemon(dataDir: string): Promise<GrapevineError> {
  const holder = await lockHolder(dataDir)
  if (holder !== null) {
    const message = `Process ${holder.pid} has ${dataDir} and does not answer yet: it is starting or leaving; try again in a moment.`
    return new GrapevineError('not_ready', 'local', message)
  }
  const far = await holderElsewhere(dataDir)
  if (far !== null) {
    const message = `${dataDir} is in use by ${far.name}, last seen ${Math.round(far.quietMs / 1_000)} s ago. A daemon answers only on its own machine; run this command there.`
    return new GrapevineError('no_daemon', 'local', message)
  }
  return new GrapevineError(
    'no_daemon',
    'local',
    `No daemon runs in ${dataDir}; start one there with ${flagsText({ 'data-dir': dataDir })}, or name another folder.`,
  )
}

function noAnswer(dataDir: string): GrapevineError {
  return new GrapevineError(
    'timeout',
    'local',
    `The daemon in ${dataDir} did not answer within ${CONTROL_TIMEOUT_MS / 1000} s; it may be stuck or paused.`,
  )
}

function badAnswer(dataDir: string): GrapevineError {
  return new GrapevineError('control', 'local', `The daemon in ${dataDir} hung up or gave no answer that this version understands.`)
}
