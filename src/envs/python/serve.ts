/**
 * The thread that owns the Python worker processes of a vector environment. It passes requests to each worker's supervisor, one at a time
 * (`close` at any time), and wakes the calling thread when they are done. A request concerns one lane: the environments of one worker. The
 * caller writes most steps to the workers itself (direct-steps.ts); a timer here only watches the deadline of those direct steps.
 */
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { AnswerFile } from './answer-file.ts'
import { LEAVE_WATCH_MS } from './limits.ts'
import {
  ANSWERED,
  type BridgeAnswer,
  type BridgeMessage,
  type BridgeNotice,
  type BridgeRequest,
  type BridgeThreadData,
  NOTICES,
  PULSE,
  READY,
  SENT,
} from './plan.ts'
import { Supervisor } from './supervisor.ts'

/** Serves until every lane is closed, after which nothing keeps the thread alive. */
export function serveBridge(data: BridgeThreadData): void {
  const { plan, port } = data
  const answerFile = AnswerFile.open(plan)
  const servers = plan.lanes.map((_, lane) => new Server(data, lane, answerFile))
  const watch = () => {
    for (const server of servers) server.watch()
    answerFile?.wake()
  }
  const watching = setInterval(watch, Math.min(LEAVE_WATCH_MS, plan.options.stepTimeoutMs / 4)).unref()
  let open = plan.lanes.length
  port.on('message', async ({ lane, request }: BridgeMessage) => {
    await servers[lane]!.answer(request)
    if (request !== 'close' || --open > 0) return
    clearInterval(watching)
    port.close()
  })
  // The caller waits for this first wake-up, which shows that the thread runs, before it sends a request.
  servers[0]!.pulse()
}

/** Serves one worker process. */
class Server {
  readonly #data: BridgeThreadData
  readonly #answerFile: AnswerFile | null
  readonly #supervisor: Supervisor
  readonly #lane: number
  readonly #words: Int32Array
  /** When the worker was last seen idle, or making progress. */
  #aliveAtMs = 0
  /** The sequence number of the direct step that was unanswered at the last call of `watch`, or 0. */
  #unanswered = 0
  #closing = false

  constructor(data: BridgeThreadData, lane: number, answerFile: AnswerFile | null) {
    this.#data = data
    this.#lane = lane
    this.#words = data.plan.lanes[lane]!.words
    this.#answerFile = answerFile
    this.#supervisor = new Supervisor(data.plan, lane, data.indices, answerFile, {
      lost: (message, facts) => {
        this.#notify({ kind: 'lost', message, facts })
        this.pulse()
      },
      notice: (notice) => this.#notify({ kind: 'row', lane, notice }),
      changed: () => {
        this.#aliveAtMs = performance.now()
        this.pulse()
      },
    })
  }

  /** Ends a child that does not answer a direct step in time. An answer counts even if the caller has not read it yet. */
  watch(): void {
    const sent = Atomics.load(this.#words, SENT)
    const isOpen = sent !== 0 && Atomics.load(this.#words, READY) === 1 && this.#answerFile!.answered(this.#lane) !== sent
    if (!isOpen || sent !== this.#unanswered) this.#aliveAtMs = performance.now()
    else if (performance.now() - this.#aliveAtMs > this.#data.plan.options.stepTimeoutMs) this.#supervisor.late()
    this.#unanswered = isOpen ? sent : 0
  }

  /** Wakes the thread that steps the environment, and restarts its deadline. */
  pulse(): void {
    Atomics.add(this.#data.plan.control, PULSE, 1)
    Atomics.notify(this.#data.plan.control, PULSE)
    this.#answerFile?.wake()
  }

  async answer(request: BridgeRequest): Promise<void> {
    this.#closing ||= request === 'close'
    try {
      const answer = await perform(this.#supervisor, request, this.#data.keepsProcess)
      if (answer !== null) this.#notify({ kind: 'answer', value: answer })
    } catch (error) {
      // A request that `close` interrupted is not a failure.
      if (!this.#closing) this.#notify(failed(error))
    }
    this.#supervisor.offer()
    Atomics.add(this.#words, ANSWERED, 1)
    this.pulse()
  }

  #notify(notice: BridgeNotice): void {
    this.#data.port.postMessage(notice)
    Atomics.add(this.#data.plan.control, NOTICES, 1)
  }
}

/** Runs one request. Resolves with its result (a move, rewards, or the picture of a row in this lane), or with null if it has none. */
async function perform(supervisor: Supervisor, request: BridgeRequest, keepsProcess: boolean): Promise<BridgeAnswer | null> {
  if (request === 'step') await supervisor.step()
  else if (request === 'close') await supervisor.close(keepsProcess)
  else if ('invalid' in request) await supervisor.step(request.invalid)
  else if ('move' in request) return supervisor.move(request.move)
  else if ('goals' in request) return supervisor.rewards(request.goals)
  else if ('render' in request) return supervisor.render(request.render)
  else await supervisor.reset(request.seed, request.flags, request.options)
  return null
}

function failed(error: unknown): BridgeNotice {
  if (error instanceof GrapevineError) return { kind: 'failed', code: error.code, message: error.message, data: error.data }
  return { kind: 'failed', code: 'bridge_lost', message: `The Python bridge failed: ${messageOf(error)}.`, data: {} }
}
