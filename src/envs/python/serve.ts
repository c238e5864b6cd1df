/**
 * The bridge's thread. It passes requests to each lane's supervisor, one at a time (`close` at any time), and wakes the caller when they
 * are done. A direct step, which the caller writes to the process itself, is only timed here, and completed if the process fails.
 */
import { GrapevineError } from '../../util/errors.ts'
import { STEP_WATCH_MS } from './limits.ts'
import {
  ANSWERED,
  type BridgeMessage,
  type BridgeNotice,
  type BridgePlan,
  type BridgeRequest,
  type BridgeThreadData,
  BUSY,
  NOTICES,
  PULSE,
  READY,
  SLOW,
  STATE,
} from './plan.ts'
import { Supervisor } from './supervisor.ts'

/** Serves until every lane is closed, after which nothing keeps the thread alive. */
export function serveBridge({ plan, indices, port }: BridgeThreadData): void {
  const servers = plan.lanes.map((_, lane) => new Server(plan, lane, indices, (notice) => port.postMessage(notice)))
  let open = servers.length
  port.on('message', async ({ lane, request }: BridgeMessage) => {
    await servers[lane]!.answer(request)
    if (request === 'close' && --open === 0) port.close()
  })
  // The caller waits for this first pulse before it sends a request.
  pulse(plan)
}

function pulse({ control }: BridgePlan): void {
  Atomics.add(control, PULSE, 1)
  Atomics.notify(control, PULSE)
}

/** Serves one lane. */
class Server {
  readonly #plan: BridgePlan
  readonly #words: Int32Array
  readonly #post: (notice: BridgeNotice) => void
  readonly #supervisor: Supervisor
  readonly #watch: NodeJS.Timeout
  /** When a call of an instance last began. */
  #aliveAtMs = 0
  /** True while a replacement child is being started. Its requests have their own deadlines. */
  #mending = false
  #closing = false

  constructor(plan: BridgePlan, index: number, indices: readonly number[], post: (notice: BridgeNotice) => void) {
    this.#plan = plan
    this.#words = plan.lanes[index]!.words
    this.#post = post
    this.#supervisor = new Supervisor(plan, index, indices, {
      lost: (message) => {
        this.#notify({ kind: 'lost', message })
        pulse(plan)
      },
      info: (row, info) => this.#notify({ kind: 'info', row, info }),
      goalInfos: (row, texts) => this.#notify({ kind: 'goalInfos', row, texts }),
      stepped: () => this.#settle(),
      broken: (error) => void this.#mend(error),
      alive: () => {
        this.#aliveAtMs = performance.now()
        pulse(plan)
      },
    })
    this.#watch = this.#watchSteps()
  }

  async answer(request: BridgeRequest): Promise<void> {
    if (request === 'close') {
      this.#closing = true
      clearInterval(this.#watch)
      // Closing also ends a direct step in progress, so count that step as answered.
      if (Atomics.load(this.#words, STATE) === BUSY) Atomics.add(this.#words, ANSWERED, 1)
    }
    try {
      const answer = await perform(this.#supervisor, request)
      if (answer !== null) this.#notify(answer)
      this.#finish()
    } catch (error) {
      this.#finish(error)
    }
  }

  /** Completes the direct step, unless the lane is closing. */
  #settle(failure?: unknown): void {
    if (!this.#closing) this.#finish(failure)
  }

  /**
   * Handles a lost child. If a direct step was in progress, restarts the child and completes that step. Otherwise the next step restarts
   * it.
   */
  async #mend(error: Error): Promise<void> {
    if (Atomics.compareExchange(this.#words, STATE, READY, SLOW) !== BUSY || this.#mending) return
    this.#mending = true
    const failure = await this.#supervisor.step(error).then(
      () => undefined,
      (reason: unknown) => reason,
    )
    this.#mending = false
    this.#settle(failure)
  }

  /** Marks the caller's request as done, and wakes the caller. */
  #finish(failure?: unknown): void {
    // A request that `close` interrupted is not a failure.
    if (failure !== undefined && !this.#closing) this.#notify(failed(failure))
    Atomics.store(this.#words, STATE, !this.#closing && this.#supervisor.isReady ? READY : SLOW)
    Atomics.add(this.#words, ANSWERED, 1)
    pulse(this.#plan)
  }

  #notify(notice: BridgeNotice): void {
    this.#post(notice)
    Atomics.add(this.#plan.control, NOTICES, 1)
  }

  /** Ends a child that does not answer a direct step in time. */
  #watchSteps(): NodeJS.Timeout {
    const { stepTimeoutMs } = this.#plan.options
    let step = 0
    let sinceMs = 0
    const look = () => {
      const now = Atomics.load(this.#words, ANSWERED)
      if (Atomics.load(this.#words, STATE) !== BUSY || now !== step) {
        step = now
        sinceMs = performance.now()
      } else if (!this.#mending && performance.now() - Math.max(sinceMs, this.#aliveAtMs) > stepTimeoutMs) this.#supervisor.late()
    }
    return setInterval(look, Math.min(STEP_WATCH_MS, stepTimeoutMs / 4))
  }
}

/** Runs one request. Resolves with its result (a move, rewards, or the picture of a row in this lane), or with null if it has none. */
async function perform(supervisor: Supervisor, request: BridgeRequest): Promise<BridgeNotice | null> {
  if (request === 'step') await supervisor.step()
  else if (request === 'close') await supervisor.close()
  else if ('move' in request) return { kind: 'moved', moved: await supervisor.move(request.move) }
  else if ('goals' in request) return { kind: 'rewards', payload: await supervisor.rewards(request.goals) }
  else if ('render' in request) return supervisor.render(request.render).then((drawn) => drawn && { kind: 'drawn', drawn })
  else await supervisor.reset(request.seed, request.flags, request.options)
  return null
}

function failed(error: unknown): BridgeNotice {
  if (error instanceof GrapevineError) return { kind: 'failed', code: error.code, message: error.message, data: error.data }
  return {
    kind: 'failed',
    code: 'bridge_lost',
    message: `The Python bridge failed: ${error instanceof Error ? error.message : error}.`,
    data: {},
  }
}
