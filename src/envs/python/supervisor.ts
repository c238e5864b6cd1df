/**
 * Keeps the Python process of one lane running. A process that fails is killed, reported and restarted, and that step truncates all its
 * episodes at their last observations. The new episodes get other seeds, so that the crash does not simply repeat. After FAILURES_MAX
 * failures without recovery it throws `environment_failed`. A "world" is one instance with all its agents; a direct step is one that the
 * caller wrote to the process itself.
 */
import { resolve } from 'node:path'
import { GrapevineError } from '../../util/errors.ts'
import { indexedOptions, withIndex } from '../indexed.ts'
import {
  BROKEN_EPISODES_MAX,
  BROKEN_MEMORY_EPISODES,
  BROKEN_SHARE_OF_TASK,
  ENVIRONMENT_FAULTS_MAX,
  ENVIRONMENT_RECOVERED_STEPS,
} from '../limits.ts'
import { ChildFailure, PythonChild, type RowNotice } from './child.ts'
import { endLost, finalsAgree, HEADER_BYTES, KIND, keepRow, newFrame, renderFrame, resetFrame } from './frames.ts'
import { type Started, startWorker } from './life/start.ts'
import { FAILURES_MAX, RECOVERED_STEPS } from './limits.ts'
import { ANSWERED, type BridgePlan, BUSY, type Drawn, type LanePlan, type Move, type Moved, PIPE, SLOT, STATE, WRITING } from './plan.ts'
import { measuredCost } from './tasks/description.ts'
import { wordsOf } from './tasks/names.ts'

const NONSENSE = 'answered with flags that make no sense'

/** The seed offset per restart. It is odd and large, so that the seeds after restarts do not coincide with those of neighbouring rows. */
const SEED_STRIDE = 0x9e3779b1

/** What a supervisor reports. */
export interface SupervisorOwner {
  /** Reports a message for each lost episode, and before each restart of the child. */
  lost(message: string): void
  /** The last info of an episode in a row of the vector. */
  info(row: number, info: unknown): void
  /** The encoded infos of a step, for the rows from `row` on. */
  goalInfos(row: number, texts: readonly string[]): void
  /** The direct step is answered. */
  stepped(): void
  /** The process failed in a direct step or while idle. */
  broken(error: Error): void
  /** The child began another call of an instance. */
  alive(): void
}

export class Supervisor {
  readonly #plan: BridgePlan
  readonly #lane: LanePlan
  readonly #owner: SupervisorOwner
  readonly #slots: readonly [Uint8Array, Uint8Array]
  readonly #actions: Uint8Array
  readonly #stepFrame: Uint8Array
  /** One flag for each world. */
  readonly #allWorlds: Uint8Array
  /** The seed that each world last got, or the world's index if it was never seeded. */
  readonly #seeds: number[]
  #child: PythonChild | null = null
  #starting: Promise<Started> | null = null
  /** Whether episodes were lost that no step has reported truncated yet. */
  #lost = false
  #begun = false
  #failures = 0
  #restarts = 0
  #goodSteps = 0
  #closed = false
  /** For each world, the arguments that contain `{index}`, with that world's index filled in. */
  readonly #indexed: readonly Readonly<Record<string, unknown>>[]

  /** `index` is the lane's number. `indices` has the `{index}` values of all worlds of the vector. */
  constructor(plan: BridgePlan, index: number, indices: readonly number[], owner: SupervisorOwner) {
    const lane = plan.lanes[index]!
    const { count, maxBytes } = lane.layout
    this.#plan = plan
    this.#lane = lane
    this.#owner = owner
    const slot = (at: number) => new Uint8Array(plan.shared, at, maxBytes)
    this.#slots = [slot(lane.slots[0]), slot(lane.slots[1])]
    this.#actions = new Uint8Array(plan.shared, lane.first * plan.actionBytesPerRow, count * plan.actionBytesPerRow)
    this.#stepFrame = newFrame(KIND.step, this.#actions.length)
    const { agents } = plan.description
    this.#allWorlds = new Uint8Array(count / agents).fill(1)
    this.#seeds = Array.from({ length: count / agents }, (_, world) => lane.first / agents + world)
    const indexed = indexedOptions(plan.options.arguments)
    this.#indexed = this.#seeds.map((world) => withIndex(indexed, indices[world] ?? 0))
  }

  /** This lane's part of `Transport.reset`; `flags` covers the whole vector. */
  async reset(seed: number | null, flags: Uint8Array | null, options: string): Promise<void> {
    const { first, layout } = this.#lane
    const { agents } = this.#plan.description
    const own = flags?.subarray(first, first + layout.count).filter((_, row) => row % agents === 0) ?? null
    if (own !== null && !own.includes(1)) return
    if (seed !== null) for (const world of this.#seeds.keys()) this.#seeds[world] = seed + first / agents + world
    await this.#persist(async () => {
      const fresh = await this.#require()
      const partial = own !== null && !fresh
      const seeds = seed === null && !fresh ? null : this.#freshSeeds(seed === null)
      await this.#rows(resetFrame(partial ? own : this.#allWorlds, seeds, options))
      if (own === null) this.#lost = false
      else if (fresh) this.#keepUnflagged(own)
    })
    this.#begun = true
    Atomics.xor(this.#lane.words, SLOT, 1)
  }

  /** Whether the caller may write the next step to the child itself. */
  get isReady(): boolean {
    return this.#child !== null && this.#child.requests !== null && this.#begun && !this.#lost
  }

  /** Fails the child because the direct step was not answered in time. */
  late(): void {
    this.#child?.late(this.#plan.options.stepTimeoutMs)
  }

  /** Steps the lane. `failure` is the error of a direct step that this step replaces. */
  async step(failure: Error | null = null): Promise<void> {
    let failed = failure
    await this.#persist(async () => {
      if (failed !== null) {
        const error = failed
        failed = null
        throw error
      }
      const fresh = await this.#require()
      if (!this.#lost) {
        this.#stepFrame.set(this.#actions, HEADER_BYTES)
        await this.#rows(this.#stepFrame)
        // A process that completes an episode counts as recovered.
        if (endLost(this.#lane.layout, this.#next, this.#last, this.#plan.autoreset, false) > 0) this.#failures = 0
        return
      }
      await this.#rows(resetFrame(this.#allWorlds, fresh ? this.#freshSeeds(true) : null, ''))
      endLost(this.#lane.layout, this.#next, this.#last, this.#plan.autoreset, true)
      this.#lost = false
    })
    this.#goodSteps++
    Atomics.xor(this.#lane.words, SLOT, 1)
  }

  /** Renders a row of the vector; null if it is in another lane. */
  async render(row: number): Promise<Drawn | null> {
    const { first, layout } = this.#lane
    if (this.#child === null || row < first || row >= first + layout.count) return null
    return this.#child.draw(renderFrame(row - first), this.#plan.options.stepTimeoutMs)
  }

  /** Asks a scripted opponent for its move. The lane must have been reset. */
  async move(move: Move): Promise<Moved> {
    try {
      return (await this.#child!.tell('move', move, this.#plan.options.stepTimeoutMs)) as Moved
    } catch (error) {
      if (error instanceof ChildFailure) return { reason: `runs in a process that ${error.message}` }
      throw error
    }
  }

  /** Resolves with the answer to a goals frame, or with null if the process is lost. The next step then restarts the process. */
  async rewards(frame: Uint8Array): Promise<Uint8Array | null> {
    let payload: Uint8Array | null = null
    await this.#persist(async () => {
      payload = (await this.#child?.rewards(frame, this.#plan.options.stepTimeoutMs)) ?? null
    })
    return payload
  }

  /** Ends the process; a step in progress rejects. */
  async close(): Promise<void> {
    this.#closed = true
    await this.#starting
    await this.#child?.stop(false)
    this.#child = null
  }

  get #next(): Uint8Array {
    return this.#slots[1 - Atomics.load(this.#lane.words, SLOT)]!
  }

  get #last(): Uint8Array {
    return this.#slots[Atomics.load(this.#lane.words, SLOT)]!
  }

  /** Starts the child if it is not running. Returns true if it was started just now, in which case its environments still need a reset. */
  async #require(): Promise<boolean> {
    if (this.#child !== null) return false
    const { id, task, options, description, maxEpisodeSteps, autoreset } = this.#plan
    const { observation, action, mask, agents, lives, players, roles } = description
    this.#starting = startWorker(options, measuredCost(description))
    this.#child = new PythonChild(
      wordsOf(task),
      options.python,
      await this.#starting,
      'file' in task || 'module' in task,
      (notice) => this.#pass(notice),
      {
        target: (sequence) => {
          const number = (Atomics.load(this.#lane.words, ANSWERED) + 1) | 0
          return Atomics.load(this.#lane.words, STATE) === BUSY && sequence === number >>> 0
            ? { into: this.#next, layout: this.#lane.layout }
            : null
        },
        answered: (length) => this.#finish(length),
        lost: (error) => this.#owner.broken(error),
        alive: () => this.#owner.alive(),
      },
    )
    if (this.#child.requests !== null) Atomics.store(this.#lane.words, PIPE, this.#child.requests)
    const request = {
      task,
      arguments: options.arguments,
      count: this.#allWorlds.length,
      maxEpisodeSteps,
      autoreset,
      indexed: this.#indexed,
      // Random numbers drawn during import define the task, so all processes share this seed.
      seed: this.#seeds[0]! - this.#lane.first / agents,
      seeds: this.#freshSeeds(true),
      separateRandom: options.separateRandom,
      keepsVariant: options.keepsVariant,
      attributes: options.attributesFile && resolve(options.attributesFile),
      mask,
      players,
      faults: {
        barrenFaults: ENVIRONMENT_FAULTS_MAX,
        brokenEpisodes: BROKEN_EPISODES_MAX,
        recoveredSteps: ENVIRONMENT_RECOVERED_STEPS,
        memoryEpisodes: BROKEN_MEMORY_EPISODES,
        shareOfTask: BROKEN_SHARE_OF_TASK,
      },
    }
    const answer = await this.#child.tell('open', request, options.startTimeoutMs)
    if (JSON.stringify(answer) === JSON.stringify({ observation, action, mask, agents, lives, players, roles })) return true
    throw new GrapevineError('environment_failed', 'local', `${id} has other spaces than it had a moment ago; correct the environment.`, {
      id,
    })
  }

  #pass(notice: RowNotice): void {
    const row = this.#lane.first + notice.row
    if ('info' in notice) this.#owner.info(row, notice.info)
    else if ('goalInfos' in notice) this.#owner.goalInfos(row, notice.goalInfos)
    else this.#owner.lost(`Environment ${row} of ${this.#plan.id} ${notice.reason}; it was recreated and its episode was cut.`)
  }

  /** Completes a direct step whose answer has been written to the next slot. */
  #finish(length: number): void {
    const { layout } = this.#lane
    const next = this.#next
    const { autoreset } = this.#plan
    if (!finalsAgree(layout, next, length, autoreset)) {
      this.#owner.broken(new ChildFailure(NONSENSE))
      return
    }
    if (endLost(layout, next, this.#last, autoreset, false) > 0) this.#failures = 0
    this.#goodSteps++
    Atomics.xor(this.#lane.words, SLOT, 1)
    this.#owner.stepped()
  }

  /** Asks the child and writes its rows to the next slot. */
  async #rows(frame: Uint8Array): Promise<void> {
    const { layout } = this.#lane
    const into = this.#next
    const length = await this.#child!.rows(frame, layout, into, this.#plan.options.stepTimeoutMs)
    if (!finalsAgree(layout, into, length, this.#plan.autoreset)) throw new ChildFailure(NONSENSE)
  }

  /** Repeats `attempt` with a new process after each failure, up to FAILURES_MAX times. */
  async #persist(attempt: () => Promise<void>): Promise<void> {
    for (;;) {
      try {
        await attempt()
        return
      } catch (error) {
        if (this.#closed || !(error instanceof ChildFailure)) throw error
        await this.#restart(error)
      }
    }
  }

  async #restart({ message: reason, advice }: ChildFailure): Promise<void> {
    const { id, options } = this.#plan
    const { first, layout } = this.#lane
    const pid = this.#child?.pid
    // The caller may still be writing to the child's pipe.
    while (Atomics.load(this.#lane.words, WRITING) === 1) await new Promise((resolve) => setTimeout(resolve, 1))
    await this.#child?.stop(true)
    this.#child = null
    if (this.#closed) throw new ChildFailure(reason)
    this.#lost = this.#begun
    if (this.#goodSteps >= RECOVERED_STEPS) this.#failures = 0
    this.#goodSteps = 0
    if (++this.#failures > FAILURES_MAX)
      throw new GrapevineError(
        'environment_failed',
        'local',
        `${id} is given up because its Python process failed ${this.#failures} times in a row, at last because it ${reason}; see what it does in "${options.python}" by hand. ${advice}`.trimEnd(),
        { id, reason },
      )
    this.#restarts++
    this.#owner.lost(
      `Python process ${pid} of ${id} (rows ${first} to ${first + layout.count - 1}) ${reason}; it is started again and new episodes begin there (restart ${this.#restarts}). ${advice}`.trimEnd(),
    )
  }

  /** The worlds' seeds. They change with each restart if the caller gave none (`unasked`). */
  #freshSeeds(unasked: boolean): number[] {
    if (!unasked || this.#restarts === 0) return this.#seeds
    return this.#seeds.map((seed) => (seed + this.#restarts * SEED_STRIDE) % 2 ** 32)
  }

  /** After a partial reset in a new process: unflagged worlds keep their last observations, and the next step reports them truncated. */
  #keepUnflagged(flags: Uint8Array): void {
    const { layout } = this.#lane
    for (let row = 0; row < layout.count; row++) {
      if (flags[Math.floor(row / this.#plan.description.agents)] === 0) keepRow(layout, this.#next, this.#last, row)
    }
  }
}
