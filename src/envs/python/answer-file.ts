/**
 * The file and the pipe through which Python workers answer direct steps (python/server/grapevine_bridge/answer_file.py). A direct step is
 * one that the stepping thread (the caller) writes to a worker itself, bypassing the bridge thread that owns the processes. Node cannot
 * wait for several pipes without its event loop. So each worker writes its rows to one file that all workers map into memory, and then a
 * receipt to one pipe that all workers share. Neither has a name in the file system. A lane is the group of environments that one request
 * steps, its rows are their results, and its notices are JSON reports of infos and faults.
 *
 *   file     per lane the sequence number of its last receipt, i32; each lane's rows at `answerAt`; each lane's notices at `noticesAt`
 *   receipt  lane, sequence number, bytes of rows, bytes of notices: i32 each. Sequence number 0 only wakes the reader
 */
import { randomUUID } from 'node:crypto'
import { closeSync, fstatSync, openSync, readSync, unlinkSync, writeFileSync, writeSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { makePipe, type Pipe } from './pipe.ts'
import { ANSWER_FILE, type BridgePlan, LISTENING, RECEIPTS } from './plan.ts'

export const RECEIPT_WORDS = 4

/** Linux keeps the files of this folder in memory. */
const MEMORY_FOLDER = '/dev/shm'

/** Created by the bridge thread. There is no `close`, because Node closes the descriptors when that thread ends. */
export class AnswerFile {
  /** The file descriptors of the answer file and of the receipt pipe's write end. */
  readonly descriptors: readonly [number, number]
  readonly #control: Int32Array

  /** Returns null if the system has no named pipes, or no room for the file. All steps then go through the bridge thread. */
  static open({ control, answerBytes }: BridgePlan): AnswerFile | null {
    const pipe = makePipe()
    const file = pipe && (namelessFile(MEMORY_FOLDER, answerBytes) ?? namelessFile(tmpdir(), answerBytes))
    return file === null ? null : new AnswerFile(control, file, pipe!)
  }

  private constructor(control: Int32Array, file: number, { readEnd, writeEnd }: Pipe) {
    this.descriptors = [file, writeEnd]
    this.#control = control
    Atomics.store(control, ANSWER_FILE, file)
    Atomics.store(control, RECEIPTS, readEnd)
  }

  /**
   * For each descriptor: `path`, by which a worker that did not inherit it can open it, and `identity` (device and inode), by which a
   * worker checks that it has the right file.
   */
  get addresses(): readonly { readonly path: string; readonly identity: string }[] {
    return this.descriptors.map((descriptor) => {
      const { dev, ino } = fstatSync(descriptor, { bigint: true })
      return { path: `/proc/${process.pid}/fd/${descriptor}`, identity: `${dev}:${ino}` }
    })
  }

  /** The sequence number of the last direct step that the worker of `lane` answered. */
  answered(lane: number): number {
    const word = new Int32Array(1)
    readSync(this.descriptors[0], word, 0, word.byteLength, lane * word.byteLength)
    return word[0]!
  }

  /** Wakes the thread that steps the environment, if that thread is waiting for a receipt. */
  wake(): void {
    if (Atomics.exchange(this.#control, LISTENING, 0) === 1) writeSync(this.descriptors[1], new Int32Array(RECEIPT_WORDS))
  }
}

function namelessFile(folder: string, bytes: number): number | null {
  const path = join(folder, `grapevine-${randomUUID()}`)
  let file: number | null = null
  try {
    file = openSync(path, 'wx+', 0o600)
    unlinkSync(path)
    // Write every byte instead of leaving the file sparse, so that a lack of space shows now. Otherwise the system would kill a worker when
    // it touches a mapped page for which there is no room.
    writeFileSync(file, new Uint8Array(bytes))
    return file
  } catch {
    if (file !== null) closeSync(file)
    return null
  }
}
