/**
 * The transport to Python worker processes. Steps go directly to a worker (direct-steps.ts). All other requests go through the bridge
 * thread, the Node thread that owns the processes. So do the steps of a worker that has failed or has no named pipes. Python starts at the
 * first reset, and sends only finite values. If the bridge thread is silent for longer than all of its own deadlines, a request throws the
 * error `bridge_lost`. The processes and the bridge thread end at `close`, or at the latest when the caller's thread exits.
 *
 * A row is one environment (or one agent). A lane is the adjacent rows of one worker.
 */

import { MessageChannel, type MessagePort, receiveMessageOnPort, type Worker } from 'node:worker_threads'
import type { EpisodeInfo } from '../../ports/info.ts'
import { GrapevineError } from '../../util/errors.ts'
import { episodeOver } from '../builtin/rows.ts'
import { offsetsIn, withOpenOffsets } from '../fit/offsets.ts'
import { goalLayout } from '../goals/layout.ts'
import { rewardFailure } from '../goals/module.ts'
import { besideOthers, hasIndex } from '../indexed.ts'
import { readInfo } from '../infos/read.ts'
import { beforeCall, keepOpen } from '../life/instances.ts'
import { CLOSE_TIMEOUT_MS } from '../life/limits.ts'
import { claimIndex, moved, openInProcess, releaseIndex } from '../life/threads.ts'
import type { Picture } from '../picture.ts'
import { namedValues, withoutPrivateText } from '../privacy/text.ts'
import type { BoxSpace, ComputeRewards, FaultTeller, GoalRewards, Space } from '../types.ts'
import { closedError, type LaneRows, type Transport } from '../workers/transport.ts'
import { DirectSteps } from './direct-steps.ts'
import { decodeRewards, goalsFrame, type RowsLayout } from './frames.ts'
import { isProcessKept, returnBridgeThread, startBridgeThread } from './life/bridge-thread.ts'
import { LEAVE_WATCH_MS, THREAD_START_TIMEOUT_MS, WORKER_GRACE_MS } from './limits.ts'
import {
  ANSWERED,
  type BridgeAnswer,
  type BridgeMessage,
  type BridgeNotice,
  type BridgePlan,
  type BridgeRequest,
  type BridgeThreadData,
  type Drawn,
  firstRowInPeer,
  type Move,
  type Moved,
  NOTICES,
  PULSE,
  READY,
  type RowNotice,
  SENT,
  SLOT,
} from './plan.ts'
import { actionSpaceOf, isTeam, observationSpaceOf } from './tasks/form.ts'
import { DRAWING } from './tasks/options.ts'

export class Bridge implements Transport {
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  readonly lanes: number
  readonly packsFinals = true
  /** Per row, the info of the episode that last ended. Without autoreset, the info of every step. */
  readonly infos: (EpisodeInfo | undefined)[]
  readonly goalInfos: (string | undefined)[]
  /** Present only if the environment was created with a render mode. Throws the error `no_picture` if the environment renders nothing. */
  readonly render?: (row: number) => Picture
  /** Computes rewards for hindsight replay in the first worker process. If that process has failed, the rewards are NaN. */
  readonly computeRewards?: ComputeRewards
  readonly #plan: BridgePlan
  /** Per row, the last step's reward beneath the wrappers that scale it, or null. */
  readonly #taskRewards: (number | null)[]
  /** The actions of the steps that the bridge thread sends, in shared memory. */
  readonly #actions: Int32Array | Float32Array
  /** For each lane, the two buffers to which the worker's answers are written alternately. */
  readonly #slots: readonly (readonly [LaneRows, LaneRows])[]
  readonly #direct: DirectSteps
  /** Per lane: the number of requests to the bridge thread. */
  readonly #requests: Int32Array
  readonly #timeoutMs: number
  readonly #report: FaultTeller['tell']
  #thread: Thread | null = null
  /** Ends the bridge thread. Does nothing before the thread has started. */
  #end = (): void => undefined
  #closing = false
  #wasReset = false
  /** The number of notices that the bridge thread had posted (the shared counter NOTICES) when its port was last read. */
  #notices = 0
  #answer: BridgeAnswer | null = null
  /** Once the bridge has closed or failed, the error that every further request throws. */
  #endError: GrapevineError | null = null

  /** `report` gets a message for each restarted process and lost episode. By default the message becomes a process warning. */
  constructor(plan: BridgePlan, report: FaultTeller['tell'] = (message) => warn(message, plan)) {
    const { lanes, shared, description, options, actionBytesPerRow } = plan
    this.#plan = plan
    this.#report = report
    this.observationSpace = withOpenOffsets(observationSpaceOf(description), offsetsIn(options.arguments))
    this.actionSpace = actionSpaceOf(description)
    this.lanes = lanes.length
    this.infos = Array(plan.count).fill(undefined)
    this.goalInfos = Array(plan.count).fill(undefined)
    this.#taskRewards = Array(plan.count).fill(null)
    if (options.arguments.render_mode === DRAWING) this.render = (row) => this.#render(row)
    if (description.goals && goalLayout(this.observationSpace)) this.computeRewards = (pairs, infos) => this.#computeRewards(pairs, infos)
    const numbers = (plan.count * actionBytesPerRow) / 4
    this.#actions = description.action.kind === 'discrete' ? new Int32Array(shared, 0, numbers) : new Float32Array(shared, 0, numbers)
    this.#slots = lanes.map(({ layout, slots }) => [rowsAt(plan, layout, slots[0]), rowsAt(plan, layout, slots[1])])
    this.#direct = new DirectSteps(plan, {
      notice: (lane, notice) => this.#note(lane, notice),
      invalid: (lane, invalid) => this.#send({ lane, request: { invalid } }),
    })
    this.#requests = new Int32Array(lanes.length)
    this.#timeoutMs = Math.max(options.startTimeoutMs, options.stepTimeoutMs, CLOSE_TIMEOUT_MS) + WORKER_GRACE_MS
  }

  rows(lane: number): LaneRows {
    return this.#slots[lane]![this.#plan.lanes[lane]!.words[SLOT]!]!
  }

  /**
   * A first reset without a seed uses the seed 0, as in every other environment. `options` is JSON for the environments' reset, or empty.
   */
  reset(seed: number | null, flags: Uint8Array | null, options = ''): void {
    if (flags !== null && !this.#wasReset) throw episodeOver(true)
    if (seed !== null && (!Number.isSafeInteger(seed) || seed < 0 || !Number.isSafeInteger(seed + this.#plan.count)))
      throw new GrapevineError('seed', 'local', `A seed must be an integer from 0 to 2^53 - 1, but it is ${seed}.`, { seed })
    this.#ask({ seed: seed ?? (this.#wasReset ? null : 0), flags, options })
    this.#wasReset = true
  }

  /** Writes the step directly to the Python process if that process is ready. Otherwise the bridge thread sends the step. */
  begin(lane: number, actions: Int32Array | Float32Array): void {
    if (!this.#wasReset) throw episodeOver(true)
    if (this.#endError !== null) throw this.#endError
    const { first, layout } = this.#plan.lanes[lane]!
    for (let row = first; row < first + layout.count; row++) this.infos[row] = this.goalInfos[row] = undefined
    this.#taskRewards.fill(null, first, first + layout.count)
    if (this.#direct.begin(lane, actions)) return
    this.#actions.set(actions, (first * actions.length) / layout.count)
    this.#send({ lane, request: 'step' })
  }

  taskReward(row: number): number | undefined {
    return this.#taskRewards[row] ?? undefined
  }

  finish(lanes: readonly number[]): void {
    if (this.#endError !== null) throw this.#endError
    for (const lane of lanes) for (let pulse = this.pulse(); !this.isDone(lane); pulse = this.pulse()) this.sleep(pulse)
    const failure = this.#readNotices()
    if (failure === null) return
    const { making, id } = failure.data
    const isAlone = this.#plan.count === this.#plan.description.agents && openInProcess() <= 1
    // One instance was created successfully when Python was first asked for the environment's spaces, so a failure to create one now points
    // to a clash between instances.
    const isClash = making !== undefined && !isAlone && !this.#wasReset
    throw this.#giveUp(isClash ? besideOthers(String(id), String(making), hasIndex(this.#plan.options.arguments)) : failure)
  }

  isDone(lane: number): boolean {
    const { words } = this.#plan.lanes[lane]!
    if (words[SENT] === 0) return Atomics.load(words, ANSWERED) === this.#requests[lane]
    // The worker failed during a direct step. The bridge thread replaces the worker, and truncates the episodes.
    if (Atomics.load(words, READY) === 0) this.#send({ lane, request: 'step' })
    return false
  }

  /**
   * Whether the workers skip the rows passed to `ignore`. That requires each row to be a whole single-player environment, and every worker
   * to take direct steps (direct-steps.ts).
   */
  get skipsIgnored(): boolean {
    return this.#hasWholeRows && this.#plan.lanes.every(({ words }) => Atomics.load(words, READY) === 1)
  }

  get #hasWholeRows(): boolean {
    const { description } = this.#plan
    return !description.vector && !description.players && !isTeam(description)
  }

  ignore(flags: Uint8Array | null): void {
    if (this.#hasWholeRows) this.#direct.ignored = flags
  }

  poll(): void {
    this.#direct.poll()
  }

  pulse(): number {
    return Atomics.load(this.#plan.control, PULSE)
  }

  sleep(pulse: number, timeoutMs = this.#timeoutMs): void {
    if (this.#direct.open > 0) {
      beforeCall()
      if (this.#direct.wait(pulse)) return
      throw this.#giveUp(lost(this.#plan.id, 'has ended'))
    }
    for (let waitedMs = 0; waitedMs < timeoutMs; waitedMs += LEAVE_WATCH_MS) {
      if (!this.#closing) beforeCall()
      if (Atomics.wait(this.#plan.control, PULSE, pulse, LEAVE_WATCH_MS) === 'timed-out') continue
      if (this.#closing) moved()
      return
    }
    throw this.#giveUp(lost(this.#plan.id, `was silent for ${timeoutMs} ms, longer than any child may take`))
  }

  /** Asks a game's scripted opponent for its move. The bridge must have a single lane, and must have been reset. */
  move(move: Move): Moved {
    return this.#ask({ move }) as Moved
  }

  /** Closes the instances and ends the worker processes. Each instance has CLOSE_TIMEOUT_MS to close. */
  close(): void {
    this.#end()
    this.#endError ??= closedError(this.#plan.id)
  }

  #note(lane: number, notice: RowNotice): void {
    const row = this.#plan.lanes[lane]!.first + notice.row
    const inPeer = firstRowInPeer(this.#plan) + row
    if ('info' in notice) this.infos[row] = readInfo(notice.info)
    else if ('goalInfos' in notice) this.goalInfos.splice(row, notice.goalInfos.length, ...notice.goalInfos)
    else if ('taskRewards' in notice) this.#taskRewards.splice(row, notice.taskRewards.length, ...notice.taskRewards)
    else if (this.#plan.description.vector) this.#report(`The vector environment ${this.#plan.id} ${notice.reason}.`)
    else this.#report(`Environment ${inPeer} of ${this.#plan.id} ${notice.reason}; it was recreated and its episode was cut.`)
  }

  #render(row: number): Picture {
    const drawn = this.#ask({ render: row }) as Drawn
    if ('picture' in drawn) return drawn.picture
    const { id } = this.#plan
    throw new GrapevineError('no_picture', 'local', `${id} renders no frame: it ${drawn.reason}.`, { id })
  }

  #computeRewards(pairs: Float32Array, infos: readonly Uint8Array[]): GoalRewards {
    const count = infos.length
    const payload = this.#ask({ goals: goalsFrame(pairs, infos) }, [0]) as Uint8Array | null
    if (payload === null) {
      // The process has failed. A step normally restarts the process, but an instance that only computes rewards is never stepped, so a
      // reset does that here.
      this.reset(null, null)
      return { rewards: new Float32Array(count).fill(Number.NaN), terminated: null }
    }
    const answer = decodeRewards(payload, count)
    if (typeof answer === 'string') throw rewardFailure(answer)
    return answer
  }

  #tryClose(): void {
    this.#closing = true
    try {
      this.#ask('close')
    } catch (error) {
      // A process that failed to close is ended together with the thread.
      if (!(error instanceof GrapevineError)) throw error
    }
  }

  #ask(request: BridgeRequest, lanes = [...this.#plan.lanes.keys()]): BridgeAnswer | null {
    this.#answer = null
    for (const lane of lanes) this.#send({ lane, request })
    this.finish(lanes)
    return this.#answer
  }

  #send(message: BridgeMessage): void {
    if (this.#endError !== null) throw this.#endError
    this.#thread ??= this.#start()
    this.#direct.forget(message.lane)
    this.#requests[message.lane]!++
    this.#thread.port.postMessage(message)
  }

  #start(): Thread {
    const { count, description, options } = this.#plan
    const indices = hasIndex(options.arguments) ? Array.from({ length: count / description.agents }, claimIndex) : []
    const keepsProcess = isProcessKept() && this.lanes === 1 && options.hashSeed === undefined
    const thread = startThread({ plan: this.#plan, indices, keepsProcess })
    this.#thread = thread
    this.#end = keepOpen(() => {
      if (this.#endError === null) this.#tryClose()
      if (keepsProcess && this.#endError === null) returnBridgeThread(thread.worker)
      else void thread.worker.terminate()
      this.#thread = null
      for (const index of indices) releaseIndex(index)
    })
    this.sleep(0, THREAD_START_TIMEOUT_MS)
    return thread
  }

  /** Handles the new notices up to the first failure. Returns that failure, or null. */
  #readNotices(): GrapevineError | null {
    const notices = Atomics.load(this.#plan.control, NOTICES)
    if (notices === this.#notices) return null
    this.#notices = notices
    const { port } = this.#thread!
    for (let packet = receiveMessageOnPort(port); packet !== undefined; packet = receiveMessageOnPort(port)) {
      const notice = packet.message as BridgeNotice
      if (notice.kind === 'failed') return new GrapevineError(notice.code, 'local', notice.message, notice.data)
      if (notice.kind === 'answer') this.#answer = notice.value
      else if (notice.kind === 'row') this.#note(notice.lane, notice.notice)
      else this.#report(notice.message, notice.facts)
    }
    return null
  }

  #giveUp(error: GrapevineError): GrapevineError {
    if (error.code !== 'bridge_lost' && !this.#closing) this.#tryClose()
    this.#endError = error
    this.close()
    return error
  }
}

function warn(message: string, { options }: BridgePlan): void {
  process.emitWarning(withoutPrivateText(message, namedValues('env.', options.arguments)), { type: 'Bridge', code: 'bridge_restart' })
}

interface Thread {
  readonly worker: Worker
  readonly port: MessagePort
}

function startThread(work: Omit<BridgeThreadData, 'port'>): Thread {
  const { port1, port2 } = new MessageChannel()
  const data: BridgeThreadData = { ...work, port: port2 }
  const worker = startBridgeThread(data)
  port1.unref()
  return { worker, port: port1 }
}

/** Creates typed views of the answer buffer that begins at byte `at` of the shared memory. */
function rowsAt({ shared, description }: BridgePlan, layout: RowsLayout, at: number): LaneRows {
  const { count, width, type, choices, presentAt } = layout
  const bytes = (from: number, each = 1) => new Uint8Array(shared, at + from, count * each)
  const values = (from: number) => (type === 'u8' ? bytes(from, width) : new Float32Array(shared, at + from, count * width))
  const pair = (from: number, each = 1) => ({ observations: bytes(from, each), finalObservations: bytes(from + count * each, each) })
  return {
    observations: values(layout.observationsAt),
    finalObservations: values(layout.finalsAt),
    rewards: new Float64Array(shared, at, count),
    terminated: bytes(layout.terminatedAt),
    truncated: bytes(layout.truncatedAt),
    masks: choices > 0 ? pair(layout.masksAt, choices) : undefined,
    team: isTeam(description) ? { agents: description.agents, present: bytes(presentAt), over: bytes(presentAt + count) } : undefined,
    movers: description.players === 2 ? pair(layout.moversAt) : undefined,
  }
}

function lost(id: string, what: string): GrapevineError {
  return new GrapevineError(
    'bridge_lost',
    'local',
    `The thread that steps ${id} ${what}; this is a bug in Grapevine or a lack of memory.`,
    { id },
  )
}
