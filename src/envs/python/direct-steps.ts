/**
 * Direct steps are the fast path to Python: the thread that steps the environment (the caller) writes the actions to a Python worker and
 * reads the answer itself (answer-file.ts). The bridge thread, which owns the worker processes, only watches the deadline, and clears the
 * shared flag READY if a worker fails. It relays all steps only where workers cannot reach the file and the pipe, as on Windows. A lane is
 * the rows of one worker.
 */
import { readSync, writeSync } from 'node:fs'
import { parsedJson } from '../../util/json.ts'
import type { Notices } from '../host/protocol.ts'
import { RECEIPT_WORDS } from './answer-file.ts'
import { HEADER_BYTES, isRowsLength, KIND, newFrame, setSequence, unpackRows } from './frames.ts'
import { TEXT_BYTES_MAX } from './limits.ts'
import { ANSWER_FILE, type BridgePlan, LISTENING, PIPE, PULSE, READY, RECEIPTS, SENT, WRITING } from './plan.ts'

/** Sequence numbers run from 1 to this and begin again, so that they stay small integers in V8. */
const SEQUENCE_MAX = 2 ** 30 - 1

/** The value of SENT once the answer to a lane's direct step has been read. */
const READ = -1

/** The least time between two polls for answers, in milliseconds. A poll is a system call, which takes about a twentieth of this time. */
const POLL_EVERY_MS = 0.02

export class DirectSteps {
  /** The number of lanes whose answer has not been read yet. */
  open = 0
  /** For each lane, the notices of its last answer. */
  readonly notices: Notices[] = []
  readonly #plan: BridgePlan
  readonly #relay: (lane: number, invalid?: string) => void
  readonly #lanes: readonly { readonly frame: Uint8Array; readonly payload: Uint8Array }[]
  readonly #receipts: Int32Array
  readonly #answered: Int32Array
  #sequence = 0
  #polledAtMs = 0

  /** `relay` has the bridge thread complete the step of a worker that has failed, or whose answer is `invalid` for the given reason. */
  constructor(plan: BridgePlan, relay: (lane: number, invalid?: string) => void) {
    this.#plan = plan
    this.#relay = relay
    this.#lanes = plan.lanes.map(({ frameAt, frameBytes, rowsAt, layout }) => {
      const frame = new Uint8Array(plan.shared, frameAt, frameBytes)
      frame.set(newFrame(KIND.directStep, frameBytes - HEADER_BYTES))
      return { frame, payload: new Uint8Array(plan.shared, rowsAt, layout.maxBytes) }
    })
    this.#receipts = new Int32Array(RECEIPT_WORDS * (plan.lanes.length + 1))
    this.#answered = new Int32Array(plan.lanes.length)
  }

  /** Writes the lane's actions to its worker. Returns false, and writes nothing, if the worker is not ready for a direct step. */
  begin(lane: number): boolean {
    const { words } = this.#plan.lanes[lane]!
    Atomics.store(words, WRITING, 1)
    const isReady = Atomics.load(words, READY) === 1
    if (isReady) {
      const { frame } = this.#lanes[lane]!
      words[SENT] = this.#sequence = (this.#sequence % SEQUENCE_MAX) + 1
      this.open++
      setSequence(frame, this.#sequence)
      writeWhole(words[PIPE]!, frame)
    }
    Atomics.store(words, WRITING, 0)
    return isReady
  }

  /** Undefined if the lane's last request is not a direct step. */
  isAnswered(lane: number): boolean | undefined {
    const { words } = this.#plan.lanes[lane]!
    if (words[SENT]! > 0 && Atomics.load(words, READY) === 0) this.#relay(lane)
    return words[SENT] === 0 ? undefined : words[SENT] === READ
  }

  /** Stops waiting for the lane's answer. */
  forget(lane: number): void {
    const { words } = this.#plan.lanes[lane]!
    if (words[SENT]! > 0) this.open--
    words[SENT] = 0
  }

  /** Reads the answers that have arrived, without waiting. */
  poll(): void {
    const nowMs = performance.now()
    if (this.open === 0 || nowMs - this.#polledAtMs < POLL_EVERY_MS) return
    this.#polledAtMs = nowMs
    const { control, lanes } = this.#plan
    const answered = this.#answered
    readSync(control[ANSWER_FILE]!, answered, 0, answered.byteLength, 0)
    for (let lane = 0; lane < lanes.length; lane++) if (answered[lane] !== 0 && answered[lane] === lanes[lane]!.words[SENT]) this.#receive()
  }

  /**
   * Waits for an answer, unless the bridge thread has changed its counter PULSE since the caller read `pulse`. That thread also ends the
   * wait at least every LEAVE_WATCH_MS. Returns false if the bridge thread has ended.
   */
  wait(pulse: number): boolean {
    const { control } = this.#plan
    Atomics.store(control, LISTENING, 1)
    const isAlive = Atomics.load(control, PULSE) !== pulse || this.#receive()
    control[LISTENING] = 0
    return isAlive
  }

  #receive(): boolean {
    const { control, lanes } = this.#plan
    const receipts = this.#receipts
    let words: number
    try {
      words = readSync(control[RECEIPTS]!, receipts, 0, receipts.byteLength, -1) / receipts.BYTES_PER_ELEMENT
    } catch (error) {
      return (error as NodeJS.ErrnoException).code === 'EINTR'
    }
    for (let at = 0; at < words; at += RECEIPT_WORDS) {
      const lane = receipts[at]!
      if (receipts[at + 1] === 0 || receipts[at + 1] !== lanes[lane]?.words[SENT]) continue
      this.forget(lane)
      const invalid = this.#take(lane, receipts[at + 2]! >>> 0, receipts[at + 3]! >>> 0)
      if (invalid === null) lanes[lane]!.words[SENT] = READ
      else this.#relay(lane, invalid)
    }
    return words > 0
  }

  /** Reads an answer into the lane's rows. Returns why the answer is invalid, or null. */
  #take(lane: number, length: number, noticeBytes: number): string | null {
    const { layout, answerAt, noticesAt } = this.#plan.lanes[lane]!
    const { payload } = this.#lanes[lane]!
    const file = this.#plan.control[ANSWER_FILE]!
    if (!isRowsLength(layout, length) || noticeBytes > TEXT_BYTES_MAX)
      return `announced an answer of ${length + noticeBytes} bytes, which it cannot have`
    readSync(file, payload, 0, length, answerAt)
    this.notices[lane] = undefined
    if (noticeBytes > 0) {
      const text = new Uint8Array(noticeBytes)
      readSync(file, text, 0, noticeBytes, noticesAt)
      const notices = parsedJson(text)
      if (!Array.isArray(notices)) return 'reported a fault with text that is not JSON'
      this.notices[lane] = notices
    }
    return unpackRows(layout, payload, length, this.#plan.autoreset)
  }
}

/** Writes the whole frame. A broken pipe is ignored: it means that the process has ended, which the bridge thread handles. */
function writeWhole(descriptor: number, frame: Uint8Array): void {
  try {
    for (let at = 0; at < frame.length;) at += writeSync(descriptor, frame, at, frame.length - at)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EPIPE') throw error
  }
}
