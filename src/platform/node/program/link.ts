/**
 * The connection between a user's training loop (the "program") and its daemon: a local socket with one JSON message per line, and shared
 * memory. The program listens and the daemon connects. Each side notices the other's exit when the socket closes.
 *
 * The daemon sends:
 *   {"unshared": [...]}     once: the names of the program's buffers that the run does not have
 *   {"ready": {...}}        once: the run's id and the daemon's addresses (ProgramRun)
 *   {"begin": {...}}        the program may start training (Begin); the shared memory may hold its initial parameters
 *   {"launched": true}      each host of --hosts has started the program or failed
 *   {"answer": {...}}       the reply to each boundary (Answer); the shared memory holds the difference to add
 *   {"saved": true}         after the answer to a boundary with "save": the checkpoint is written, or a warning has said why not
 *   {"hold": true}, false   pause, or resume
 *   {"event": {...}}        an event, as --json prints it
 *   {"stopped": "why"}      the daemon is exiting; if it exits without this message, the program starts a new daemon
 *
 * The program sends a message after an update (a "boundary"), and never a second one before the first is answered:
 *   {"updates": 3, "steps": 2048, "returns": [21.5], "normalisers": [...]}
 * The counts and returns are those since the previous boundary, and the parameters are in the shared memory. "infos" may hold the final
 * infos of the most recent of those episodes. "save": true asks for a checkpoint. "iteration": true says that the program has just learned
 * from a whole rollout.
 */
import { once } from 'node:events'
import { rmdir } from 'node:fs/promises'
import { createConnection, type Socket } from 'node:net'
import { join } from 'node:path'
import type { ProgramOffer } from '../../../ports/program.ts'
import { GrapevineError, messageOf } from '../../../util/errors.ts'
import { readLines } from '../control.ts'
import { remove } from '../system/busy-files.ts'
import { MAX_BOUNDARY_BYTES, MAX_UNREAD_BYTES } from './limits.ts'
import { openMemory, type ProgramMemory } from './memory.ts'

/** Running moments of one normaliser, as JSON. */
export interface ToldMoments {
  readonly count: number
  readonly mean: readonly number[]
  readonly m2: readonly number[]
}

export interface ProgramRun {
  /** The run's id. */
  readonly run: string
  readonly addresses: readonly string[]
  /** The invite token with which others can join as trusted peers. */
  readonly invitation: string | null
  readonly dashboard: string | null
  readonly dataDir: string
  /** True if another peer created the run. */
  readonly joined?: boolean
}

interface Others {
  /** The combined statistics of the other peers' normalisers. Absent if they have not changed. */
  readonly others?: readonly ToldMoments[]
}

export interface Begin extends Others {
  /** This peer's environment steps and updates so far. */
  readonly steps: number
  readonly updates: number
  /** Whether the program must replace its parameters with those in the shared memory. */
  readonly taken: boolean
  /** The saved statistics of the program's own normalisers. If absent, they stay as they are. */
  readonly own?: readonly ToldMoments[]
}

export interface Answer extends Others {
  /**
   * The number of averaging steps since the last answer. If it is above 0, the program adds the shared memory's values to its parameters.
   */
  readonly mixes: number
  /** Factor for the learning rate. */
  readonly rate: number
  /** The factor by which the program may shorten its rollouts. */
  readonly shrink: number
}

export type Said =
  | { unshared: readonly string[] }
  | { saved: true }
  | { launched: true }
  | { ready: ProgramRun }
  | { begin: Begin }
  | { answer: Answer }
  | { hold: boolean }
  | { event: object }
  | { stopped: string }

/** The part of the connection that the learner uses. */
export interface ProgramLine {
  readonly memory: ProgramMemory
  /** Calls `listener` with each line that the program sends. */
  onLine(listener: (line: string) => void): void
  say(said: Said): void
  /** Writes a checkpoint, and never rejects. Absent if no checkpoint can be written. */
  readonly save?: (() => Promise<void>) | undefined
}

export class ProgramLink implements ProgramLine {
  /** Resolves when the program has exited or closed the connection. */
  readonly ended: Promise<void>
  readonly memory: ProgramMemory
  save: (() => Promise<void>) | undefined
  readonly #socket: Socket

  private constructor(socket: Socket, memory: ProgramMemory) {
    this.#socket = socket
    this.memory = memory
    socket.on('error', () => undefined)
    this.ended = new Promise((resolve) => socket.once('close', () => resolve()))
  }

  /**
   * Connects to the program, which may remove its temporary folder from then on. If the program is not listening, removes that folder and
   * throws `program`.
   */
  static async connect(offer: ProgramOffer): Promise<ProgramLink> {
    const { folder, tcp } = offer
    const memory = openMemory(offer)
    const socket = tcp === undefined ? createConnection(join(folder, 'socket')) : createConnection(tcp.port, '127.0.0.1').setNoDelay()
    try {
      await once(socket, 'connect')
    } catch (error) {
      memory.close()
      for (const name of ['memory', 'socket', 'program.json']) await remove(join(folder, name)).catch(() => undefined)
      await rmdir(folder).catch(() => undefined)
      const message = `The program that started this daemon has ended (${messageOf(error)}); start it again.`
      throw new GrapevineError('program', 'local', message)
    }
    if (tcp !== undefined) socket.write(`${tcp.secret}\n`)
    return new ProgramLink(socket, memory)
  }

  onLine(listener: (line: string) => void): void {
    readLines(this.#socket, MAX_BOUNDARY_BYTES, listener)
  }

  say(said: Said): void {
    if (this.#socket.writable) this.#socket.write(`${JSON.stringify(said)}\n`)
  }

  /** Sends an event, as --json prints it. Events are dropped while the program is too far behind in reading. */
  tell(event: object): void {
    if (this.#socket.writableLength < MAX_UNREAD_BYTES) this.say({ event })
  }

  /** Closes the connection. `reason` tells the program why the daemon is exiting, and is null if the daemon never had a run. */
  close(reason: string | null): void {
    if (reason !== null) this.say({ stopped: reason })
    this.#socket.end()
    this.#socket.unref()
    this.memory.close()
  }
}
