/**
 * What a part of a learner needs to go on, described once for both directions: a part names its fields in `state(fields)`; saving copies them
 * out and restoring copies them back, so that what is written is what is read. A restored part goes on bit for bit where the saved one stood.
 * Errors: `state` where a saved state does not fit what is restored (another count of environments, another algorithm).
 */

import type { Arena, EngineNetwork, OptimiserState } from '../engines/engine.ts'
import { RunningMoments } from '../envs/wrappers/moments.ts'
import type { WrappedVector } from '../envs/wrappers/wrap.ts'
import type { LearnerDescription } from '../ports/learner.ts'
import type { LearnerState, Replica, Snapshot, StateArray } from '../ports/replica.ts'
import { GrapevineError } from '../util/errors.ts'
import type { SeededRandom } from '../util/random.ts'
import { MAX_ENVIRONMENT_SEED } from './limits.ts'

export interface StateFields {
  /** Whether a saved state is being restored. */
  readonly restoring: boolean
  /** Whether the saved state that is being restored has this field, with `length` elements where that is given; false while saving. */
  has(name: string, length?: number): boolean
  /** The elements of `array`, whose length stays. */
  array(name: string, array: StateArray): void
  /** `length` numbers that lie elsewhere in another order. */
  floats(name: string, length: number, read: (into: Float32Array) => void, write: (values: Float32Array) => void): void
  /** A few numbers that lie in no array of their own. */
  numbers(name: string, read: () => readonly number[], write: (values: readonly number[]) => void): void
  /** Bytes of any length. */
  bytes(name: string, read: () => Uint8Array, write: (bytes: Uint8Array) => void): void
  /** Fields whose names begin with `name` and a slash. */
  under(name: string): StateFields
}

/** Where the elements of a field are saved: [length], of the kind of `like`. */
export type Room = (name: string, like: StateArray, length: number) => StateArray

/** A copy of everything that `describe` names; in arrays of its own, unless there is other `room`. */
export function saveFields(describe: (fields: StateFields) => void, room: Room = newArray): LearnerState {
  const saved: Record<string, StateArray> = {}
  describe(new SavingFields(saved, '', room))
  return saved
}

function newArray(_: string, like: StateArray, length: number): StateArray {
  const Elements = like.constructor as new (length: number) => StateArray
  return new Elements(length)
}

/** Fills everything that `describe` names from `saved`. After an error some fields are restored and others not. */
export function restoreFields(saved: LearnerState, describe: (fields: StateFields) => void): void {
  describe(new RestoringFields(saved, ''))
}

class SavingFields implements StateFields {
  readonly restoring = false
  readonly #saved: Record<string, StateArray>
  readonly #prefix: string
  readonly #room: Room

  constructor(saved: Record<string, StateArray>, prefix: string, room: Room) {
    this.#saved = saved
    this.#prefix = prefix
    this.#room = room
  }

  has(): boolean {
    return false
  }

  array(name: string, array: StateArray): void {
    this.#roomFor(name, array, array.length).set(array)
  }

  floats(name: string, length: number, read: (into: Float32Array) => void): void {
    read(this.#roomFor(name, FLOATS, length) as Float32Array)
  }

  numbers(name: string, read: () => readonly number[]): void {
    const values = read()
    this.#roomFor(name, NUMBERS, values.length).set(values)
  }

  bytes(name: string, read: () => Uint8Array): void {
    this.array(name, read())
  }

  under(name: string): StateFields {
    return new SavingFields(this.#saved, `${this.#prefix}${name}/`, this.#room)
  }

  #roomFor(name: string, like: StateArray, length: number): StateArray {
    const full = this.#prefix + name
    const room = this.#room(full, like, length)
    this.#saved[full] = room
    return room
  }
}

class RestoringFields implements StateFields {
  readonly restoring = true
  readonly #saved: LearnerState
  readonly #prefix: string

  constructor(saved: LearnerState, prefix: string) {
    this.#saved = saved
    this.#prefix = prefix
  }

  has(name: string, length?: number): boolean {
    const saved = this.#saved[this.#prefix + name]
    return saved !== undefined && saved.length === (length ?? saved.length)
  }

  array(name: string, array: StateArray): void {
    array.set(this.#findAll(name, array, array.length))
  }

  floats(name: string, length: number, _: (into: Float32Array) => void, write: (values: Float32Array) => void): void {
    write(this.#findAll(name, FLOATS, length))
  }

  numbers(name: string, read: () => readonly number[], write: (values: readonly number[]) => void): void {
    const expected = read().length
    const saved = this.#find(name, NUMBERS)
    if (saved.length !== expected) throw misfit(this.#prefix + name, `has ${saved.length} numbers where ${expected} are needed`)
    write([...saved])
  }

  bytes(name: string, _: () => Uint8Array, write: (bytes: Uint8Array) => void): void {
    write(this.#find(name, BYTES))
  }

  under(name: string): StateFields {
    return new RestoringFields(this.#saved, `${this.#prefix}${name}/`)
  }

  #findAll<T extends StateArray>(name: string, like: T, length: number): T {
    const saved = this.#find(name, like)
    if (saved.length !== length) throw misfit(this.#prefix + name, `has ${saved.length} elements where ${length} are needed`)
    return saved
  }

  #find<T extends StateArray>(name: string, like: T): T {
    const saved = this.#saved[this.#prefix + name]
    if (saved === undefined) throw misfit(this.#prefix + name, 'is missing')
    if (saved.constructor !== like.constructor) throw misfit(this.#prefix + name, `is a ${saved.constructor.name}`)
    return saved as T
  }
}

const FLOATS = new Float32Array(0)
const NUMBERS = new Float64Array(0)
const BYTES = new Uint8Array(0)

/**
 * A saved learner whose environments begin new episodes and whose draws are others than those that followed: what led to a crash or a hang need not
 * happen again. `life` tells apart those who start from the same state. Fields of environments and random streams are named as below.
 */
export function begunAnew(state: LearnerState, life: number): LearnerState {
  const entries = Object.entries(state).filter(([name]) => !name.endsWith('/environments'))
  return Object.fromEntries(
    entries.map(([name, array]) => {
      if (!name.endsWith('/random')) return [name, array]
      const words = Array.from({ length: array.length }, (_, i) => (array[i]! ^ (LIFE_STRIDE * life)) | 0)
      return [name, Float64Array.from(words)]
    }),
  )
}

/** Odd and far from every small multiple. */
const LIFE_STRIDE = 0x9e3779b1

/** How far a saved learner is: updates behind its replica, and its own steps, updates and episodes. As LearnerCore and Episodes name them. */
export function savedCounters(state: LearnerState): {
  readonly version: number
  readonly steps: number
  readonly updates: number
  readonly episodes: number
} {
  const [updates = 0, , , adoptedVersion = 0] = state.counters ?? []
  const [steps = 0, episodes = 0] = state['episodes/counters'] ?? []
  return { version: adoptedVersion + updates, steps, updates, episodes }
}

/** The steps that a saved replica has learned from, other peers' included. */
export function savedScheduleSteps(state: LearnerState): number {
  const [, , , , adoptedSteps = 0] = state.counters ?? []
  return adoptedSteps + savedCounters(state).steps
}

/** Only in runs whose schedules follow the clock. */
export const RUN_TIME_FIELD = 'runMs'

/** The run's time when the learner was saved, in milliseconds; 0 where it keeps none. */
export function savedRunMs(state: LearnerState): number {
  return state[RUN_TIME_FIELD]?.[0] ?? 0
}

/** Whether a snapshot is made of this field of a saved learner. */
export function isOfSnapshot(name: string): boolean {
  return /^(parameters|target|counters|episodes\/counters|normaliser\/.*|optimiser\/.*)$/.test(name)
}

/** What the learner that was saved as `state` would have given as its snapshot. */
export function savedSnapshot(state: LearnerState, { moments: kinds }: Pick<LearnerDescription, 'moments'>): Snapshot {
  const { parameters, target, counters = [] } = state
  const normalisers = savedNormalisers(state)
  const replica = {
    parameters: parameters as Float32Array,
    target: target === undefined ? null : (target as Float32Array),
    version: savedCounters(state).version,
    steps: (counters[4] ?? 0) + savedCounters(state).steps,
    normalisers: normalisers.map((moments) => moments.all()),
    ownNormalisers: normalisers.map((moments) => moments.own()),
  }
  if (kinds === undefined) return replica
  const values = new Float32Array(kinds.length * replica.parameters.length)
  for (const i of kinds.keys()) values.set(state[`optimiser/${i}`]!, i * replica.parameters.length)
  return { ...replica, moments: { steps: state['optimiser/count']![0]!, values } }
}

function savedNormalisers(state: LearnerState): readonly RunningMoments[] {
  const normalisers: RunningMoments[] = []
  for (let mean = state['normaliser/0/1']; mean !== undefined; mean = state[`normaliser/${normalisers.length}/1`]) {
    const normaliser = new RunningMoments(mean.length)
    for (const [part, array] of normaliser.memory.entries()) array.set(state[`normaliser/${normalisers.length}/${part}`]!)
    normalisers.push(normaliser)
  }
  return normalisers
}

/** What acting needs of a replica, under the names of a saved learner. */
export function replicaState({ parameters, target, normalisers }: Replica): LearnerState {
  const state: Record<string, StateArray> = { parameters: parameters.slice(), ...(target === null ? {} : { target: target.slice() }) }
  for (const [i, { count, mean, m2 }] of normalisers.entries()) {
    const parts = [Float64Array.of(count, 0), mean.slice(), m2.slice(), new Float64Array(mean.length), new Float64Array(mean.length)]
    for (const [part, array] of parts.entries()) state[`normaliser/${i}/${part}`] = array
  }
  return state
}

/** A parameter-like vector, in canonical order. */
export function arenaField(fields: StateFields, name: string, network: EngineNetwork, arena: Arena): void {
  fields.floats(
    name,
    network.parameterCount,
    (into) => network.read(arena, into),
    (values) => network.write(arena, values),
  )
}

/** Moments as `name/0` and so on, and the number of steps. */
export function optimiserFields(fields: StateFields, network: EngineNetwork, optimiser: OptimiserState): void {
  for (const [i, moment] of optimiser.moments.entries()) arenaField(fields, String(i), network, moment)
  fields.numbers(
    'count',
    () => [optimiser.count],
    ([count]) => {
      optimiser.count = count!
    },
  )
}

export function randomField(fields: StateFields, name: string, random: SeededRandom): void {
  fields.numbers(
    name,
    () => random.state,
    ([a, b, c, counter]) => {
      random.state = [a!, b!, c!, counter!]
    },
  )
}

/**
 * Environments, the observations [n, d] that they stand at, and what is allowed there. Where they cannot save their state, or none was saved,
 * restoring begins new episodes everywhere, seeded from `random`, and returns false.
 */
export function environmentFields(
  fields: StateFields,
  environment: WrappedVector,
  observations: Float32Array,
  random: SeededRandom,
): boolean {
  const { actionMasks, movers, saveState, restoreState } = environment
  const saves = saveState !== undefined && restoreState !== undefined
  const masked = actionMasks !== undefined
  if (saves && (!fields.restoring || (fields.has('environments') && (!masked || fields.has('masks'))))) {
    fields.bytes(
      'environments',
      () => saveState.call(environment),
      (bytes) => restoreState.call(environment, bytes),
    )
    fields.array('observations', observations)
    // Single environments tell what is allowed, and who moves, when they begin or step, and not when they are restored.
    if (masked) fields.array('masks', actionMasks.observations)
    if (movers !== undefined) fields.array('movers', movers.observations)
    return true
  }
  if (fields.restoring) environment.reset(random.below(MAX_ENVIRONMENT_SEED), observations)
  return false
}

function misfit(name: string, problem: string): GrapevineError {
  return new GrapevineError('state', 'local', `A saved learner does not fit this one: its field "${name}" ${problem}.`, { name })
}
