/**
 * The Learner port for a user's training loop (the "program"). After an update, at a "boundary", the program writes its parameters to the
 * shared memory and gets an immediate answer with the pending averaging steps ("mixes"), which it adds to its parameters. Between
 * boundaries, the daemon's replica is the program's last parameters plus the mixes since. So neither side waits for the other.
 */
import * as z from 'zod'
import { programSlices } from '../../../engines/layout/slices.ts'
import { infoStatistics } from '../../../envs/contract/infos/metrics.ts'
import { readInfo } from '../../../envs/contract/infos/read.ts'
import { RunningMoments } from '../../../envs/wrappers/moments.ts'
import { Episodes } from '../../../learn/collect/episodes.ts'
import { ReachWaiters } from '../../../learn/reach-waiters.ts'
import { normaliserFields, restoreFields, type StateFields, saveFields } from '../../../learn/state.ts'
import type { Division, Learner, LearnerDescription, Progress } from '../../../ports/learner.ts'
import type { Slice } from '../../../ports/model.ts'
import type { ProgramOffer, ProgramSpec } from '../../../ports/program.ts'
import type { LearnerState, Normaliser, Replica, Snapshot } from '../../../ports/replica.ts'
import { parsedJson } from '../../../util/json.ts'
import { allocateFloats } from '../../../util/memory.ts'
import { arrange } from './arrangement.ts'
import type { ProgramLine, ToldMoments } from './link.ts'
import { faultOfValues, refused } from './offer.ts'

/** The number of characters of a malformed line that the error message quotes. */
const SHOWN_CHARACTERS = 100

const count = z.int().nonnegative()
const boundary = z.object({
  updates: count,
  steps: count,
  returns: z.array(z.number()),
  infos: z.array(z.unknown()).optional(),
  save: z.boolean().optional(),
  iteration: z.boolean().optional(),
  normalisers: z.array(z.object({ count, mean: z.array(z.number()), m2: z.array(z.number().nonnegative()) })),
})

export class ProgramLearner implements Learner {
  readonly #failure = Promise.withResolvers<never>()
  readonly failed = this.#failure.promise
  readonly #link: ProgramLine
  readonly #offer: ProgramOffer
  readonly #slices: readonly Slice[]
  readonly #variances: readonly Slice[]
  /** The program's parameters at the last boundary, plus the mixes since. */
  readonly #replica: Float32Array
  /** The sum of the mixes that the program has not received yet. */
  readonly #pending: Float32Array
  /** The buffer that snapshots return. Each snapshot overwrites it. */
  readonly #snapshotBuffer: Float32Array
  readonly #normalisers: readonly RunningMoments[]
  readonly #episodes: Episodes
  readonly #listeners = new Set<(progress: Progress) => void>()
  readonly #waiters = new ReachWaiters()
  #mixes = 0
  #rateFactor = 1
  #shrink = 1
  #updates = 0
  #adopted = { version: 0, steps: 0 }
  #othersStatisticsChanged = false
  /** Whether the replica was adopted or restored, so the program must replace its parameters with it at the start. */
  #isTaken = false
  #isRestored = false
  #iterates = false
  #begun = false
  #holding = true

  /**
   * `threshold` is the mean return that counts as solved, or null for none. `run` is the spec in the run's manifest, which must be
   * compatible with the offer.
   */
  constructor(link: ProgramLine, offer: ProgramOffer, threshold: number | null, run: ProgramSpec = offer.spec) {
    this.failed.catch(() => undefined)
    this.#link = link
    this.#offer = offer
    this.#slices = programSlices(run)
    const { stretches, unshared, variances } = arrange(offer, run)
    this.#variances = variances
    link.memory.arrange(stretches)
    if (unshared.length > 0) link.say({ unshared })
    this.#replica = this.#link.memory.read().slice()
    this.#pending = new Float32Array(this.#replica.length)
    this.#snapshotBuffer = allocateFloats(this.#replica.length)
    this.#normalisers = offer.spec.normalisers.map((values) => new RunningMoments(values))
    this.#episodes = new Episodes(0, threshold)
    link.onLine((line) => this.#take(line))
  }

  describe(): LearnerDescription {
    return { slices: this.#slices, parameterCount: this.#replica.length, engine: this.#offer.engine, iterates: this.#iterates }
  }

  async run(): Promise<void> {
    if (this.#begun && this.#holding) this.#link.say({ hold: false })
    this.#holding = false
    if (this.#begun) return
    this.#begun = true
    if (this.#isTaken) {
      this.#link.memory.hand(this.#replica)
      this.#pending.fill(0)
      this.#mixes = 0
    }
    this.#link.say({
      begin: {
        steps: this.#episodes.steps,
        updates: this.#updates,
        taken: this.#isTaken,
        ...(this.#isRestored ? { own: this.#normalisers.map((moments) => momentsAsJson(moments.own())) } : {}),
        ...this.#changedStatistics(),
      },
    })
  }

  async hold(): Promise<void> {
    if (this.#begun && !this.#holding) this.#link.say({ hold: true })
    this.#holding = true
    this.#waiters.settle(Number.POSITIVE_INFINITY, this)
    this.#reportProgress()
  }

  reach(updates: number, signal?: AbortSignal): Promise<Progress> {
    signal?.throwIfAborted()
    if (this.#holding || this.#updates >= updates) return Promise.resolve(this.progress())
    return this.#waiters.wait(updates, signal)
  }

  progress(): Progress {
    const { steps, finished, returnMean, solved, recent, infos } = this.#episodes
    return {
      ...{ steps, updates: this.#updates, episodes: finished, returnMean, lengthMean: null, solved, recent, ...infos },
      ...{ holding: this.#holding, statistics: infoStatistics(infos), actors: null, cpuMs: null },
    }
  }

  onProgress(listener: (progress: Progress) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  async snapshot(): Promise<Snapshot> {
    this.#snapshotBuffer.set(this.#replica)
    return {
      parameters: this.#snapshotBuffer,
      target: null,
      version: this.#adopted.version + this.#updates,
      steps: this.#adopted.steps + this.#episodes.steps,
      normalisers: this.#normalisers.map((moments) => moments.all()),
      ownNormalisers: this.#normalisers.map((moments) => moments.own()),
    }
  }

  async mix(delta: Float32Array): Promise<void> {
    const [pending, replica] = [this.#pending, this.#replica]
    for (let i = 0; i < delta.length; i++) {
      pending[i]! += delta[i]!
      replica[i]! += delta[i]!
    }
    keepPositive(this.#variances, replica, pending)
    this.#mixes++
  }

  async mergeNormalisers(others: readonly (readonly Normaliser[])[]): Promise<void> {
    for (const [i, moments] of this.#normalisers.entries()) moments.setReported(others.map((peer) => peer[i]!))
    this.#othersStatisticsChanged = this.#normalisers.length > 0
  }

  async setShrink(times: number): Promise<void> {
    this.#shrink = times
  }

  async setDivision({ peers }: Division): Promise<void> {
    this.#shrink = peers
  }

  async setRateFactor(factor: number): Promise<void> {
    this.#rateFactor = factor
  }

  async search(): Promise<null> {
    return null
  }

  /** Does nothing, because a user's training loop has its own schedules and decides itself when it ends. */
  async setOthersSteps(): Promise<void> {}

  async raiseVersion(version: number): Promise<void> {
    this.#adopted.version = Math.max(this.#adopted.version, version - this.#updates)
  }

  async setRunTime(): Promise<void> {}
  async shortenSchedules(): Promise<void> {}
  async continueSchedules(): Promise<void> {}

  readonly transitions = async (): Promise<null> => null
  async restartEpisodeWindow(): Promise<void> {}

  async release(): Promise<void> {}

  async offerExperience(): Promise<null> {
    return null
  }

  async takeExperience(): Promise<boolean> {
    return false
  }

  async adopt({ parameters, version, steps, normalisers }: Replica): Promise<void> {
    for (const [i, moments] of normalisers.entries()) this.#normalisers[i]!.adopt(moments, this.#episodes.steps > 0)
    this.#othersStatisticsChanged ||= normalisers.length > 0
    this.#adopted = { version: version - this.#updates, steps: steps - this.#episodes.steps }
    // Once the training loop has begun, it accepts only differences to its parameters, so send the adopted parameters as a mix.
    if (this.#begun) return this.mix(parameters.map((value, i) => value - this.#replica[i]!))
    // With `goesOn`, the loop kept training without a daemon, so its own parameters are newer and must stay.
    if (this.#offer.goesOn) return
    this.#replica.set(parameters)
    this.#isTaken = true
  }

  async saveState(): Promise<LearnerState> {
    return saveFields((fields) => this.#state(fields))
  }

  async restoreState(state: LearnerState): Promise<void> {
    const parameters = this.#replica.slice()
    restoreFields(state, (fields) => this.#state(fields))
    for (const moments of this.#normalisers) moments.keepOthers()
    if (this.#offer.goesOn) this.#replica.set(parameters)
    else this.#isTaken = true
    this.#isRestored = !this.#offer.goesOn
    this.#othersStatisticsChanged = this.#normalisers.length > 0
  }

  async stop(): Promise<void> {
    this.#waiters.settle(Number.POSITIVE_INFINITY, this)
    this.#listeners.clear()
  }

  #state(fields: StateFields): void {
    fields.array('parameters', this.#replica)
    // These counters have the same layout as those of the built-in learners, because reports read some of them.
    fields.numbers(
      'counters',
      () => [this.#updates, 0, 0, this.#adopted.version, this.#adopted.steps],
      ([updates, , , version, steps]) => {
        this.#updates = updates!
        this.#adopted = { version: version!, steps: steps! }
      },
    )
    this.#episodes.state(fields.under('episodes'))
    normaliserFields(fields, this.#normalisers)
  }

  /** Handles a line from the program. An invalid line fails this learner and thereby stops the daemon, which tells the program why. */
  #take(line: string): void {
    try {
      this.#boundary(line)
    } catch (error) {
      this.#failure.reject(error)
    }
  }

  #boundary(line: string): void {
    const said = boundary.safeParse(parsedJson(line))
    if (!said.success) throw refused(`The program said what this daemon does not understand: ${line.slice(0, SHOWN_CHARACTERS)}`)
    const values = this.#link.memory.read()
    const fault = faultOfValues(values, this.#slices)
    if (fault !== null) throw refused(fault)
    const { updates, steps, returns, infos = [], normalisers, save } = said.data
    for (const [i, { count: samples, mean, m2 }] of normalisers.entries())
      this.#normalisers[i]?.setOwn({ count: samples, mean: Float64Array.from(mean), m2: Float64Array.from(m2) })
    const [pending, replica] = [this.#pending, this.#replica]
    for (let i = 0; i < values.length; i++) replica[i] = values[i]! + pending[i]!
    keepPositive(this.#variances, replica, pending)
    this.#updates += updates
    this.#iterates ||= said.data.iteration === true
    this.#episodes.steps += steps
    for (const [i, each] of returns.entries()) this.#episodes.recordFinished(each, 0, readInfo(infos.at(i - returns.length)))
    this.#answer()
    this.#waiters.settle(this.#updates, this)
    this.#reportProgress()
    if (save === true) void Promise.resolve(this.#link.save?.()).then(() => this.#link.say({ saved: true }))
  }

  #answer(): void {
    if (this.#mixes > 0) {
      this.#link.memory.hand(this.#pending)
      this.#pending.fill(0)
    }
    this.#link.say({ answer: { mixes: this.#mixes, rate: this.#rateFactor, shrink: this.#shrink, ...this.#changedStatistics() } })
    this.#mixes = 0
  }

  /** The other peers' combined normaliser statistics, if they have changed since the program last got them. */
  #changedStatistics(): { readonly others?: readonly ToldMoments[] } {
    if (!this.#othersStatisticsChanged) return {}
    this.#othersStatisticsChanged = false
    return { others: this.#normalisers.map((moments) => momentsAsJson(moments.others())) }
  }

  #reportProgress(): void {
    for (const listener of [...this.#listeners]) listener(this.progress())
  }
}

/**
 * Protects the tensors that hold variances, as in batch normalisation. A variance may have fallen since the snapshot from which a mix was
 * computed. Where the pending mixes (averaging steps) would make a variance negative, the mixes are dropped for that value.
 */
function keepPositive(variances: readonly Slice[], replica: Float32Array, pending: Float32Array): void {
  for (const { offset, length } of variances)
    for (let i = offset; i < offset + length; i++) {
      const own = replica[i]! - pending[i]!
      if (replica[i]! >= 0 || own < 0) continue
      replica[i] = own
      pending[i] = 0
    }
}

function momentsAsJson({ count: samples, mean, m2 }: Normaliser): ToldMoments {
  return { count: samples, mean: [...mean], m2: [...m2] }
}
