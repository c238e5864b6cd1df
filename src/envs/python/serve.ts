/**
 * The bridge's thread: takes the caller's requests one at a time (`close` at any time), has the lanes answer them, and wakes the caller. Steps that the
 * caller wrote to the children itself are only watched here, and made up for where a child is lost.
 */
import { GrapevineError } from '../../util/errors.ts'
import { Lane } from './lane.ts'
import { STEP_WATCH_MS } from './limits.ts'
import {
  ANSWERED,
  type BridgeNotice,
  type BridgePlan,
  type BridgeRequest,
  type BridgeThreadData,
  BUSY,
  type Drawn,
  PULSE,
  READY,
  SLOW,
  STATE,
  TOLD,
} from './plan.ts'

/** Serves until `close`, after which nothing keeps the thread alive. */
export function serveBridge({ plan, indices, port }: BridgeThreadData): void {
  const server = new Server(plan, indices, (notice) => port.postMessage(notice))
  port.on('message', async (request: BridgeRequest) => {
    await server.answer(request)
    if (request === 'close') port.close()
  })
  // The caller waits for this sign of life before its first request.
  server.pulse()
}

class Server {
  readonly #plan: BridgePlan
  readonly #post: (notice: BridgeNotice) => void
  readonly #lanes: readonly Lane[]
  /** Lanes that have not answered the step that the caller wrote, or will write next. */
  readonly #open = new Set<Lane>()
  /** When a call of an instance of each lane last began. */
  readonly #aliveAtMs = new Map<Lane, number>()
  /** Lanes that are starting another child, whose requests have deadlines of their own. */
  readonly #mending = new Set<Lane>()
  readonly #watch: NodeJS.Timeout
  #closing = false

  constructor(plan: BridgePlan, indices: readonly number[], post: (notice: BridgeNotice) => void) {
    this.#plan = plan
    this.#post = post
    this.#lanes = plan.lanes.map((_, index) => {
      const lane: Lane = new Lane(plan, index, indices, {
        lost: (message) => {
          this.#tell({ kind: 'lost', message })
          this.pulse()
        },
        stepped: () => this.#settle(lane),
        broken: (error) => void this.#mend(lane, error),
        alive: () => {
          this.#aliveAtMs.set(lane, performance.now())
          this.pulse()
        },
      })
      return lane
    })
    this.#watch = this.#watchSteps()
  }

  pulse(): void {
    Atomics.add(this.#plan.control, PULSE, 1)
    Atomics.notify(this.#plan.control, PULSE)
  }

  async answer(request: BridgeRequest): Promise<void> {
    const { control } = this.#plan
    if (request === 'close') {
      this.#closing = true
      clearInterval(this.#watch)
      // A step that the caller wrote ends here, too.
      if (Atomics.load(control, STATE) === BUSY) Atomics.add(control, ANSWERED, 1)
    }
    // Every lane finishes, so that none is still writing when the caller goes on.
    const results = await Promise.allSettled(this.#lanes.map((lane) => perform(lane, request)))
    for (const result of results) {
      if (result.status === 'fulfilled' && result.value !== null) this.#tell({ kind: 'drawn', drawn: result.value })
    }
    const failure = results.find((result) => result.status === 'rejected')
    this.#finish(failure?.reason)
  }

  /** The step that the caller wrote is over for this lane. */
  #settle(lane: Lane, failure?: unknown): void {
    if (this.#closing || !this.#open.delete(lane)) return
    if (failure !== undefined) this.#fail(failure)
    if (this.#open.size === 0) this.#finish()
  }

  /** A child is lost: in a step that the caller wrote, or between two. */
  async #mend(lane: Lane, error: Error): Promise<void> {
    const { control } = this.#plan
    if (Atomics.compareExchange(control, STATE, READY, SLOW) !== BUSY || !this.#open.has(lane)) return
    this.#mending.add(lane)
    const failure = await lane.step(error).then(
      () => undefined,
      (reason: unknown) => reason,
    )
    this.#mending.delete(lane)
    this.#settle(lane, failure)
  }

  /** Wakes the caller; all lanes have done what was asked. */
  #finish(failure?: unknown): void {
    if (failure !== undefined) this.#fail(failure)
    for (const lane of this.#lanes) this.#open.add(lane)
    const isReady = !this.#closing && this.#lanes.every((lane) => lane.isReady)
    Atomics.store(this.#plan.control, STATE, isReady ? READY : SLOW)
    Atomics.add(this.#plan.control, ANSWERED, 1)
    this.pulse()
  }

  #fail(error: unknown): void {
    // What closing cut short has not failed.
    if (!this.#closing) this.#tell(failed(error))
  }

  #tell(notice: BridgeNotice): void {
    this.#post(notice)
    Atomics.add(this.#plan.control, TOLD, 1)
  }

  /** Ends children that do not answer a step of the caller's in time. */
  #watchSteps(): NodeJS.Timeout {
    const { control, options } = this.#plan
    let step = 0
    let sinceMs = 0
    const look = () => {
      const now = Atomics.load(control, ANSWERED)
      if (Atomics.load(control, STATE) !== BUSY || now !== step) {
        step = now
        sinceMs = performance.now()
        return
      }
      for (const lane of this.#open) {
        if (this.#mending.has(lane)) continue
        if (performance.now() - Math.max(sinceMs, this.#aliveAtMs.get(lane) ?? 0) > options.stepTimeoutMs) lane.late()
      }
    }
    return setInterval(look, Math.min(STEP_WATCH_MS, options.stepTimeoutMs / 4))
  }
}

/** Resolves with a picture where one was asked for and is this lane's. */
async function perform(lane: Lane, request: BridgeRequest): Promise<Drawn | null> {
  if (request === 'step') await lane.step()
  else if (request === 'close') await lane.close()
  else if ('render' in request) return lane.render(request.render)
  else await lane.reset(request.seed, request.flags, request.options)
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
