/**
 * Keeps one Python worker process running. A process that fails is killed, reported and restarted, and that step truncates all its episodes
 * at their last observations. The new episodes get other seeds, so that the crash does not simply repeat. After more than FAILURES_MAX
 * failures without a recovery in between, the supervisor throws `environment_failed`. A "world" is one instance with all its agents, and a
 * "lane" is the worlds of one worker. A direct step is one that the calling thread wrote to the process itself.
 */

import { resolve } from 'node:path'
import { GrapevineError } from '../../util/errors.ts'
import { showPrinted } from '../../util/prints.ts'
import { indexedOptions, withIndex, withRole } from '../indexed.ts'
import { BROKEN_EPISODES_MAX, ENVIRONMENT_FAULTS_MAX, ENVIRONMENT_RECOVERED_STEPS } from '../limits.ts'
import { ruleParts } from '../rules/option.ts'
import { instanceSeed, seedAfter } from '../seeds.ts'
import type { FaultFacts } from '../types.ts'
import type { AnswerFile } from './answer-file.ts'
import { ChildFailure, PythonChild } from './child.ts'
import { withCopiesFolder } from './file-copies.ts'
import { HEADER_BYTES, KIND, keepRow, newFrame, renderFrame, resetFrame } from './frames.ts'
import { LaneSlots } from './lane-slots.ts'
import { leaveChild, takeKeptChild } from './life/kept-child.ts'
import { startWorker } from './life/start.ts'
import { FAILURES_MAX, RECOVERED_STEPS } from './limits.ts'
import {
  type BridgePlan,
  type Drawn,
  firstRowInPeer,
  GOOD_STEPS,
  type LanePlan,
  type Move,
  type Moved,
  PIPE,
  READY,
  type RowNotice,
  WRITING,
} from './plan.ts'
import { measuredCost } from './tasks/form.ts'
import { wordsOf } from './tasks/names.ts'

/** What a supervisor reports. */
export interface SupervisorOwner {
  /** Called before each restart of the child, with a message for the user. */
  lost(message: string, facts: FaultFacts): void
  notice(notice: RowNotice): void
  /** Called when the child begins another call of an instance, or stops taking direct steps. */
  changed(): void
}

export class Supervisor {
  readonly #lane: LanePlan
  /** The lane's number in the vector. */
  readonly #index: number
  readonly #answers: LaneSlots
  /** The indices, within the whole vector, of the environment instances (worlds) that this lane steps. */
  readonly #worlds: readonly number[]
  readonly #plan: BridgePlan
  readonly #owner: SupervisorOwner
  readonly #answerFile: AnswerFile | null
  readonly #indices: readonly number[]
  /** The seed that the vector's first environment instance last got. */
  #seed = 0
  #child: PythonChild | null = null
  /** Whether the child has opened the shared file through which it answers direct steps. */
  #isDirect = false
  #starting: Promise<PythonChild> | null = null
  /** Whether the lane was ever reset. */
  #begun = false
  /** Whether the lane has not been reset in the current process. */
  #fresh = true
  /** True if a restart of the process dropped running episodes that no step has reported as truncated yet. */
  #lost = false
  #failures = 0
  #restarts = 0
  #closed = false

  /**
   * `index` is the lane's number. `indices` has, for each environment instance of the vector, the number that replaces `{index}` in its
   * arguments.
   */
  constructor(plan: BridgePlan, index: number, indices: readonly number[], answerFile: AnswerFile | null, owner: SupervisorOwner) {
    const { agents } = plan.description
    this.#plan = plan
    this.#owner = owner
    this.#answerFile = answerFile
    this.#indices = indices
    this.#index = index
    this.#lane = plan.lanes[index]!
    this.#answers = new LaneSlots(plan, this.#lane)
    this.#worlds = Array.from({ length: this.#lane.layout.count / agents }, (_, world) => this.#lane.first / agents + world)
  }

  /** Resets the lane's environments, as in `Transport.reset`. `flags` covers the whole vector. */
  async reset(seed: number | null, flags: Uint8Array | null, options: string): Promise<void> {
    const own = flags && Uint8Array.from(this.#worlds, (world) => flags[world * this.#plan.description.agents]!)
    if (own !== null && !own.includes(1)) return
    this.#seed = seed ?? this.#seed
    await this.#withRestarts(async () => {
      await this.#ensureChild()
      const fresh = this.#fresh
      const seeds = seed === null && !fresh ? null : this.#seeds(seed === null)
      await this.#begin(own !== null && !fresh ? own : allOf(this.#worlds), seeds, options)
      if (own === null) this.#lost = false
      else if (fresh) this.#keepUnflagged(own)
    })
    this.#begun = true
    this.#answers.swap()
  }

  /** Tells the caller whether it may write the lane's next step to the child itself. */
  offer(): void {
    const { words } = this.#lane
    const pipe = this.#isDirect && !this.#fresh && !this.#lost ? (this.#child?.requests ?? null) : null
    if (pipe !== null) Atomics.store(words, PIPE, pipe)
    Atomics.store(words, READY, Number(pipe !== null))
  }

  /** Fails the child because a direct step was not answered in time. */
  late(): void {
    this.#child?.late(this.#plan.options.stepTimeoutMs)
    // If the actions exceed the pipe's buffer, the caller is blocked in its write until the hung child has ended, so kill the child at
    // once.
    if (this.#isCallerWriting) this.#child?.kill()
  }

  /** Whether the caller is writing to the child's pipe. */
  get #isCallerWriting(): boolean {
    return Atomics.load(this.#lane.words, WRITING) === 1
  }

  /** Steps the lane, or truncates its episodes if the child has failed. `invalid` is the reason for which a direct answer was refused. */
  async step(invalid?: string): Promise<void> {
    if (invalid !== undefined && !this.#lost) this.#child?.reject(invalid)
    await this.#withRestarts(async () => {
      await this.#ensureChild()
      await (this.#lost ? this.#begin(allOf(this.#worlds), this.#fresh ? this.#seeds(true) : null, '') : this.#step())
    })
    this.#answers.completeStep(this.#lost)
    this.#lost = false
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

  /**
   * Resolves with the answer to a request for hindsight rewards (`goalsFrame`), or with null if the process is lost. The next step then
   * restarts the process.
   */
  async rewards(frame: Uint8Array): Promise<Uint8Array | null> {
    let payload: Uint8Array | null = null
    await this.#withRestarts(async () => {
      payload = (await this.#child?.rewards(frame, this.#plan.options.stepTimeoutMs)) ?? null
    })
    return payload
  }

  /** Closes the instances, and ends the process unless it `isKept` for the next vector environment. A step in progress rejects. */
  async close(isKept = false): Promise<void> {
    this.#closed = true
    await this.#starting
    if (this.#child !== null) await leaveChild(this.#child, this.#plan, isKept)
    this.#child = null
  }

  /** The kept process if it can serve this lane, and otherwise a new one. */
  async #newChild(): Promise<PythonChild> {
    const { task, options, description, lanes } = this.#plan
    const watch = {
      lost: () => this.#endDirectSteps(),
      alive: () => this.#owner.changed(),
      notice: this.#owner.notice,
      // Only a custom environment's prints are the user's own.
      printed: 'file' in task || 'module' in task ? showPrinted : () => undefined,
    }
    const kept = await takeKeptChild(lanes.length === 1 ? this.#plan : null)
    if (kept !== null) return kept.watchedBy(watch)
    return new PythonChild(
      wordsOf(task),
      options,
      await startWorker(options, measuredCost(description), this.#answerFile?.descriptors ?? []),
      watch,
    )
  }

  /** Starts the child if it is not running. */
  async #ensureChild(): Promise<void> {
    if (this.#closed) throw new ChildFailure('was asked to exit')
    if (this.#child !== null) return
    const { id, task, options, description, maxEpisodeSteps, autoreset } = this.#plan
    const { observation, action, mask, agents, lives, players, roles } = description
    this.#starting = this.#newChild()
    this.#child = await this.#starting
    const given = withRole(options.arguments, options.use)
    const indexed = indexedOptions(given)
    const rule = options.rule && ruleParts(options.rule)
    const request = {
      task,
      arguments: given,
      rule: rule && [rule.file, rule.name ?? null],
      rests: options.rests,
      count: this.#worlds.length,
      answerFile: this.#answerFile && {
        addresses: this.#answerFile.addresses,
        bytes: this.#plan.answerBytes,
        lane: [this.#index, this.#lane.answerAt, this.#lane.noticesAt],
      },
      maxEpisodeSteps,
      autoreset,
      indexed: this.#worlds.map((world) => withIndex(indexed, this.#indices[world] ?? 0)),
      seeds: this.#seeds(true),
      separateRandom: options.separateRandom,
      keepsVariant: options.keepsVariant,
      attributes: options.attributesFile && resolve(options.attributesFile),
      use: withCopiesFolder(options.use),
      mask,
      players,
      faults: {
        barrenFaults: ENVIRONMENT_FAULTS_MAX,
        brokenEpisodes: BROKEN_EPISODES_MAX,
        recoveredSteps: ENVIRONMENT_RECOVERED_STEPS,
      },
    }
    const { direct, ...answer } = (await this.#child.tell('open', request, options.startTimeoutMs)) as { direct?: boolean }
    this.#isDirect = direct === true
    if (JSON.stringify(answer) === JSON.stringify({ observation, action, mask, agents, lives, players, roles })) return
    throw new GrapevineError('environment_failed', 'local', `${id} has other spaces than it had a moment ago; correct the environment.`, {
      id,
    })
  }

  /**
   * Tells the caller that the child takes no more direct steps. The caller then asks this thread to complete a direct step that was in
   * progress.
   */
  #endDirectSteps(): void {
    this.#isDirect = false
    this.offer()
    this.#owner.changed()
  }

  #stepFrame(): Uint8Array {
    const { first, layout } = this.#lane
    const { shared, actionBytesPerRow: bytes } = this.#plan
    const frame = newFrame(KIND.step, layout.count * bytes)
    frame.set(new Uint8Array(shared, first * bytes, layout.count * bytes), HEADER_BYTES)
    return frame
  }

  /** Resets the flagged instances. A simulator may end its process over a seed, so such a failure names the seeds. */
  async #begin(flags: Uint8Array, seeds: readonly number[] | null, options: string): Promise<void> {
    try {
      await this.#rows(resetFrame(flags, seeds, options))
    } catch (error) {
      if (seeds === null) throw failedIn('reset', error)
      throw failedIn(`reset with the ${seeds.length === 1 ? `seed ${seeds[0]}` : `seeds ${seeds.join(', ')}`}`, error)
    }
  }

  /** Python resets an instance within the step that ends its episode, so a process that is lost cannot say which of the two calls failed. */
  async #step(): Promise<void> {
    try {
      await this.#rows(this.#stepFrame())
    } catch (error) {
      throw failedIn(this.#plan.autoreset ? "step, or in the reset after an episode's last step" : 'step', error)
    }
  }

  /** Sends `frame` to the child, and writes the answer to the lane's spare answer buffer. */
  async #rows(frame: Uint8Array): Promise<void> {
    const answers = this.#answers
    const reason = answers.whyInvalid(await this.#child!.rows(frame, this.#lane.layout, answers.next, this.#plan.options.stepTimeoutMs))
    if (reason !== null) throw new ChildFailure(reason)
    this.#fresh = false
  }

  /** Repeats `attempt` with a new process after each failure, up to FAILURES_MAX times. */
  async #withRestarts(attempt: () => Promise<void>): Promise<void> {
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

  async #restart({ message: reason, advice, silentMs }: ChildFailure): Promise<void> {
    const { id, options } = this.#plan
    const { layout, words } = this.#lane
    const first = firstRowInPeer(this.#plan) + this.#lane.first
    const pid = this.#child?.pid
    this.#endDirectSteps()
    while (this.#isCallerWriting) await new Promise((resolve) => setTimeout(resolve, 1))
    await this.#child?.stop(true)
    this.#child = null
    if (this.#closed) throw new ChildFailure(reason)
    this.#fresh = true
    this.#lost = this.#begun
    const goodSteps = Atomics.exchange(words, GOOD_STEPS, 0)
    if (goodSteps >= RECOVERED_STEPS) this.#failures = 0
    if (++this.#failures > FAILURES_MAX)
      throw new GrapevineError(
        'environment_failed',
        'local',
        `${id} is given up because its Python process failed ${this.#failures} times in a row, at last because it ${reason}; see what it does in "${options.python}" by hand. ${advice}`.trimEnd(),
        // The step that truncates the episodes after a restart is counted too, although no instance makes it.
        { id, reason, lastFault: `its Python process ${reason}`, stillSteps: goodSteps > 1, ...(silentMs && { silentMs }) },
      )
    this.#restarts++
    this.#owner.lost(
      `Python process ${pid} of ${id} (rows ${first} to ${first + layout.count - 1}) ${reason}; it is started again and new episodes begin there (restart ${this.#restarts}). ${advice}`.trimEnd(),
      { silentMs },
    )
  }

  /**
   * The seeds of the lane's environment instances. If the caller gave no seed (`isUnseeded`), the seeds change with each restart of the
   * process.
   */
  #seeds(isUnseeded: boolean): number[] {
    return this.#worlds.map((world) => instanceSeed(seedAfter(this.#seed + world, isUnseeded ? this.#restarts : 0)))
  }

  /**
   * Completes a partial reset in a new process. The instances that were not flagged keep their last observations, and the next step reports
   * their episodes as truncated.
   */
  #keepUnflagged(flags: Uint8Array): void {
    const { layout } = this.#lane
    for (let row = 0; row < layout.count; row++) {
      if (flags[Math.floor(row / this.#plan.description.agents)] === 0) keepRow(layout, this.#answers.next, this.#answers.last, row)
    }
  }
}

/** The flags that reset all environment instances of a lane. */
function allOf(worlds: readonly number[]): Uint8Array {
  return new Uint8Array(worlds.length).fill(1)
}

/** Adds the environment's `call` to the message of a process that failed. Any other error is returned as it is. */
function failedIn(call: string, error: unknown): unknown {
  return error instanceof ChildFailure ? new ChildFailure(`${error.message} (in ${call})`, error.advice, error.silentMs) : error
}
