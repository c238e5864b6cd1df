/**
 * The bridge thread's side of the channels to Python (channels.ts). It passes each request to a worker process as a frame, and watches the
 * deadlines, also those of direct steps. A process that fails is ended and reported as a fault, and the next reset starts another.
 */

import { resolve } from 'node:path'
import { GrapevineError } from '../../util/errors.ts'
import { showPrinted } from '../../util/prints.ts'
import { indexedOptions, withIndex, withRole } from '../contract/options/indexed.ts'
import type { Picture } from '../contract/picture.ts'
import { episodeOver } from '../contract/spaces.ts'
import { LEAVE_WATCH_MS } from '../host/life/limits.ts'
import type { Notice, Notices, Requests, Reset } from '../host/protocol.ts'
import { type Call, failure, type Link, respond } from '../host/threads/link.ts'
import { wordsOf } from '../identity/python-names.ts'
import { ruleParts } from '../identity/rule.ts'
import { AnswerFile } from './answer-file.ts'
import { ChildFailure, PythonChild } from './child.ts'
import { withCopiesFolder } from './file-copies.ts'
import { HEADER_BYTES, KIND, newFrame, renderFrame, resetFrame, unpackRows } from './frames.ts'
import { leaveChild, takeKeptChild } from './life/kept-child.ts'
import { startWorker } from './life/start.ts'
import { type BridgePlan, type LanePlan, PIPE, PULSE, READY, SENT, WRITING } from './plan.ts'
import { measuredCost } from './tasks/form.ts'

export interface PythonRequests extends Requests {
  /** The move of a game's scripted opponent as a flat row, or the reason why there is none ("raised ..."). */
  move(move: { name: string; observation: number[]; mask: number[]; seed: number }): { action: number[] } | { reason: string }
  /** The answer to a `goalsFrame`, or null if the process is lost. */
  rewards(frame: Uint8Array): Uint8Array | null
}

export interface WorkersJob {
  readonly plan: BridgePlan
  /** Each instance's own number, which replaces `{index}` in its arguments. Empty if no argument uses the placeholder. */
  readonly indices: readonly number[]
  /** Whether the thread and its Python process go on to serve the next vector environment. */
  readonly keepsProcess: boolean
  /** One for each worker. */
  readonly links: readonly Link[]
}

/** Serves until every worker is closed, after which nothing keeps the thread alive. `close` may interrupt another request. */
export function serveWorkers(job: WorkersJob): void {
  const { plan, links } = job
  const answerFile = AnswerFile.open(plan)
  const workers = links.map((_, lane) => new PythonWorker(job, lane, answerFile))
  const watch = () => {
    for (const worker of workers) worker.watch()
    answerFile?.wake()
  }
  const watching = setInterval(watch, Math.min(LEAVE_WATCH_MS, plan.options.stepTimeoutMs / 4)).unref()
  let open = links.length
  for (const [lane, link] of links.entries()) {
    const worker = workers[lane]!
    link.port.addEventListener('message', async (event) => {
      const [{ id, method, args }] = (event as MessageEvent<[Call]>).data
      const reply = await (Reflect.get(worker, method).apply(worker, args) as Promise<unknown>).then(
        (value) => ({ id, value }),
        (error) => failure(id, error),
      )
      worker.offerDirectSteps()
      respond(link, reply)
      answerFile?.wake()
      if (method !== 'close') return
      link.port.close()
      if (--open === 0) clearInterval(watching)
    })
    respond(link)
  }
}

class PythonWorker {
  readonly #job: WorkersJob
  readonly #plan: BridgePlan
  readonly #index: number
  readonly #lane: LanePlan
  readonly #answerFile: AnswerFile | null
  /** The numbers of this worker's instances among those of all workers. */
  readonly #instances: readonly number[]
  #child: PythonChild | null = null
  #starting: Promise<PythonChild> | null = null
  /** Whether the child has opened the shared file through which it answers direct steps. */
  #isDirect = false
  #isClosed = false
  #notices: Notice[] = []
  /** When the worker was last seen idle, or making progress. */
  #aliveAtMs = 0
  /** The sequence number of the direct step that was unanswered at the last call of `watch`, or 0. */
  #unanswered = 0

  constructor(job: WorkersJob, index: number, answerFile: AnswerFile | null) {
    const { agents } = job.plan.description
    this.#job = job
    this.#plan = job.plan
    this.#index = index
    this.#lane = job.plan.lanes[index]!
    this.#answerFile = answerFile
    this.#instances = Array.from({ length: this.#lane.layout.count / agents }, (_, i) => this.#lane.first / agents + i)
  }

  /** A first reset without seeds uses the instances' numbers, as a vector does with the seed 0. */
  reset({ flags, seeds, remake, options }: Reset): Promise<Notices> {
    return this.#reporting('reset', async () => {
      const given = seeds ?? (this.#child === null ? this.#instances : null)
      if (this.#child === null) await this.#open(given!)
      await this.#exchange(resetFrame(flags ?? new Uint8Array(this.#instances.length).fill(1), given, options, remake))
    })
  }

  /** This also completes a direct step whose child has failed. `invalid` is the reason for which its answer was refused. */
  step(invalid?: string): Promise<Notices> {
    return this.#reporting('step', async () => {
      if (this.#child === null) throw episodeOver(true)
      if (invalid !== undefined) throw new ChildFailure(invalid)
      const { frameAt, frameBytes } = this.#lane
      const frame = newFrame(KIND.step, frameBytes - HEADER_BYTES)
      frame.set(new Uint8Array(this.#plan.shared, frameAt + HEADER_BYTES, frameBytes - HEADER_BYTES), HEADER_BYTES)
      await this.#exchange(frame)
    })
  }

  async render(row: number): Promise<Picture> {
    if (this.#child === null) throw episodeOver(true)
    const { id, options } = this.#plan
    const drawn = await this.#child.draw(renderFrame(row), options.stepTimeoutMs).catch(reasonOfLoss)
    if ('picture' in drawn) return drawn.picture
    throw new GrapevineError('no_picture', 'local', `${id} renders no frame: it ${drawn.reason}.`, { id })
  }

  move(move: unknown): Promise<unknown> {
    return this.#child!.tell('move', move, this.#plan.options.stepTimeoutMs).catch(reasonOfLoss)
  }

  async rewards(frame: Uint8Array): Promise<Uint8Array | null> {
    let payload: Uint8Array | null = null
    await this.#reporting('step', async () => {
      payload = (await this.#child?.rewards(frame, this.#plan.options.stepTimeoutMs)) ?? null
    })
    return payload
  }

  /** Closes the instances, and ends the process unless it is kept for the next vector environment. */
  async close(): Promise<void> {
    this.#isClosed = true
    await this.#starting
    if (this.#child !== null) await leaveChild(this.#child, this.#plan, this.#job.keepsProcess)
    this.#child = null
  }

  /** Tells the caller whether it may write the next step to the child itself. */
  offerDirectSteps(): void {
    const { words } = this.#lane
    const pipe = this.#isDirect ? (this.#child?.requests ?? null) : null
    if (pipe !== null) Atomics.store(words, PIPE, pipe)
    Atomics.store(words, READY, Number(pipe !== null))
  }

  /** Fails a child that does not answer a direct step in time. An answer counts even if the caller has not read it yet. */
  watch(): void {
    const { words } = this.#lane
    const { stepTimeoutMs } = this.#plan.options
    const sent = Atomics.load(words, SENT)
    const isOpen = sent > 0 && Atomics.load(words, READY) === 1 && this.#answerFile!.answered(this.#index) !== sent
    if (!isOpen || sent !== this.#unanswered) this.#aliveAtMs = performance.now()
    else if (performance.now() - this.#aliveAtMs > stepTimeoutMs) {
      this.#child?.late(stepTimeoutMs)
      // If the actions exceed the pipe's buffer, the caller is blocked in its write until the hung child has ended.
      if (Atomics.load(words, WRITING) === 1) this.#child?.kill()
    }
    this.#unanswered = isOpen ? sent : 0
  }

  /** Resolves with the notices of `work`, or with the fault of a process that failed meanwhile. */
  async #reporting(call: 'reset' | 'step', work: () => Promise<void>): Promise<Notices> {
    this.#notices = []
    try {
      await work()
      return this.#notices
    } catch (error) {
      const worker = { kind: 'Python process', id: this.#child?.pid } as const
      this.#endDirectSteps()
      while (Atomics.load(this.#lane.words, WRITING) === 1) await new Promise((resolve) => setTimeout(resolve, 1))
      // A child that has refused a request is closing its instances, and is not interrupted.
      await this.#child?.stop(error instanceof ChildFailure)
      this.#child = null
      if (!(error instanceof ChildFailure)) throw error
      return [{ row: 0, of: 'worker', call, worker, reason: error.message, advice: error.advice, silentMs: error.silentMs }]
    }
  }

  /** Sends `frame` to the child, and writes the answer to the lane's rows. */
  async #exchange(frame: Uint8Array): Promise<void> {
    const { shared, options, autoreset } = this.#plan
    const { layout, rowsAt } = this.#lane
    const payload = new Uint8Array(shared, rowsAt, layout.maxBytes)
    const invalid = unpackRows(layout, payload, await this.#child!.rows(frame, layout, payload, options.stepTimeoutMs), autoreset)
    if (invalid !== null) throw new ChildFailure(invalid)
  }

  /** Takes the kept process if it can serve this lane, or starts one, and has it create the instances with these `seeds`. */
  async #open(seeds: readonly number[]): Promise<void> {
    if (this.#isClosed) throw new ChildFailure('was asked to exit')
    const { id, task, options, description, maxEpisodeSteps, autoreset, answerBytes } = this.#plan
    const { observation, action, mask, agents, lives, players, roles } = description
    this.#starting = this.#newChild()
    this.#child = await this.#starting
    const given = withRole(options.arguments, options.use)
    const indexed = indexedOptions(given)
    const rule = options.rule && ruleParts(options.rule)
    const lane = [this.#index, this.#lane.answerAt, this.#lane.noticesAt]
    const request = {
      ...{ task, maxEpisodeSteps, autoreset, seeds, mask, players },
      arguments: given,
      rule: rule && [rule.file, rule.name ?? null],
      rests: options.rests,
      count: this.#instances.length,
      answerFile: this.#answerFile && { addresses: this.#answerFile.addresses, bytes: answerBytes, lane },
      indexed: this.#instances.map((instance) => withIndex(indexed, this.#job.indices[instance] ?? 0)),
      separateRandom: options.separateRandom,
      keepsVariant: options.keepsVariant,
      attributes: options.attributesFile && resolve(options.attributesFile),
      use: withCopiesFolder(options.use),
    }
    const { direct, ...answer } = (await this.#child.tell('open', request, options.startTimeoutMs)) as { direct?: boolean }
    this.#isDirect = direct === true
    if (JSON.stringify(answer) === JSON.stringify({ observation, action, mask, agents, lives, players, roles })) return
    const message = `${id} has other spaces than it had a moment ago; correct the environment.`
    throw new GrapevineError('environment_failed', 'local', message, { id })
  }

  async #newChild(): Promise<PythonChild> {
    const { task, options, description, lanes } = this.#plan
    const watch = {
      lost: () => this.#endDirectSteps(),
      alive: () => this.#pulse(),
      notice: (notice: Notice) => this.#notices.push(notice),
      // Only a custom environment's prints are the user's own.
      printed: 'file' in task || 'module' in task ? showPrinted : () => undefined,
    }
    const kept = await takeKeptChild(lanes.length === 1 ? this.#plan : null)
    if (kept !== null) return kept.watchedBy(watch)
    const started = await startWorker(options, measuredCost(description), this.#answerFile?.descriptors ?? [])
    return new PythonChild(wordsOf(task), options, started, watch)
  }

  /** The caller then asks this thread to complete a direct step that was in progress. */
  #endDirectSteps(): void {
    this.#isDirect = false
    this.offerDirectSteps()
    this.#pulse()
  }

  /** Wakes the caller, and restarts its deadline and that of a direct step. */
  #pulse(): void {
    this.#aliveAtMs = performance.now()
    Atomics.add(this.#plan.control, PULSE, 1)
    Atomics.notify(this.#plan.control, PULSE)
    this.#answerFile?.wake()
  }
}

function reasonOfLoss(error: unknown): { readonly reason: string } {
  if (error instanceof ChildFailure) return { reason: `runs in a process that ${error.message}` }
  throw error
}
