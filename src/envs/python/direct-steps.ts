/**
 * Direct steps are the fast path to Python: the thread that steps the environment (the caller) writes the actions to a Python worker and
 * reads the answer itself (answer-file.ts). The bridge thread, which owns the worker processes, only watches the deadline, and clears the
 * shared flag READY if a worker fails. A lane is the group of environments that one worker steps.
 *
 * 1. learn/collect/collector.ts runs the policy on a lane.
 * 2. The actions pass the wrappers and envs/workers/vector.ts, and this module writes them to the worker's pipe.
 * 3. The Python bridge's rows.py steps the environments. Its answer_file.py writes the result to a mapped file, and a receipt to a pipe
 *    that all workers share.
 * 4. The caller sleeps on that pipe, and then returns to step 1. If rollouts are collected during the update (a policy lag), the update
 *    calls learn/collect/lagging-actor.ts between its passes to take the answers that have arrived.
 *
 * The bridge thread (serve.ts) relays steps only where workers cannot reach the file and the pipe, as on Windows.
 */
import { readSync, writeSync } from 'node:fs'
import { parsedJson } from '../../util/json.ts'
import { RECEIPT_WORDS } from './answer-file.ts'
import { HEADER_BYTES, isRowsLength, KIND, newFrame, partialStepFrame, setSequence } from './frames.ts'
import { LaneSlots } from './lane-slots.ts'
import { TEXT_BYTES_MAX } from './limits.ts'
import { ANSWER_FILE, type BridgePlan, LISTENING, PIPE, PULSE, READY, RECEIPTS, type RowNotice, SENT, WRITING } from './plan.ts'

/** Sequence numbers run from 1 to this and begin again, so that they stay small integers in V8. */
const SEQUENCE_MAX = 2 ** 30 - 1

/** The least time between two polls for answers, in milliseconds. A poll is a system call, which takes about a twentieth of this time. */
const POLL_EVERY_MS = 0.02

export interface DirectOwner {
  notice(lane: number, notice: RowNotice): void
  /** Called if the lane's answer was invalid. `reason` is a phrase without a subject that says what the worker did wrong. */
  invalid(lane: number, reason: string): void
}

export class DirectSteps {
  /** The number of lanes whose answer has not been read yet. */
  open = 0
  /** The flags last given to `VectorEnvironment.ignore`. The workers need not step a row whose flag is 1. */
  ignored: Uint8Array | null = null
  readonly #plan: BridgePlan
  readonly #owner: DirectOwner
  readonly #lanes: readonly { readonly slots: LaneSlots; readonly frame: Uint8Array; readonly actions: Int32Array | Float32Array }[]
  readonly #receipts: Int32Array
  readonly #answered: Int32Array
  #sequence = 0
  #polledAtMs = 0

  constructor(plan: BridgePlan, owner: DirectOwner) {
    const Actions = plan.description.action.kind === 'discrete' ? Int32Array : Float32Array
    this.#plan = plan
    this.#owner = owner
    this.#lanes = plan.lanes.map((lane) => {
      const frame = newFrame(KIND.directStep, lane.layout.count * plan.actionBytesPerRow)
      return { slots: new LaneSlots(plan, lane), frame, actions: new Actions(frame.buffer as ArrayBuffer, HEADER_BYTES) }
    })
    this.#receipts = new Int32Array(RECEIPT_WORDS * (plan.lanes.length + 1))
    this.#answered = new Int32Array(plan.lanes.length)
  }

  /** Writes the actions to the lane's worker. Returns false, and writes nothing, if the worker is not ready for a direct step. */
  begin(lane: number, actions: Int32Array | Float32Array): boolean {
    const { words, first, layout } = this.#plan.lanes[lane]!
    Atomics.store(words, WRITING, 1)
    const isReady = Atomics.load(words, READY) === 1
    if (isReady) {
      const own = this.#lanes[lane]!
      words[SENT] = this.#sequence = (this.#sequence % SEQUENCE_MAX) + 1
      this.open++
      own.actions.set(actions)
      const ignored = this.ignored?.subarray(first, first + layout.count)
      const frame = ignored?.includes(1) ? partialStepFrame(own.frame, ignored) : own.frame
      setSequence(frame, this.#sequence)
      writeWhole(words[PIPE]!, frame)
    }
    Atomics.store(words, WRITING, 0)
    return isReady
  }

  /** Stops waiting for the lane's answer. */
  forget(lane: number): void {
    const { words } = this.#plan.lanes[lane]!
    if (words[SENT] !== 0) this.open--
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
      const reason = this.#take(lane, receipts[at + 2]! >>> 0, receipts[at + 3]! >>> 0)
      if (reason !== null) this.#owner.invalid(lane, reason)
    }
    return words > 0
  }

  /**
   * Reads an answer into the one of the lane's two buffers that does not hold the previous answer. Returns why the answer is invalid, or
   * null.
   */
  #take(lane: number, length: number, noticeBytes: number): string | null {
    const { layout, answerAt, noticesAt } = this.#plan.lanes[lane]!
    const { slots } = this.#lanes[lane]!
    const file = this.#plan.control[ANSWER_FILE]!
    if (!isRowsLength(layout, length) || noticeBytes > TEXT_BYTES_MAX)
      return `announced an answer of ${length + noticeBytes} bytes, which it cannot have`
    readSync(file, slots.next, 0, length, answerAt)
    if (noticeBytes > 0) {
      const text = new Uint8Array(noticeBytes)
      readSync(file, text, 0, noticeBytes, noticesAt)
      const notices = parsedJson(text)
      if (!Array.isArray(notices)) return 'reported a fault with text that is not JSON'
      for (const notice of notices) this.#owner.notice(lane, notice)
    }
    const reason = slots.whyInvalid(length)
    if (reason === null) slots.completeStep(false)
    return reason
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
