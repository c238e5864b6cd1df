/** The server for a user's own `makeVector` (host/protocol.ts). An exception or a bad value in any row is a fault of the whole vector. */
import { GrapevineError } from '../../util/errors.ts'
import { allocateActions, allocateBuffers } from '../contract/buffers.ts'
import { HOLE, NUMBER_MAX } from '../contract/limits.ts'
import type { Picture } from '../contract/picture.ts'
import { holeTest } from '../contract/spans.ts'
import type { VectorBuffers, VectorEnvironment } from '../contract/types.ts'
import { closeBroken } from '../host/fault-texts.ts'
import type { Fault, Notice, Notices, Offer, Reset, Rows, Server } from '../host/protocol.ts'
import { isPromise } from './adapting/promises.ts'
import { faultOf } from './fault.ts'

export class VectorServer implements Server {
  readonly offer: Offer
  declare readonly taken?: (actions: Int32Array | Float32Array) => void
  rows: Rows
  readonly #make: () => VectorEnvironment
  readonly #out: VectorBuffers
  readonly #mayBeHole: (index: number) => boolean
  #vector: VectorEnvironment

  /** An error from the first call of `make` is passed on. */
  constructor(make: () => VectorEnvironment) {
    const vector = make()
    const { count, observationSpace, actionSpace, saveState, restoreState, render, restart } = vector
    const saves = saveState !== undefined && restoreState !== undefined
    this.offer = { observationSpace, actionSpace, saves, draws: render !== undefined, restarts: restart !== undefined }
    this.#make = make
    this.#vector = vector
    this.#out = allocateBuffers(vector)
    this.#mayBeHole = holeTest(observationSpace)
    this.rows = { ...this.#out, actions: allocateActions(actionSpace, count), ...flagsOf(vector) }
    if (vector.taken) this.taken = (actions) => this.#vector.taken!(actions)
  }

  reset({ flags, seeds, remake }: Reset): Notices {
    const { observations } = this.#out
    const unmade = remake ? this.#guarded('make', () => this.#remake()) : undefined
    return (
      unmade ??
      this.#guarded('reset', () => {
        const agents = this.rows.team?.agents ?? 1
        const ofRows = flags && !remake && Uint8Array.from(this.rows.rewards, (_, row) => flags[Math.floor(row / agents)]!)
        if (ofRows) this.#vector.restart!(ofRows, observations)
        else refusePromise(this.#vector.reset(seeds?.[0] ?? null, observations), 'reset()')
        this.#checkObservations()
        return ofRows ? this.#infos((row) => ofRows[row]!) : undefined
      })
    )
  }

  step(): Notices {
    return this.#guarded('step', () => {
      const { actions, rewards, terminated, truncated } = this.rows
      refusePromise(this.#vector.step(actions, this.#out), 'step()')
      for (const reward of rewards) requireNumber('reward', reward)
      this.#checkObservations()
      return this.#infos((row) => terminated[row]! | truncated[row]!)
    })
  }

  render(row: number): Picture {
    return this.#vector.render!(row)
  }

  saveState(): Uint8Array {
    return this.#vector.saveState!()
  }

  restoreState(bytes: Uint8Array): void {
    this.#vector.restoreState!(bytes)
  }

  close(): void {
    this.#vector.close()
  }

  #guarded(call: Fault['call'], work: () => Notices): Notices {
    try {
      return work()
    } catch (error) {
      return [faultOf(error, { row: 0, of: 'vector', call })]
    }
  }

  #remake(): undefined {
    closeBroken(this.#vector)
    this.#vector = this.#make()
    this.rows = { ...this.rows, ...flagsOf(this.#vector) }
  }

  /** The last infos of the episodes that have ended. */
  #infos(hasEnded: (row: number) => number): Notices {
    const vector = this.#vector
    if (vector.finalInfo === undefined) return undefined
    const notices: Notice[] = []
    const { team, rewards } = this.rows
    for (let row = 0; row < rewards.length; row += team?.agents ?? 1)
      if ((hasEnded(row) | (team?.over[row] ?? 0)) !== 0) notices.push({ row, info: vector.finalInfo(row) })
    return notices
  }

  #checkObservations(): void {
    const { observations } = this.#out
    const width = this.offer.observationSpace.low.length
    for (let i = 0; i < observations.length; i++) {
      if (Math.abs(observations[i]!) <= NUMBER_MAX) continue
      if (this.#mayBeHole(i % width)) observations[i] = HOLE
      else requireNumber('observation', observations[i]!)
    }
  }
}

function flagsOf({ actionMasks, team, movers }: VectorEnvironment): Pick<Rows, 'actionMasks' | 'team' | 'movers'> {
  return { actionMasks, team, movers }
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
