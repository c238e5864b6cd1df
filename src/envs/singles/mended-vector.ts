/**
 * Recovers a user's own vector environment from faults. If the vector throws, or returns a number that is non-finite or too large, it is
 * closed, reported and recreated. The faulty row is unknown, so the episodes of all rows are truncated at their last observations, with
 * reward 0.
 */
import { GrapevineError } from '../../util/errors.ts'
import { HOLE, NUMBER_MAX } from '../limits.ts'
import { isPromise } from '../module/promises.ts'
import type { ActionMasks, BoxSpace, Movers, Space, TeamRows, VectorBuffers, VectorEnvironment } from '../types.ts'
import { holeTest } from '../wrappers/spans.ts'
import { KeptRows } from './kept-rows.ts'
import { closeBroken, Patience } from './patience.ts'

/**
 * Wraps the vector environment from `make`, which is called again after each fault. Offers saving state, rendering and `restart` if the
 * wrapped vector does. An error from the first call of `make` is passed on.
 */
export function mendedVector(make: () => VectorEnvironment, id: string, tell: (message: string) => void): VectorEnvironment {
  const first = make()
  const mending = new MendedVector(make, first, `The vector form of ${id}`, tell)
  return Object.assign(
    mending,
    first.saveState !== undefined && first.restoreState !== undefined
      ? { saveState: () => mending.inner.saveState!(), restoreState: (bytes: Uint8Array) => mending.inner.restoreState!(bytes) }
      : {},
    first.taken === undefined ? {} : { taken: (actions: Int32Array | Float32Array) => mending.inner.taken!(actions) },
    first.finalInfo === undefined ? {} : { finalInfo: (row: number) => (mending.isNew ? undefined : mending.inner.finalInfo!(row)) },
    first.render === undefined ? {} : { render: (row: number) => mending.inner.render!(row) },
    first.restart === undefined
      ? {}
      : {
          restart: (flags: Uint8Array, observations: Float32Array) =>
            mending.beginAgain(() => mending.inner.restart!(flags, observations), observations),
        },
  )
}

class MendedVector implements VectorEnvironment {
  readonly count: number
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  /** The wrapper has its own arrays, because those of `inner` are lost when `inner` is replaced. */
  readonly actionMasks: ActionMasks | undefined
  readonly team: TeamRows | undefined
  readonly movers: Movers | undefined
  inner: VectorEnvironment
  /** True if `inner` was recreated after a fault and has not made a step yet. */
  isNew = false
  readonly #make: () => VectorEnvironment
  readonly #tell: (message: string) => void
  readonly #patience: Patience
  readonly #kept: KeptRows
  readonly #mayBeHole: (index: number) => boolean
  #seed = 0

  constructor(make: () => VectorEnvironment, first: VectorEnvironment, name: string, tell: (message: string) => void) {
    const { count, observationSpace, actionSpace } = first
    this.count = count
    this.observationSpace = observationSpace
    this.actionSpace = actionSpace
    this.#mayBeHole = holeTest(observationSpace)
    this.#kept = new KeptRows(first)
    this.actionMasks = this.#kept.actionMasks
    this.team = this.#kept.team
    this.movers = this.#kept.movers
    this.inner = first
    this.#make = make
    this.#tell = tell
    this.#patience = new Patience(name)
  }

  reset(seed: number | null, observations: Float32Array): void {
    if (seed !== null) this.#seed = seed
    this.beginAgain(() => refusePromise(this.inner.reset(seed, observations), 'reset()'), observations, seed ?? undefined)
  }

  /** Runs `work`, which begins episodes. If `work` fails, the vector is recreated and all rows begin a new episode. */
  beginAgain(work: () => void, observations: Float32Array, seed?: number): void {
    try {
      work()
      this.#see(observations)
    } catch (error) {
      this.#recreate(error, observations, seed)
    }
  }

  step(actions: Int32Array | Float32Array, out: VectorBuffers): void {
    try {
      refusePromise(this.inner.step(actions, out), 'step()')
      this.isNew = false
      for (const reward of out.rewards) requireNumber('reward', reward)
      for (const value of out.observations) requireNumber('observation', value)
      this.#kept.keepStep(this.inner, out.observations)
      this.#patience.stepped(out.terminated.includes(1) || out.truncated.includes(1))
    } catch (error) {
      this.#kept.truncate(out)
      this.#recreate(error, out.observations)
    }
  }

  close(): void {
    this.inner.close()
  }

  #see(observations: Float32Array): void {
    const width = this.observationSpace.low.length
    for (let i = 0; i < observations.length; i++) {
      if (Math.abs(observations[i]!) <= NUMBER_MAX) continue
      if (this.#mayBeHole(i % width)) observations[i] = HOLE
      else requireNumber('observation', observations[i]!)
    }
    this.#kept.keepCurrent(this.inner, observations)
  }

  /** Recreates `inner` and begins new episodes. Throws if the environment has failed too often. */
  #recreate(error: unknown, observations: Float32Array, failedSeed?: number): void {
    for (let failure = error, seed = failedSeed; ;) {
      const told = this.#patience.failed(failure, seed)
      seed = undefined
      closeBroken(this.inner)
      this.#tell(told)
      try {
        this.inner = this.#make()
        this.isNew = true
        seed = this.#patience.freshSeed(this.#seed)
        this.inner.reset(seed, observations)
        this.#see(observations)
        return
      } catch (next) {
        failure = next
      }
    }
  }
}

function refusePromise(returned: unknown, method: string): void {
  if (!isPromise(returned)) return
  returned.then(undefined, () => undefined)
  const message = `${method} returned a promise, and nobody waits for it in a vector form; leave makeVector out, since the instances of make wait side by side.`
  throw new GrapevineError('environment', 'local', message)
}

function requireNumber(what: 'observation' | 'reward', value: number): void {
  if (value <= NUMBER_MAX && value >= -NUMBER_MAX) return
  const message = `The vector form, which training uses, gives the ${what} ${value}, which nobody can learn from; correct its reset() and step(), or leave makeVector out, for make alone will do.`
  throw new GrapevineError(what, 'local', message)
}
