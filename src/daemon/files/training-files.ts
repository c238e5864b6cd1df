/**
 * Finds out whether a new instance of the environment empties a file that training writes, so that envs/grants.ts can refuse further ones.
 * The instances that play before training leave their files, and training's own instances then show whether creating one empties them. What
 * that misses shows at the first further instance. Python's workers also report a file before they write to it (grapevine_bridge/records).
 */

import { rmSync } from 'node:fs'
import { resolve } from 'node:path'
import { mayProbe, refusal } from '../../envs/grants.ts'
import { hasIndex, hasRole } from '../../envs/indexed.ts'
import type { Options } from '../../envs/options.ts'
import { COPIES_FOLDER } from '../../envs/role.ts'
import { sourceOf } from '../../envs/source.ts'
import type { EvaluationChoice } from '../../peer/options.ts'
import { overwrittenFiles } from '../../platform/node/modules/used-files.ts'
import type { ReplicaEvaluator } from '../../ports/evaluator.ts'
import type { Learner } from '../../ports/learner.ts'
import type { LearnerSettings, OwnModule } from '../../ports/learner-settings.ts'
import type { Workers } from '../../ports/workers.ts'
import { assignment, flag } from '../../util/advice.ts'
import { type Look, lookAt, wasEmptied, wasRewritten } from './emptying.ts'
import { copyFirst, notedFile, noteFile, noteIn } from './noted.ts'
import { changedFiles, logsAmong, openFiles } from './written.ts'

/** The most files that are watched, and the least milliseconds between two looks at them while training runs. */
const FILES_MAX = 64
const LOOK_MS = 50

/** A file's times come from a coarse clock, which lags by up to this many milliseconds. */
const CLOCK_LAG_MS = 10

export class TrainingFiles {
  readonly #looks = new Map<string, Look>()
  /** The watched files that were gone at a look. They were emptied if they come back. */
  readonly #gone = new Set<string>()
  /** The sizes, at the start of training, of the files that a new instance was seen to overwrite. Those that training fills are its logs. */
  #overwritten = new Map<string, number>()
  /** Null for an environment whose files are not watched. */
  #options: Options | null = null
  #emptied: string | null = null
  #folder: string | null = null
  #lookedAtMs = 0

  /** A file of training that a new instance empties, as far as that is known by now. */
  get emptied(): string | null {
    if (performance.now() - this.#lookedAtMs > LOOK_MS) this.look()
    return this.#emptied
  }

  /** Call this when the instances that play before training have closed. A bare id has no code of the user's. */
  find(id: string, options: Options, modules: readonly OwnModule[]): void {
    const { kind, bundled } = sourceOf(id)
    if (kind === 'program' || (bundled && modules.length === 0) || process.env.GRAPEVINE_PROTECT_LOGS === '0') return
    this.#options = options
    this.#watch(
      changedFiles(
        modules.map(({ file }) => resolve(file)),
        options,
      ),
    )
  }

  /** Wraps `workers` so that the files are looked at around the creation of training's instances. `folder` is the data folder. */
  watching(workers: Workers, folder: string): Workers {
    const learner: Workers['learner'] = async (settings) => {
      rmSync(noteIn(folder), { force: true })
      this.#folder = folder
      this.look()
      const overwritten = this.#ofTraining(logsAmong(overwrittenFiles()))
      const before = new Map(this.#looks)
      const started = await this.#started(workers, settings)
      // A single instance has made no steps before training.
      if (!mayProbe()) for (const [path, now] of this.#looks) if (wasRewritten(before.get(path) ?? now, now)) overwritten.push(path)
      this.#watch(overwritten)
      this.#overwritten = new Map(overwritten.map((path) => [path, lookAt(path, null)?.size ?? 0]))
      return started
    }
    return { ...workers, learner, evaluator: (settings) => this.#copying(workers.evaluator(settings), settings, folder) }
  }

  /** Creates training's instances, and looks at the files that they have changed or opened. */
  async #started(workers: Workers, settings: LearnerSettings): Promise<Learner> {
    if (this.#options === null) return workers.learner(settings)
    const [earlier, beganMs] = [new Set(openFiles().map(({ path }) => path)), Date.now()]
    const learner = await workers.learner(settings)
    const opened = openFiles().filter(({ path }) => !earlier.has(path) && !path.startsWith(`${this.#folder}/`))
    this.look()
    // An earlier instance has used the same path. With `{role}`, a file from before this process may be training's alone.
    const sinceMs = hasRole(this.#options) ? performance.timeOrigin : 0
    const reused = opened.find(({ overwrites, createdAtMs }) => overwrites && sinceMs < createdAtMs && createdAtMs < beganMs - CLOCK_LAG_MS)
    if (reused === undefined) this.#watch(opened.map(({ path }) => path))
    else this.#found(reused.path)
    return learner
  }

  #found(path: string): void {
    this.#emptied ??= path
    this.#looks.clear()
    if (this.#folder !== null) noteFile(this.#folder, this.#emptied)
  }

  /** Evaluations that the user asked for may empty the file, which is therefore copied before their instances are created. */
  #copying(evaluator: ReplicaEvaluator, { environment }: LearnerSettings, folder: string): ReplicaEvaluator {
    let isSafe = hasIndex(environment.options)
    const safely = async <T>(call: () => Promise<T>): Promise<T> => {
      if (!isSafe && this.emptied !== null) copyFirst(this.emptied, folder)
      isSafe = true
      return call()
    }
    return {
      prepare: () => void (this.emptied === null && evaluator.prepare?.()),
      describe: () => safely(() => evaluator.describe()),
      evaluate: (...given) => safely(() => evaluator.evaluate(...given)),
      stop: () => evaluator.stop(),
    }
  }

  /** Returns `choice` with a check for files that evaluations and training both write. Evaluations then stop, unless the user asked for them. */
  minding(
    choice: EvaluationChoice,
    endsAtPlateau: boolean,
    folder: string,
    warn: (code: string, message: string) => void,
  ): EvaluationChoice {
    const { inEvalEnv, environment } = choice.settings
    const isAsked = choice.everySteps !== null || inEvalEnv === true || endsAtPlateau
    const copies = resolve(folder, COPIES_FOLDER)
    const outcome = isAsked
      ? `so each may disturb the other; a file that they would empty is first copied to ${copies}`
      : `so they do not run; evaluate after the run, or allow them with ${flag('eval-every')}`
    const remedy = `To keep the files apart, put {role} in an argument that names the path, as in ${assignment('env.folder', 'out/{role}')}`
    // Other arguments may give the evaluations other paths.
    const hasOwnPaths = inEvalEnv === true || hasIndex(environment.options)
    let file: string | null = null
    const obstacle = (): string | null => {
      if (file === null) {
        file = (hasOwnPaths ? null : this.emptied) ?? notedFile(folder, 'worker')
        if (file !== null) warn('shared_file', `Evaluations and training both write ${file}, ${outcome}. ${remedy}.`)
      }
      return refusal('evaluation', { options: {}, sharedFile: file }, isAsked)
    }
    const files = { yields: !isAsked, note: noteIn(folder, 'worker'), copies }
    rmSync(files.note, { force: true })
    return { ...choice, obstacle, settings: { ...choice.settings, files } }
  }

  /** With `{role}` in an option, the files of checks and evaluations are their own. */
  #ofTraining(paths: readonly string[]): string[] {
    if (this.#options === null) return []
    return hasRole(this.#options) ? paths.filter((path) => !/check|eval/.test(path.replace(process.cwd(), ''))) : [...paths]
  }

  #watch(paths: readonly string[]): void {
    for (const path of this.#ofTraining(paths)) {
      const look = this.#looks.size < FILES_MAX && !path.startsWith(`${this.#folder}/`) ? lookAt(path, null) : null
      if (look !== null) this.#looks.set(path, look)
    }
  }

  /** Call this also when training ends, so that later commands find the note. */
  look(): void {
    this.#lookedAtMs = performance.now()
    for (const [path, before] of this.#looks) {
      const now = lookAt(path, before)
      if (now === null) this.#gone.add(path)
      else if (this.#gone.has(path) || wasEmptied(before, now) || this.#isFilled(path, now)) this.#found(path)
      else this.#looks.set(path, now)
    }
  }

  #isFilled(path: string, { size }: Look): boolean {
    return size > 2 * (this.#overwritten.get(path) ?? size)
  }
}
