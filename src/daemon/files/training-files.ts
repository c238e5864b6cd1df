/**
 * Finds out whether a new instance empties a file that training writes, so that envs/host/grants.ts can refuse further ones. Python and
 * JavaScript report a write before it happens (grapevine_bridge/records, modules/records). For native code and child processes, the files are
 * looked at: those of the rehearsal while training's instances are created, and all others around the work of each further instance.
 */

import { rmSync } from 'node:fs'
import { resolve } from 'node:path'
import { hasIndex, hasRole } from '../../envs/contract/options/indexed.ts'
import type { Options } from '../../envs/contract/options/options.ts'
import { mayProbe, refusal } from '../../envs/host/grants.ts'
import { COPIES_FOLDER } from '../../envs/identity/role.ts'
import { sourceOf } from '../../envs/identity/source.ts'
import { claimOn } from '../../envs/loading/records/claims.ts'
import { copyFirst } from '../../envs/loading/records/copies.ts'
import type { EvaluationChoice } from '../../peer/options.ts'
import type { ReplicaEvaluator } from '../../ports/evaluator.ts'
import type { Learner } from '../../ports/learner.ts'
import type { LearnerSettings, OwnModule } from '../../ports/learner-settings.ts'
import type { Workers } from '../../ports/workers.ts'
import { assignment, flag } from '../../util/advice.ts'
import { type Look, lookAt, wasEmptied, wasRewritten } from './emptying.ts'
import { notedFile, noteFile, noteIn } from './noted.ts'
import { changedFiles, openFiles } from './written.ts'

/** The most files that are watched, and the least milliseconds between two looks at them while training runs. */
const FILES_MAX = 64
const LOOK_MS = 50

/** A file's times come from a coarse clock, which lags by up to this many milliseconds. */
const CLOCK_LAG_MS = 10

export class TrainingFiles {
  readonly #looks = new Map<string, Look>()
  /** The watched files that were gone at a look. They were emptied if they come back. */
  readonly #gone = new Set<string>()
  #sources: readonly string[] = []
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
    this.#sources = modules.map(({ file }) => resolve(file))
    this.#watch(changedFiles(this.#sources, options))
  }

  /** Runs the `work` of a further instance, and finds out whether that empties a file that has appeared during training. */
  async around<T>(work: () => Promise<T>): Promise<T> {
    const late = this.#options === null || this.emptied !== null ? [] : changedFiles(this.#sources, this.#options)
    const looks = new Map(this.#looksAt(late))
    // The instance may fill an emptied file again before its work ends.
    const timer = setInterval(() => this.#compare(looks), LOOK_MS).unref()
    return work().finally(() => {
      clearInterval(timer)
      this.#compare(looks)
    })
  }

  /** Wraps `workers` so that the files are looked at around the creation of training's instances. `folder` is the data folder. */
  watching(workers: Workers, folder: string): Workers {
    const learner: Workers['learner'] = async (settings) => {
      rmSync(noteIn(folder), { force: true })
      this.#folder = folder
      this.look()
      const before = new Map(this.#looks)
      const started = await this.#started(workers, settings)
      // A single instance has made no steps before training.
      for (const [path, now] of mayProbe() ? [] : this.#looks)
        if (claimOn(path, now.size) === null && wasRewritten(before.get(path) ?? now, now)) this.#found(path)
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
    const isApart = hasIndex(environment.options)
    let isCopied = isApart
    const safely = async <T>(call: () => Promise<T>): Promise<T> => {
      if (!isCopied && this.emptied !== null) copyFirst(this.emptied, resolve(folder, COPIES_FOLDER))
      isCopied = true
      return isApart ? call() : this.around(call)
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

  #looksAt(paths: readonly string[]): [string, Look][] {
    const watched = this.#ofTraining(paths).filter((path) => !path.startsWith(`${this.#folder}/`))
    const looks = watched.slice(0, FILES_MAX).map((path): [string, Look | null] => [path, lookAt(path, null)])
    return looks.filter((entry): entry is [string, Look] => entry[1] !== null)
  }

  #watch(paths: readonly string[]): void {
    for (const [path, look] of this.#looksAt(paths)) if (this.#looks.size < FILES_MAX) this.#looks.set(path, look)
  }

  /** Call this also when training ends, so that later commands find the note. */
  look(): void {
    this.#lookedAtMs = performance.now()
    this.#compare(this.#looks)
  }

  #compare(looks: Map<string, Look>): void {
    for (const [path, before] of looks) {
      const now = lookAt(path, before)
      if (now === null) this.#gone.add(path)
      else if ((this.#gone.has(path) || wasEmptied(before, now)) && claimOn(path, before.size) !== 'status') this.#found(path)
      else looks.set(path, now)
    }
  }
}
