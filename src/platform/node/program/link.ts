/**
 * The line between a program of the user's and its daemon: a local socket with one JSON message a line, and the memory that they share. The program
 * listens and the daemon connects, so that the daemon's end is the program's news, and the program's end is the daemon's.
 *
 * The daemon says
 *   {"unshared": [...]}        names of the program's buffers that its run does not have, once
 *   {"ready": {...}}            where it and its run are found (ProgramRun), once
 *   {"begin": {...}}            the program may learn (Begin); its parameters may be in the memory
 *   {"launched": true}          each host of --hosts runs the program, or has failed
 *   {"answer": {...}}           to each boundary (Answer); what is to be added is in the memory
 *   {"saved": true}             after the answer to a boundary with "save": the checkpoint is written, or a warning said why not
 *   {"hold": true}, false       the program waits, or goes on
 *   {"event": {...}}            what --json prints
 *   {"stopped": "why"}          this daemon leaves; a program that hears nothing of it starts another one
 * and the program at its update boundaries, never twice without an answer in between,
 *   {"updates": 3, "steps": 2048, "returns": [21.5], "normalisers": [...]}      all since the last one; its parameters are in the memory
 * "infos" may hold the last info of each of the last of those episodes.
 * With "save": true the program asks for a checkpoint of them. With "iteration": true it has just learned from a whole rollout, and can take
 * part in rounds with a common start.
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
  /** With which others join it, as trusted peers. */
  readonly invitation: string | null
  readonly dashboard: string | null
  readonly dataDir: string
}

interface Others {
  /** What other peers' normalisers have seen together; absent: no news. */
  readonly others?: readonly ToldMoments[]
}

export interface Begin extends Others {
  /** Environment steps and updates of this peer before. */
  readonly steps: number
  readonly updates: number
  /** The program takes over the parameters in the memory. */
  readonly taken: boolean
  /** What its normalisers had seen before; absent: they begin as they are. */
  readonly own?: readonly ToldMoments[]
}

export interface Answer extends Others {
  /** How often others were mixed since the last answer; above 0 the program adds what is in the memory. */
  readonly mixes: number
  /** Factor for the learning rate. */
  readonly rate: number
  /** How many times shorter its rollouts may be; in rounds with a common start it need not be whole. */
  readonly shrink: number
  /** In such rounds: the next boundary comes with the next iteration, and waits for its answer. */
  readonly waits?: true
  /** The program takes over what is in the memory instead of adding it. */
  readonly taken?: true
  /** Replaces what its normalisers have seen. */
  readonly own?: readonly ToldMoments[]
}

export type Said =
  | { unshared: readonly string[] }
  | { saved: true }
  | { launched: true }
  | { ready: ProgramRun }
  | { begin: Begin }
  | { answer: Answer }
  | { hold: boolean }
  | { stopped: string }

/** What the learner needs of the line. */
export interface ProgramLine {
  readonly memory: ProgramMemory
  /** Each line that the program says. */
  onLine(listener: (line: string) => void): void
  say(said: Said): void
  /** Writes a checkpoint; never rejects. Absent: none can be written. */
  readonly save?: (() => Promise<void>) | undefined
}

export class ProgramLink implements ProgramLine {
  /** Resolves when the program has ended, or hung up. */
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

  /** The program may remove its folder as soon as it is connected. Throws `program`, and removes the folder itself, where nobody listens there. */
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
    this.#write(said)
  }

  /** What --json prints. A program that reads seldom misses some. */
  tell(event: object): void {
    if (this.#socket.writableLength < MAX_UNREAD_BYTES) this.#write({ event })
  }

  /** `reason`: why this daemon leaves; null: it never had a run. */
  close(reason: string | null): void {
    if (reason !== null) this.#write({ stopped: reason })
    this.#socket.end()
    this.#socket.unref()
    this.memory.close()
  }

  #write(value: object): void {
    if (this.#socket.writable) this.#socket.write(`${JSON.stringify(value)}\n`)
  }
}
