/**
 * The calling side of a bridged environment: synchronous requests to a thread that owns the Python children. The caller sleeps on an Atomic
 * until the answer lies in shared memory; a step may be begun before, in each lane by itself, and goes on while the caller does other things; a thread that stays silent beyond every deadline of its children throws `bridge_lost`.
 * Python starts with the first reset. `close` leaves neither child nor thread behind; an exit without it closes them, too.
 */
import { writeSync } from 'node:fs'
import { MessageChannel, type MessagePort, receiveMessageOnPort, type Worker } from 'node:worker_threads'
import type { EpisodeInfo } from '../../ports/info.ts'
import { GrapevineError } from '../../util/errors.ts'
import { newWorker } from '../../util/threads/new-worker.ts'
import { besideOthers, hasIndex } from '../indexed.ts'
import { readInfo } from '../infos/read.ts'
import type { Picture } from '../picture.ts'
import { WORKER } from './files.ts'
import { HEADER_BYTES, KIND, newFrame, setSequence } from './frames.ts'
import { beforeCall, keepOpen } from './life/instances.ts'
import { CLOSE_TIMEOUT_MS } from './life/limits.ts'
import { claimIndex, moved, openInProcess, releaseIndex } from './life/threads.ts'
import { LEAVE_WATCH_MS, THREAD_START_TIMEOUT_MS, WORKER_GRACE_MS } from './limits.ts'
import {
  ANSWERED,
  type BridgeMessage,
  type BridgeNotice,
  type BridgePlan,
  type BridgeRequest,
  type BridgeThreadData,
  BUSY,
  type Drawn,
  type LanePlan,
  type Move,
  type Moved,
  PIPE,
  PULSE,
  READY,
  SLOT,
  STATE,
  TOLD,
  WRITING,
} from './plan.ts'

/** What one lane answered, as views of shared memory: [n], [n], [n], [n, d], and [k, d] of the k rows that ended. */
export interface LaneAnswer {
  readonly first: number
  readonly count: number
  readonly width: number
  readonly rewards: Float64Array
  readonly terminated: Uint8Array
  readonly truncated: Uint8Array
  /** Of a team [n] each, as of TeamRows; else empty. */
  readonly present: Uint8Array
  readonly over: Uint8Array
  /** Of a game [n] each, as of Movers; else empty. */
  readonly movers: Uint8Array
  readonly finalMovers: Uint8Array
  /** [n, choices] each; without columns where every choice is always allowed. */
  readonly masks: Uint8Array
  readonly finalMasks: Uint8Array
  readonly observations: Float32Array | Uint8Array
  readonly finals: Float32Array | Uint8Array
}

export class Bridge {
  /** Where the actions of the next step go: Int32Array [n] of a discrete space, Float32Array [n, a] of a box. */
  readonly actions: Int32Array | Float32Array
  /** [n] The last info of each episode that the last step of its lane, or a reset since, has ended; without autoreset, the info of that step. */
  readonly infos: (EpisodeInfo | undefined)[]
  readonly #plan: BridgePlan
  readonly #answers: readonly (readonly [LaneAnswer, LaneAnswer])[]
  readonly #patienceMs: number
  /** A step for each lane, as it is written to the child. */
  readonly #frames: readonly Uint8Array[]
  readonly #tell: (message: string) => void
  #thread: Thread | null = null
  /** Ends the thread once it is started. */
  #end = (): void => undefined
  #closing = false
  /** Of each lane: how many it was given. */
  readonly #requests: Int32Array
  /** Of each lane, 1: a step was begun, and nobody has waited for its answer yet. */
  readonly #begun: Uint8Array
  /** The lane that `next` gave last. */
  #turn = 0
  /** The word TOLD when notices were read last. */
  #told = 0
  /** Whether a request of all lanes has been answered. */
  #answered = false
  /** What was drawn last. */
  #drawn: Drawn | null = null
  #moved: Moved | null = null
  /** Why no request is taken any more. */
  #over: GrapevineError | null = null

  /** `tell` hears of each child that was started again and each lost episode, in a sentence; by default it is a warning of the process. */
  constructor(plan: BridgePlan, tell: (message: string) => void = warn) {
    const { lanes, shared, description, options } = plan
    this.#plan = plan
    this.#tell = tell
    this.infos = Array(plan.count).fill(undefined)
    const numbers = (plan.count * plan.actionBytesPerRow) / 4
    this.actions = description.action.kind === 'discrete' ? new Int32Array(shared, 0, numbers) : new Float32Array(shared, 0, numbers)
    this.#answers = lanes.map((lane) => [answerOf(plan, lane, 0), answerOf(plan, lane, 1)])
    this.#frames = lanes.map(({ layout }) => newFrame(KIND.step, layout.count * plan.actionBytesPerRow))
    this.#requests = new Int32Array(lanes.length)
    this.#begun = new Uint8Array(lanes.length)
    this.#patienceMs = Math.max(options.startTimeoutMs, options.stepTimeoutMs, CLOSE_TIMEOUT_MS) + WORKER_GRACE_MS
  }

  /** Begins episodes in the flagged rows (null: all); row i is seeded with `seed` + i (null: its stream goes on). */
  reset(seed: number | null, flags: Uint8Array | null, options = ''): void {
    if (seed !== null && (!Number.isSafeInteger(seed) || seed < 0 || !Number.isSafeInteger(seed + this.#plan.count)))
      throw new GrapevineError('seed', 'local', `A seed must be an integer from 0 to 2^53 - 1, but it is ${seed}.`, { seed })
    this.#ask({ seed, flags, options })
  }

  /** Begins a step of every row with `actions`, which stay as they are until `step`. */
  begin(): void {
    for (let lane = 0; lane < this.lanes; lane++) this.beginLane(lane)
  }

  /** Whether a step has begun. */
  get stepping(): boolean {
    return this.#begun.includes(1)
  }

  /** The step of every row with `actions` that was begun, or one that begins now. */
  step(): void {
    this.begin()
    this.#begun.fill(0)
    this.#receive()
  }

  /** Begins a step of the rows of one lane, unless it has. The actions are written to its child at once where that is ready; else the thread sees to it. */
  beginLane(lane: number): void {
    if (this.#begun[lane] === 1) return
    const { lanes, shared, actionBytesPerRow } = this.#plan
    const { first, layout, words } = lanes[lane]!
    this.infos.fill(undefined, first, first + layout.count)
    Atomics.store(words, WRITING, 1)
    const isReady = this.#over === null && Atomics.compareExchange(words, STATE, READY, BUSY) === READY
    if (isReady) {
      const frame = this.#frames[lane]!
      setSequence(frame, ++this.#requests[lane]! >>> 0)
      frame.set(new Uint8Array(shared, first * actionBytesPerRow, layout.count * actionBytesPerRow), HEADER_BYTES)
      writeWhole(Atomics.load(words, PIPE), frame)
    }
    Atomics.store(words, WRITING, 0)
    if (!isReady) this.#send({ lane, request: 'step' })
    this.#begun[lane] = 1
  }

  /** A lane whose step was begun and is answered, the first after the one given last; waits for one. */
  next(): number {
    for (;;) {
      const pulse = Atomics.load(this.#plan.control, PULSE)
      for (let i = 0; i < this.lanes; i++) {
        this.#turn = (this.#turn + 1) % this.lanes
        if (this.#begun[this.#turn] === 1 && this.#hasAnswered(this.#turn)) return this.#turn
      }
      this.#awaitPulse(pulse, this.#patienceMs)
    }
  }

  /** Waits for the step that was begun in one lane. */
  finishLane(lane: number): void {
    this.#begun[lane] = 0
    this.#awaitAnswer(lane)
    this.#hear()
  }

  /** What a row looks like now. Throws `no_picture` where that cannot be seen. */
  render(row: number): Picture {
    this.#ask({ render: row })
    const drawn = this.#drawn!
    if ('picture' in drawn) return drawn.picture
    const { id } = this.#plan
    throw new GrapevineError('no_picture', 'local', `${id} renders no frame: it ${drawn.reason}.`, { id })
  }

  /** Of a bridge with one lane, after a reset. */
  move(move: Move): Moved {
    this.#ask({ move })
    return this.#moved!
  }

  /** What the lane answered last; valid until the next request. */
  answer(lane: number): LaneAnswer {
    return this.#answers[lane]![Atomics.load(this.#plan.lanes[lane]!.words, SLOT)]!
  }

  get lanes(): number {
    return this.#answers.length
  }

  /** Ends children and thread, in the middle of a step, too; each instance has CLOSE_TIMEOUT_MS. Any further request throws `closed`. */
  close(): void {
    this.#end()
    this.#over ??= new GrapevineError('closed', 'local', `${this.#plan.id} was closed and takes no more calls; make it again.`)
  }

  #tryClose(): void {
    this.#begun.fill(0)
    this.#closing = true
    try {
      this.#ask('close')
    } catch (error) {
      // What could not be ended in peace ends with its thread.
      if (!(error instanceof GrapevineError)) throw error
    }
  }

  /** Of all lanes. */
  #ask(request: BridgeRequest): void {
    if (this.stepping) this.step()
    for (let lane = 0; lane < this.lanes; lane++) this.#send({ lane, request })
    this.#receive()
  }

  #send(message: BridgeMessage): void {
    if (this.#over !== null) throw this.#over
    this.#thread ??= this.#start()
    this.#requests[message.lane]!++
    this.#thread.port.postMessage(message)
  }

  /** Waits for the answers of all lanes. */
  #receive(): void {
    for (let lane = 0; lane < this.lanes; lane++) this.#awaitAnswer(lane)
    this.#hear()
    this.#answered = true
  }

  #hasAnswered(lane: number): boolean {
    return Atomics.load(this.#plan.lanes[lane]!.words, ANSWERED) === this.#requests[lane]
  }

  #awaitAnswer(lane: number): void {
    for (;;) {
      const pulse = Atomics.load(this.#plan.control, PULSE)
      if (this.#hasAnswered(lane)) return
      this.#awaitPulse(pulse, this.#patienceMs)
    }
  }

  /** Passes on what was told meanwhile, and throws a failure among it. */
  #hear(): void {
    const told = Atomics.load(this.#plan.control, TOLD)
    if (told === this.#told) return
    this.#told = told
    const failure = this.#readNotices()
    if (failure === null) return
    const { making, id } = failure.data
    const isAlone = this.#plan.count === this.#plan.description.agents && openInProcess() <= 1
    // One instance was created when the environment was described.
    throw this.#giveUp(making === undefined || isAlone || this.#answered ? failure : besideOthers(String(id), String(making)))
  }

  #start(): Thread {
    const { count, description, options } = this.#plan
    const indices = hasIndex(options.arguments) ? Array.from({ length: count / description.agents }, claimIndex) : []
    const thread = startThread(this.#plan, indices)
    this.#thread = thread
    this.#end = keepOpen(() => {
      if (this.#over === null) this.#tryClose()
      void thread.worker.terminate()
      this.#thread = null
      for (const index of indices) releaseIndex(index)
    })
    this.#awaitPulse(0, THREAD_START_TIMEOUT_MS)
    return thread
  }

  /** Sleeps until the word PULSE is another than `pulse`. */
  #awaitPulse(pulse: number, timeoutMs: number): void {
    for (let waitedMs = 0; waitedMs < timeoutMs; waitedMs += LEAVE_WATCH_MS) {
      if (!this.#closing) beforeCall()
      if (Atomics.wait(this.#plan.control, PULSE, pulse, LEAVE_WATCH_MS) === 'timed-out') continue
      if (this.#closing) moved()
      return
    }
    throw this.#giveUp(lost(this.#plan.id, timeoutMs))
  }

  /** Passes on what was told; returns the failure, if there is one. */
  #readNotices(): GrapevineError | null {
    const { port } = this.#thread!
    for (let packet = receiveMessageOnPort(port); packet !== undefined; packet = receiveMessageOnPort(port)) {
      const notice = packet.message as BridgeNotice
      if (notice.kind === 'failed') return new GrapevineError(notice.code, 'local', notice.message, notice.data)
      if (notice.kind === 'drawn') this.#drawn = notice.drawn
      else if (notice.kind === 'moved') this.#moved = notice.moved
      else if (notice.kind === 'info') this.infos[notice.row] = readInfo(notice.info)
      else this.#tell(notice.message)
    }
    return null
  }

  #giveUp(error: GrapevineError): GrapevineError {
    if (error.code !== 'bridge_lost' && !this.#closing) this.#tryClose()
    this.#over = error
    this.close()
    return error
  }
}

function warn(message: string): void {
  process.emitWarning(message, { type: 'Bridge', code: 'bridge_restart' })
}

/** A child that does not take it has ended, which the thread sees. */
function writeWhole(descriptor: number, frame: Uint8Array): void {
  try {
    for (let at = 0; at < frame.length; ) at += writeSync(descriptor, frame, at)
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'EPIPE')) throw error
  }
}

interface Thread {
  readonly worker: Worker
  readonly port: MessagePort
}

function startThread(plan: BridgePlan, indices: readonly number[]): Thread {
  const { port1, port2 } = new MessageChannel()
  const data: BridgeThreadData = { plan, indices, port: port2 }
  // Arguments of the process, such as --eval, would keep the thread from starting.
  const worker = newWorker(WORKER, { workerData: data, transferList: [port2], name: 'environment bridge', execArgv: [] })
  // The caller is told of its end by its own deadline; unheard, an error would end the process.
  worker.on('error', () => undefined)
  // Neither keeps a process alive that forgot to close its environment.
  worker.unref()
  port1.unref()
  return { worker, port: port1 }
}

function answerOf({ shared }: BridgePlan, { first, layout, slots }: LanePlan, slot: 0 | 1): LaneAnswer {
  const at = slots[slot]
  const { count, width, type } = layout
  const agentRows = (layout.moversAt - layout.presentAt) / 2
  const games = (layout.masksAt - layout.moversAt) / 2
  const view = (from: number) =>
    type === 'u8' ? new Uint8Array(shared, at + from, count * width) : new Float32Array(shared, at + from, count * width)
  return {
    first,
    count,
    width,
    rewards: new Float64Array(shared, at, count),
    terminated: new Uint8Array(shared, at + layout.terminatedAt, count),
    truncated: new Uint8Array(shared, at + layout.truncatedAt, count),
    present: new Uint8Array(shared, at + layout.presentAt, agentRows),
    over: new Uint8Array(shared, at + layout.presentAt + agentRows, agentRows),
    movers: new Uint8Array(shared, at + layout.moversAt, games),
    finalMovers: new Uint8Array(shared, at + layout.moversAt + games, games),
    masks: new Uint8Array(shared, at + layout.masksAt, count * layout.choices),
    finalMasks: new Uint8Array(shared, at + layout.masksAt + count * layout.choices, count * layout.choices),
    observations: view(layout.observationsAt),
    finals: view(layout.finalsAt),
  }
}

function lost(id: string, patienceMs: number): GrapevineError {
  return new GrapevineError(
    'bridge_lost',
    'local',
    `The thread that steps ${id} was silent for ${patienceMs} ms, longer than any child may take; this is a bug in Grapevine or a lack of memory.`,
    { id },
  )
}
