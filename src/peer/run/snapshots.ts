/**
 * Takes snapshots of the learner one at a time. The learner's buffer is valid only until the next snapshot, so averaging rounds, heartbeats
 * and downloads all take theirs here in turn.
 */
import type { Clock } from '../../ports/clock.ts'
import type { Learner } from '../../ports/learner.ts'
import type { Snapshot } from '../../ports/replica.ts'
import { copyFloats, giveBack, reuseFloats } from '../../util/memory.ts'
import { turns } from '../../util/turns.ts'

export interface TakenSnapshot extends Snapshot {
  readonly takenAtMs: number
}

export class Snapshots {
  readonly #learner: Learner
  readonly #clock: Clock
  readonly #inTurn = turns()
  #latest: TakenSnapshot | null = null
  /** The snapshots that `recent` has handed out for reuse. Its callers may keep them, so their memory is never recycled. */
  readonly #shared = new WeakSet<TakenSnapshot>()
  #isLatestReleased = false
  /** The part of the replica's update count that comes from other peers, as when their weights were copied. */
  #othersUpdates = 0

  constructor(learner: Learner, clock: Clock) {
    this.#learner = learner
    this.#clock = clock
  }

  /** The update count of the last snapshot taken, however old it is. */
  get latest(): Pick<TakenSnapshot, 'version'> | null {
    return this.#latest
  }

  /** The replica's current update count, accurate to within one iteration. */
  get version(): number {
    return this.#othersUpdates + this.#learner.progress().updates
  }

  /** Raises the replica's update count to `version`, without changing its weights. */
  raiseVersion(version: number): Promise<void> {
    this.#othersUpdates += version - this.version
    return this.#learner.raiseVersion(version)
  }

  /** A copy of the replica, taken after all earlier averaging steps have been applied. */
  take(): Promise<TakenSnapshot> {
    return this.#inTurn(async () => {
      const { moments, ...replica } = await this.#learner.snapshot()
      if (this.#isLatestReleased) this.#recycle(this.#latest!)
      this.#isLatestReleased = false
      const parameters = reuseFloats(replica.parameters.length)
      parameters.set(replica.parameters)
      const taken: TakenSnapshot = {
        ...replica,
        parameters,
        target: replica.target === null ? null : replica.target.slice(),
        ...(moments === undefined ? {} : { moments: { ...moments, values: copyFloats(moments.values) } }),
        takenAtMs: this.#clock.now(),
      }
      this.#latest = taken
      this.#othersUpdates = taken.version - this.#learner.progress().updates
      return taken
    })
  }

  /**
   * Declares that the caller of `take` will not read the snapshot's parameters again, so that their memory may be reused. Call this at most
   * once for each snapshot.
   */
  release(snapshot: TakenSnapshot): void {
    if (snapshot === this.#latest) this.#isLatestReleased = true
    else this.#recycle(snapshot)
  }

  #recycle(snapshot: TakenSnapshot): void {
    // `giveBack` returns the array to the pool from which `reuseFloats` takes it.
    if (!this.#shared.has(snapshot)) giveBack(snapshot.parameters)
  }

  /** Lends the learner's own arrays to `work`, uncopied; no other snapshot is taken until `work` has settled. */
  lend<T>(work: (snapshot: Snapshot) => Promise<T>): Promise<T> {
    return this.#inTurn(async () => work(await this.#learner.snapshot()))
  }

  /** The last copy when it is at most `maxAgeMs` old, else a new one. */
  async recent(maxAgeMs: number): Promise<TakenSnapshot> {
    if (this.#latest === null || this.#clock.now() - this.#latest.takenAtMs > maxAgeMs) return this.take()
    this.#shared.add(this.#latest)
    return this.#latest
  }
}
