/**
 * Saves and restores a learner from one description. Each component names its fields in `state(fields)`; saving copies them out and
 * restoring copies them back, so the fields written are always those read. A restored component continues bit-identically. Throws `state`
 * if a saved state does not fit, for example with another number of environments or another algorithm.
 */

import type { Arena, EngineNetwork, OptimiserState } from '../engines/engine.ts'
import { packArrays } from '../envs/contract/memory.ts'
import { drawSeed } from '../envs/contract/seeds.ts'
import { RunningMoments } from '../envs/wrappers/moments.ts'
import type { WrappedVector } from '../envs/wrappers/wrap.ts'
import type { LearnerDescription } from '../ports/learner.ts'
import type { LearnerState, Normaliser, Replica, Snapshot, StateArray } from '../ports/replica.ts'
import { GrapevineError } from '../util/errors.ts'
import type { SeededRandom } from '../util/random.ts'

export interface StateFields {
  /** Whether a saved state is being restored. */
  readonly restoring: boolean
  /** Whether the saved state that is being restored has this field, with `length` elements where that is given; false while saving. */
  has(name: string, length?: number): boolean
  /** The number of elements of a field in the saved state that is being restored; 0 if it has no such field, and while saving. */
  lengthOf(name: string): number
  /** Saves or restores the elements of `array`, whose length must not change. */
  array(name: string, array: StateArray): void
  /** Like `array`, for bytes that lie in several pieces. They are saved as one field. */
  pieces(name: string, pieces: readonly Uint8Array[]): void
  /** Saves or restores `length` floats that are stored in another layout, through `read` and `write`. */
  floats(name: string, length: number, read: (into: Float32Array) => void, write: (values: Float32Array) => void): void
  /** Saves or restores a few numbers that are not in an array of their own. */
  numbers(name: string, read: () => readonly number[], write: (values: readonly number[]) => void): void
  /** Saves or restores bytes of any length. */
  bytes(name: string, read: () => Uint8Array, write: (bytes: Uint8Array) => void): void
  /** Fields whose names begin with `name` and a slash. */
  under(name: string): StateFields
}

/** Provides the array into which a field is saved: `length` elements of the same type as `like`. */
export type Room = (name: string, like: StateArray, length: number) => StateArray

/** Copies all fields that `describe` names into new arrays, or into those that `room` provides. */
export function saveFields(describe: (fields: StateFields) => void, room: Room = newArray): LearnerState {
  const saved: Record<string, StateArray> = {}
  describe(new Fields(saved, '', room))
  return saved
}

function newArray(_: string, like: StateArray, length: number): StateArray {
  const Elements = like.constructor as new (length: number) => StateArray
  return new Elements(length)
}

/** Fills everything that `describe` names from `saved`. After an error some fields are restored and others not. */
export function restoreFields(saved: LearnerState, describe: (fields: StateFields) => void): void {
  describe(new Fields(saved, '', null))
}

class Fields implements StateFields {
  readonly restoring: boolean
  readonly #saved: Record<string, StateArray>
  readonly #prefix: string
  /** Null while restoring. */
  readonly #room: Room | null

  constructor(saved: Record<string, StateArray>, prefix: string, room: Room | null) {
    this.restoring = room === null
    this.#saved = saved
    this.#prefix = prefix
    this.#room = room
  }

  has(name: string, length?: number): boolean {
    const saved = this.#saved[this.#prefix + name]
    return this.restoring && saved !== undefined && saved.length === (length ?? saved.length)
  }

  lengthOf(name: string): number {
    return this.restoring ? (this.#saved[this.#prefix + name]?.length ?? 0) : 0
  }

  pieces(name: string, pieces: readonly Uint8Array[]): void {
    const length = pieces.reduce((sum, piece) => sum + piece.length, 0)
    const field = this.#field(name, BYTES, length)
    let at = 0
    for (const piece of pieces) {
      if (this.restoring) piece.set(field.subarray(at, at + piece.length))
      else field.set(piece, at)
      at += piece.length
    }
  }

  array(name: string, array: StateArray): void {
    const field = this.#field(name, array, array.length)
    if (this.restoring) array.set(field)
    else field.set(array)
  }

  floats(name: string, length: number, read: (into: Float32Array) => void, write: (values: Float32Array) => void): void {
    const copy = this.restoring ? write : read
    copy(this.#field(name, FLOATS, length))
  }

  numbers(name: string, read: () => readonly number[], write: (values: readonly number[]) => void): void {
    const values = read()
    const field = this.#field(name, NUMBERS, values.length, 'numbers')
    if (this.restoring) write([...field])
    else field.set(values)
  }

  bytes(name: string, read: () => Uint8Array, write: (bytes: Uint8Array) => void): void {
    if (this.restoring) write(this.#field(name, BYTES, this.lengthOf(name)))
    else this.array(name, read())
  }

  under(name: string): StateFields {
    return new Fields(this.#saved, `${this.#prefix}${name}/`, this.#room)
  }

  /** The array that holds a field: the saved one while restoring, and one from `room` while saving. */
  #field<T extends StateArray>(name: string, like: T, length: number, unit = 'elements'): T {
    const full = this.#prefix + name
    if (this.#room !== null) {
      this.#saved[full] = this.#room(full, like, length)
      return this.#saved[full] as T
    }
    const saved = this.#saved[full]
    if (saved === undefined) throw misfit(full, 'is missing')
    if (saved.constructor !== like.constructor) throw misfit(full, `is a ${saved.constructor.name}`)
    if (saved.length !== length) throw misfit(full, `has ${saved.length} ${unit} where ${length} are needed`)
    return saved as T
  }
}

const FLOATS = new Float32Array(0)
const NUMBERS = new Float64Array(0)
const BYTES = new Uint8Array(0)

/**
 * A saved learner's counters: the updates behind its weights, including any that came with copied weights (`version`), and this peer's own
 * steps, updates and episodes. The field names and orders are those of LearnerCore and Episodes.
 */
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

/** The field for the run's elapsed time. It is saved only in runs whose schedules follow the clock. */
export const RUN_TIME_FIELD = 'runMs'

/** A field that is present if the run was created with a schedule length (`horizonSteps`) that differs from its budget. */
export const GIVEN_HORIZON_FIELD = 'isHorizonGiven'

/** The run's elapsed time when the learner was saved, in milliseconds, or 0 if it was not saved. */
export function savedRunMs(state: LearnerState): number {
  return state[RUN_TIME_FIELD]?.[0] ?? 0
}

/** Whether `savedSnapshot` needs this field of a saved learner. */
export function isOfSnapshot(name: string): boolean {
  return /^(parameters|target|counters|episodes\/counters|normaliser\/.*|optimiser\/.*)$/.test(name)
}

/**
 * The snapshot of a saved learner: its weights, update and step counts and normalisers, and its optimiser moments if `moments` is given.
 */
export function savedSnapshot(state: LearnerState, { moments: kinds }: Pick<LearnerDescription, 'moments'>): Snapshot {
  const { parameters, target } = state
  const normalisers = savedNormalisers(state)
  const replica = {
    parameters: parameters as Float32Array,
    target: target === undefined ? null : (target as Float32Array),
    version: savedCounters(state).version,
    steps: savedScheduleSteps(state),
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

/** The parts of a replica that acting needs, under the field names of a saved learner. */
export function replicaState({ parameters, target, normalisers }: Replica): LearnerState {
  const state: Record<string, StateArray> = { parameters: parameters.slice(), ...(target === null ? {} : { target: target.slice() }) }
  for (const [i, { count, mean, m2 }] of normalisers.entries()) {
    const parts = [Float64Array.of(count, 0), mean.slice(), m2.slice(), new Float64Array(mean.length), new Float64Array(mean.length)]
    for (const [part, array] of parts.entries()) state[`normaliser/${i}/${part}`] = array
  }
  return state
}

/** The total normaliser statistics of a saved replica: its own samples plus those of other peers. */
export function normalisersOf(state: LearnerState): Normaliser[] {
  return savedNormalisers(state).map((moments) => moments.all())
}

/** Saves or restores an arena (an engine's buffer with one value per parameter), in canonical (engine-independent) order. */
export function arenaField(fields: StateFields, name: string, network: EngineNetwork, arena: Arena): void {
  fields.floats(
    name,
    network.parameterCount,
    (into) => network.read(arena, into),
    (values) => network.write(arena, values),
  )
}

/** Saves or restores the optimiser's moments, as the fields "0", "1" and so on, and its step count. */
export function optimiserFields(fields: StateFields, network: EngineNetwork, optimiser: OptimiserState): void {
  for (const [i, moment] of optimiser.moments.entries()) arenaField(fields, String(i), network, moment)
  optimiser.count = numberField(fields, 'count', optimiser.count)
}

/** Saves or restores the first `used` elements of `array`. A saved state that holds the whole array can be restored too. */
export function usedField(fields: StateFields, name: string, array: StateArray, used: number): void {
  fields.array(name, fields.has(name, array.length) ? array : array.subarray(0, used))
}

/** Saves `value` and returns it, or returns the saved value while restoring. */
export function numberField(fields: StateFields, name: string, value: number): number {
  const held = Float64Array.of(value)
  fields.array(name, held)
  return held[0]!
}

/** Like `fields.array`. A saved field without elements stands for a component that has recorded nothing yet, and leaves `array` as it is. */
export function startedField(fields: StateFields, name: string, array: StateArray): void {
  if (!fields.has(name, 0)) fields.array(name, array)
}

/** Saves or restores a list of numbers whose length varies. */
export function listField(fields: StateFields, name: string, read: () => Float64Array, write: (numbers: Float64Array) => void): void {
  fields.bytes(
    name,
    () => packArrays([read()]),
    (bytes) => write(new Float64Array(Uint8Array.from(bytes).buffer)),
  )
}

export function normaliserFields(fields: StateFields, normalisers: readonly RunningMoments[]): void {
  for (const [i, { memory }] of normalisers.entries()) {
    for (const [part, array] of memory.entries()) fields.array(`normaliser/${i}/${part}`, array)
  }
}

export function randomField(fields: StateFields, name: string, random: Pick<SeededRandom, 'state'>): void {
  fields.numbers(
    name,
    () => random.state,
    ([a, b, c, counter]) => {
      random.state = [a!, b!, c!, counter!]
    },
  )
}

/**
 * Saves or restores the environments with their current observations [n, d], action masks and players to move. Returns false if they cannot
 * save their state, or none was saved; a restore then begins new episodes, seeded from `random`.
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
    // Non-vectorised environments report their masks and the player to move only in `reset` and `step`, not on restore, so those are saved
    // here.
    if (masked) fields.array('masks', actionMasks.observations)
    if (movers !== undefined) fields.array('movers', movers.observations)
    return true
  }
  if (fields.restoring) environment.reset(drawSeed(random), observations)
  return false
}

/** The error for a saved field that cannot be restored. */
export function misfit(name: string, problem: string): GrapevineError {
  return new GrapevineError('state', 'local', `A saved learner does not fit this one: its field "${name}" ${problem}.`, { name })
}
