/**
 * The channels to Python worker processes, which are forked or started (life/start.ts). A step goes directly to a worker (direct-steps.ts).
 * Every other request goes through the bridge thread, the Node thread that owns the processes (worker.ts). So do the steps of a worker that
 * has failed or has no named pipes. Python starts at the first reset, and the processes end at `close`, or at the latest when the caller's
 * thread exits.
 */

import { GrapevineError } from '../../util/errors.ts'
import { besideOthers, hasIndex } from '../contract/options/indexed.ts'
import { offsetsIn, withOpenOffsets } from '../contract/options/offsets.ts'
import { closedError } from '../host/fault-texts.ts'
import { beforeCall, keepOpen } from '../host/life/instances.ts'
import { CLOSE_TIMEOUT_MS, LEAVE_WATCH_MS } from '../host/life/limits.ts'
import { claimIndex, moved, openInProcess, releaseIndex } from '../host/life/threads.ts'
import type { Channel, Channels, Offer, Rows } from '../host/protocol.ts'
import { Connection, newLink } from '../host/threads/connection.ts'
import { HOST } from '../host/threads/link.ts'
import { DirectSteps } from './direct-steps.ts'
import { isProcessKept, returnBridgeThread, startBridgeThread } from './life/bridge-thread.ts'
import { WORKER_GRACE_MS } from './limits.ts'
import { type BridgePlan, PULSE, rowsOf } from './plan.ts'
import { actionSpaceOf, observationSpaceOf } from './tasks/form.ts'
import { DRAWING } from './tasks/options.ts'
import type { PythonRequests, WorkersJob } from './worker.ts'

export class PythonChannels implements Channels<PythonRequests> {
  readonly offer: Offer
  readonly all: readonly Channel<PythonRequests>[]
  readonly overlap = true
  readonly #plan: BridgePlan
  readonly #direct: DirectSteps
  /** One for each worker, once the bridge thread has been started. */
  #connections: readonly Connection[] | null = null
  #end = (): unknown => undefined
  #state: 'new' | 'running' | 'closing' | 'lost' = 'new'

  constructor(plan: BridgePlan) {
    const { description, options } = plan
    const observationSpace = withOpenOffsets(observationSpaceOf(description), offsetsIn(options.arguments))
    const draws = options.arguments.render_mode === DRAWING
    this.offer = { observationSpace, actionSpace: actionSpaceOf(description), saves: false, draws, restarts: true }
    this.#plan = plan
    this.#direct = new DirectSteps(plan, (lane, invalid) => this.#relay(lane, 'step', invalid))
    this.all = plan.lanes.map((_, lane) => this.#channel(lane, rowsOf(plan, lane)))
  }

  poll(): void {
    this.#direct.poll()
  }

  /** Throws `bridge_lost` if the bridge thread is silent for longer than all of its own deadlines. */
  wait(isOver: () => boolean): void {
    const { control, options } = this.#plan
    const limitMs = Math.max(options.startTimeoutMs, options.stepTimeoutMs, CLOSE_TIMEOUT_MS) + WORKER_GRACE_MS
    for (let silentMs = 0; ;) {
      const pulse = Atomics.load(control, PULSE)
      if (isOver()) return
      if (this.#state !== 'closing') beforeCall()
      else if (silentMs === 0) moved()
      if (this.#direct.open > 0) {
        if (!this.#direct.wait(pulse)) throw this.#lost('has ended')
      } else silentMs = Atomics.wait(control, PULSE, pulse, LEAVE_WATCH_MS) === 'timed-out' ? silentMs + LEAVE_WATCH_MS : 0
      if (silentMs >= limitMs) throw this.#lost(`was silent for ${limitMs} ms, longer than any child may take`)
    }
  }

  /** Each instance has CLOSE_TIMEOUT_MS to close. */
  close(): void {
    this.#end()
    this.#state = 'closing'
  }

  #channel(lane: number, rows: Rows): Channel<PythonRequests> {
    const direct = this.#direct
    return {
      rows,
      send: (method, argument) => {
        if (this.#state === 'closing' || this.#state === 'lost') throw closedError(this.#plan.id)
        if (method !== 'step' || !direct.begin(lane)) this.#relay(lane, method, argument)
      },
      isAnswered: () => direct.isAnswered(lane) ?? this.#connections![lane]!.isDone,
      answer: () => (direct.isAnswered(lane) ? direct.notices[lane] : this.#result(lane)),
    }
  }

  #relay(lane: number, method: string, argument?: unknown): void {
    this.#connections ??= this.#start()
    this.#direct.forget(lane)
    this.#connections[lane]!.begin({ instance: HOST, method, args: [argument] })
    this.#connections[lane]!.flush()
  }

  #result(lane: number): unknown {
    const { count, description, options } = this.#plan
    try {
      const result = this.#connections![lane]!.result()
      if (lane === this.all.length - 1) this.#state = 'running'
      return result
    } catch (error) {
      const { making, id } = error instanceof GrapevineError ? error.data : ({} as GrapevineError['data'])
      const isAlone = count === description.agents && openInProcess() <= 1
      // One instance was created when Python was first asked for the spaces, so a failure to create one now points to a clash.
      const isClash = making !== undefined && !isAlone && this.#state === 'new'
      throw isClash ? besideOthers(String(id), String(making), hasIndex(options.arguments)) : error
    }
  }

  #start(): Connection[] {
    const plan = this.#plan
    const { count, description, options, lanes, control } = plan
    const indices = hasIndex(options.arguments) ? Array.from({ length: count / description.agents }, claimIndex) : []
    const keepsProcess = isProcessKept() && lanes.length === 1 && options.hashSeed === undefined
    const links = lanes.map(() => newLink(control))
    const job: WorkersJob = { plan, indices, keepsProcess, links: links.map(({ far }) => far) }
    const thread = startBridgeThread(job)
    this.#end = keepOpen(() => {
      const isWell = this.#state !== 'lost' && this.#closeWorkers()
      if (keepsProcess && isWell) returnBridgeThread(thread)
      else void thread.terminate()
      for (const index of indices) releaseIndex(index)
    })
    return links.map(({ near }) => new Connection(near))
  }

  /** Returns false if the bridge thread is lost. Its processes then end with it. */
  #closeWorkers(): boolean {
    this.#state = 'closing'
    for (const lane of this.all.keys()) this.#relay(lane, 'close')
    try {
      this.wait(() => this.#connections!.every(({ isDone }) => isDone))
      return true
    } catch {
      return false
    }
  }

  #lost(what: string): GrapevineError {
    const { id } = this.#plan
    this.#state = 'lost'
    const message = `The thread that steps ${id} ${what}; this is a bug in Grapevine or a lack of memory.`
    return new GrapevineError('bridge_lost', 'local', message, { id })
  }
}
