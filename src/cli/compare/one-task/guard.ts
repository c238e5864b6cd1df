/**
 * Keeps the runs of one command on the environment with which that command began.
 *
 * 1. Runs on this machine use the user's files in place, so that the environment reads and writes as it does under `start`.
 * 2. Once one of those files is written, the runs in progress start again, and all further runs use the copy from the start.
 * 3. Every job plays the sample before and after its work, on hosts too. A machine on which the environment differs, or reaches a changed
 *    original from within the copy, takes no more jobs, and the result is discarded.
 */
import { realpathSync } from 'node:fs'
import { relative } from 'node:path'
import { SHOWN_NAMES_MAX } from '../../../envs/identity/files/limits.ts'
import { foundText } from '../../../envs/rehearsal/sample/texts.ts'
import type { Job, Objection, Place } from '../../../launch/slots/machines.ts'
import type { Task } from '../../../launch/task.ts'
import { terminalSafe } from '../../../observe/format.ts'
import type { Placed } from '../../../sim/compare/cell.ts'
import { flag } from '../../../util/advice.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { listed } from '../../../util/listed.ts'
import { MAX_POLLED_FILES } from '../../limits.ts'
import type { JobRequest } from '../job.ts'
import type { Shipping } from '../shipping.ts'
import type { Voice } from '../voice.ts'
import type { Checked, TaskCheck } from './checked-job.ts'
import { placeOf } from './inputs.ts'
import { StartCopy } from './start-copy.ts'
import type { KnownTasks } from './tasks.ts'
import type { Stamps } from './watched-files.ts'

/** One try of a job. */
interface Attempt {
  readonly where: 'in place' | 'in the copy' | 'on a host'
  readonly stamps: Stamps
}

export interface GuardedJob extends Required<Pick<Job, 'request' | 'isSpoiled' | 'objection'>> {
  /** Whether the environment of the last try differed from its task's record, which `--accept` has allowed. */
  hasDiffered(): boolean
}

export class TaskGuard {
  readonly #tasks: KnownTasks
  readonly #shipping: Shipping
  readonly #voice: Voice
  readonly #copy: StartCopy | null
  /** The watched paths by their real paths. */
  readonly #watched: ReadonlyMap<string, string>
  /** True once the environment has differed on this machine. */
  hasStoppedHere = false
  #hasMoved = false
  #hasWarned = false

  /** Makes the copy. Throws `comparison` if a file was written before it could be copied. */
  constructor(tasks: KnownTasks, shipping: Shipping, voice: Voice) {
    this.#tasks = tasks
    this.#shipping = shipping
    this.#voice = voice
    const { files, inputs } = tasks
    // From here on Ctrl-C must not end the process at once, or the copy would stay.
    this.#copy = files.atStart.size === 0 || voice.leaving.aborted ? null : new StartCopy(inputs)
    const written = files.writtenSince(files.atStart)
    if (written.length > 0) {
      this.#copy?.remove()
      const message = `${namesOf(written)} changed while the comparison began; repeat the command. If the environment writes there itself, add ${flag('exclude', nameOf(written[0]!))}.`
      throw new GrapevineError('comparison', 'local', message)
    }
    this.#watched = new Map([...files.atStart.keys()].map((path) => [realpathSync(path), path]))
  }

  /** What hosts get, with the files of the copy. Null if no host is another machine. */
  get task(): Task | null {
    const { task } = this.#shipping
    return task && { ...task, paths: new Map([...task.paths].map(([name, path]) => [name, this.#copy?.copyOf(path) ?? path])) }
  }

  /** The hooks of a job for `cell`. `request` gets the place as the job will find it, which may be the copy. */
  job(cell: Placed, request: (place: Place) => JobRequest): GuardedJob {
    const { files } = this.#tasks
    let attempt: Attempt
    let hasDiffered = false
    return {
      request: (place) => {
        if (!place.isCopy) this.#hasLeftPlace()
        const where = place.isCopy ? 'on a host' : this.#hasMoved ? 'in the copy' : 'in place'
        attempt = { where, stamps: where === 'in place' ? files.atStart : files.stamps() }
        return { ...request({ ...place, isCopy: where !== 'in place' }), check: this.#checkOf(cell, attempt) }
      },
      isSpoiled: () => attempt.where === 'in place' && files.atStart.size <= MAX_POLLED_FILES && this.#hasLeftPlace(),
      objection: (host, answer) => {
        if (attempt.where === 'in place' && this.#hasLeftPlace()) return { again: 'a file of its environment was edited' }
        const objection = answer === undefined ? null : this.#objection(cell, attempt, host, answer as Checked<unknown>)
        hasDiffered = objection !== null && this.#tasks.isAccepted
        if (objection !== null && 'leave' in objection && !hasDiffered && attempt.where !== 'on a host') this.hasStoppedHere = true
        if (!hasDiffered) return objection
        if (!this.#hasWarned)
          this.#voice.warn('The environment of some runs differs from the one at the start. They count, as was accepted.')
        this.#hasWarned = true
        return null
      },
      hasDiffered: () => hasDiffered || (this.#tasks.isAccepted && this.#tasks.of(cell)?.record.difference !== undefined),
    }
  }

  [Symbol.dispose](): void {
    const left = this.#copy?.remove()
    if (left) this.#voice.warn(`The files that the environment wrote beside the copy of its own are in ${left}.`)
  }

  /** Whether the runs of this machine use the copy. They move there as soon as an original has been written. */
  #hasLeftPlace(): boolean {
    const { files } = this.#tasks
    const written = this.#hasMoved || this.#copy === null ? [] : files.writtenSince(files.atStart)
    if (written.length === 0) return this.#hasMoved
    this.#copy!.link()
    this.#hasMoved = true
    this.#voice.say(terminalSafe(`${namesOf(written)} changed, so the remaining runs use a copy of the files as they were at the start.`))
    return true
  }

  #checkOf(cell: Placed, { where }: Attempt): TaskCheck | undefined {
    const known = this.#tasks.of(cell)
    if (known === undefined) return undefined
    const check = { ...known.named, sample: known.record.sample, isAccepted: this.#tasks.isAccepted }
    if (where !== 'in the copy') return check
    const task = this.#shipping.taskOf(cell)
    const importRoots = task.layout.importRoots.map((name) => this.#copy!.at(placeOf(task, name)))
    return { ...check, copy: { cwd: this.#copy!.at(process.cwd()), importRoots } }
  }

  #objection(cell: Placed, { where, stamps }: Attempt, host: string, { difference, used = [] }: Checked<unknown>): Objection | null {
    const known = this.#tasks.of(cell)
    if (known === undefined) return null
    const { files } = this.#tasks
    const isHost = where === 'on a host'
    // A host gets the files that are too large for the copy from their originals.
    const originals = isHost
      ? [...known.inputs.own.values()].filter((path) => this.#copy?.copyOf(path) === undefined)
      : used.flatMap((path) => this.#watched.get(path) ?? [])
    const changed = files.changed(originals)
    if (changed.length > 0) return { leave: changedText(`${namesOf(changed)} changed, and no copy can take the place of that`) }
    if (difference !== undefined) {
      const evidence = foundText(difference, known.record.sample!, isHost ? 'there' : 'here', isHost ? 'here' : 'before')
      return { leave: isHost ? hostText(host, evidence) : changedText(evidence) }
    }
    return files.writtenSince(stamps, originals).length > 0 ? { again: 'a file of its environment was written' } : null
  }
}

function changedText(evidence: string): string {
  return `The environment has changed since the comparison began: ${evidence}. The runs in progress were discarded. Undo the change and repeat the command to resume, or repeat it now to train all runs on the changed environment. ${acceptText()}`
}

function hostText(host: string, evidence: string): string {
  return `host ${host} is left out, and its runs go to the next free slots: its environment differs from this machine's at the start: ${evidence}. The cause may be a variable, a file that was not copied, or a package's version. ${acceptText()}`
}

function acceptText(): string {
  return `If you mean it, add ${flag('accept', 'environment_differs')}.`
}

function namesOf(paths: readonly string[]): string {
  const more = paths.length - SHOWN_NAMES_MAX
  return listed([...paths.slice(0, SHOWN_NAMES_MAX).map(nameOf), ...(more > 0 ? [`${more} more`] : [])])
}

function nameOf(path: string): string {
  return relative(process.cwd(), path) || '.'
}
