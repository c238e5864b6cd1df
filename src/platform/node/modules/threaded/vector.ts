/**
 * The instances of a module as one vector over several threads, each of which imports the module and steps its share of them one after another.
 * Steps, faults and saved states are those of the same instances in one thread, bit for bit, unless they share state through their module.
 * `close` leaves no thread behind; an exit without it closes them, too.
 */
import { teamRows } from '../../../../envs/agents/team-rows.ts'
import { allocateMovers } from '../../../../envs/buffers.ts'
import { besideOthers, hasIndex, withIndex } from '../../../../envs/indexed.ts'
import type { Picture } from '../../../../envs/picture.ts'
import { keepOpen } from '../../../../envs/python/life/instances.ts'
import { claimIndex, releaseIndex } from '../../../../envs/python/life/threads.ts'
import { LEAVE_WATCH_MS } from '../../../../envs/python/limits.ts'
import { packStates, unpackStates } from '../../../../envs/singles/states.ts'
import { checkActions, choicesOf, sizeOf } from '../../../../envs/spaces.ts'
import type {
  ActionMasks,
  BoxSpace,
  Lanes,
  Movers,
  Space,
  TeamRows,
  ThreadedJob,
  VectorBuffers,
  VectorEnvironment,
} from '../../../../envs/types.ts'
import type { EpisodeInfo } from '../../../../ports/info.ts'
import type { OwnModule } from '../../../../ports/learner-settings.ts'
import { GrapevineError } from '../../../../util/errors.ts'
import { type Created, type FinalInfos, type Request, type SharedRows, sharedRows, sharedWords } from './protocol.ts'
import { EnvironmentWorker } from './worker.ts'

/** Milliseconds in one call after which the other lanes wait for a lane: longer than most simulators take to reset, and a third of a hang. */
const OVERDUE_MS = 10_000

/** The instances `from` to before `to`, and who steps them. */
interface Share {
  readonly worker: EnvironmentWorker
  readonly from: number
  readonly to: number
}

interface Lane extends Share {
  /** Its first row in the vector, and the one after its last. */
  readonly first: number
  readonly end: number
  readonly rows: SharedRows
  /** Whether a step has begun that nobody has waited for. */
  stepping: boolean
}

/** Blocks until all instances are created. Where one cannot be, it closes the others and throws what one thread would. */
export function threadedVector(module: OwnModule, { id, count, options, masked, workers, faults }: ThreadedJob): VectorEnvironment {
  const pulse = sharedWords(1)
  const indices: number[] = []
  const shares: Share[] = []
  const close = keepOpen(() => {
    EnvironmentWorker.closeAll(shares.map(({ worker }) => worker))
    for (const index of indices) releaseIndex(index)
  })
  try {
    // Here, so that an instance's index does not depend on which thread comes first.
    while (hasIndex(options) && indices.length < count) indices.push(claimIndex())
    for (let i = 0; i < workers; i++) {
      const [from, to] = [Math.floor((i * count) / workers), Math.floor(((i + 1) * count) / workers)]
      const own = Array.from({ length: to - from }, (_, k) => withIndex(options, indices[from + k] ?? 0))
      const first = faults === undefined ? null : faults.first + from
      shares.push({ worker: new EnvironmentWorker({ module, masked, options: own, first }, pulse, faults), from, to })
    }
    return new ThreadedVector(id, shares, created(id, shares), masked, pulse, close)
  } catch (error) {
    close()
    throw error
  }
}

function created(id: string, shares: readonly Share[]): Created {
  const outcomes = shares.map(({ worker }) => worker.outcome())
  const made = outcomes.flatMap((outcome) => ('value' in outcome ? [outcome.value as Created] : []))
  const error = outcomes.find((outcome) => 'error' in outcome)?.error
  if (error === undefined) return made[0]!
  throw made.length === 0 || error instanceof GrapevineError ? error : besideOthers(id, `threw "${error.message}"`)
}

class ThreadedVector implements VectorEnvironment {
  readonly count: number
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  readonly actionMasks?: ActionMasks
  readonly team?: TeamRows
  readonly movers?: Movers
  readonly lanes: Lanes
  readonly saveState?: () => Uint8Array
  readonly restoreState?: (bytes: Uint8Array) => void
  readonly render?: (row: number) => Picture
  readonly #id: string
  readonly #lanes: readonly Lane[]
  readonly #agents: number
  /** Numbers of one row's observation, action and mask. */
  readonly #width: number
  readonly #actionWidth: number
  readonly #choices: number
  readonly #close: () => void
  readonly #pulse: Int32Array
  /** [rows] Of the episodes that ended in the last step of each lane. */
  readonly #finalInfos: (EpisodeInfo | undefined)[]
  /** The lane that `next` gave last. */
  #turn = -1
  #closed = false

  constructor(id: string, shares: readonly Share[], facts: Created, masked: boolean, pulse: Int32Array, close: () => void) {
    const { observationSpace, actionSpace, agents } = facts
    this.count = shares.at(-1)!.to * agents
    this.observationSpace = observationSpace
    this.actionSpace = actionSpace
    this.#id = id
    this.#agents = agents
    this.#width = sizeOf(observationSpace)
    this.#actionWidth = sizeOf(actionSpace)
    this.#choices = choicesOf(actionSpace)
    this.#pulse = pulse
    this.#close = close
    this.#finalInfos = Array(this.count).fill(undefined)
    this.#lanes = shares.map((share) => {
      const [first, end] = [share.from * agents, share.to * agents]
      return { ...share, first, end, rows: sharedRows(end - first, facts, masked), stepping: false }
    })
    this.lanes = {
      counts: this.#lanes.map(({ first, end }) => end - first),
      begin: (i, actions) => {
        checkActions(actionSpace, actions, this.lanes.counts[i]!)
        this.#begin(this.#lanes[i]!, actions)
      },
      next: () => this.#next(),
      finish: (i, out) => {
        this.#settle([this.#lanes[i]!])
        this.#write(this.#lanes[i]!, out, 0)
      },
    }
    const allowed = () => new Uint8Array(this.count * this.#choices).fill(1)
    if (masked) this.actionMasks = { observations: allowed(), finalObservations: allowed() }
    if (agents > 1) this.team = teamRows(agents, this.count)
    if (facts.players === 2) this.movers = allocateMovers(this.count)
    if (facts.saves) {
      this.saveState = () => this.#save()
      this.restoreState = (bytes) => this.#restore(bytes)
    }
    if (facts.draws) this.render = (row) => this.#render(row)
    this.#ask(({ rows }) => ({ kind: 'share', rows }))
  }

  reset(seed: number | null, observations: Float32Array): void {
    this.#ask(({ from }) => ({ kind: 'reset', seed: seed === null ? null : seed + from }))
    for (const lane of this.#lanes) this.#show(lane, lane.first, lane.end, observations)
  }

  restart(flags: Uint8Array, observations: Float32Array): void {
    const answers = this.#ask(({ first, end }) => ({ kind: 'restart', flags: flags.slice(first, end) }))
    this.#keepInfos(this.#lanes, answers)
    for (const lane of this.#lanes)
      for (let row = lane.first; row < lane.end; row += this.#agents)
        if (flags[row] === 1) this.#show(lane, row, row + this.#agents, observations)
  }

  begin(actions: Int32Array | Float32Array): void {
    checkActions(this.actionSpace, actions, this.count)
    for (const lane of this.#lanes) this.#begin(lane, actions.subarray(lane.first * this.#actionWidth, lane.end * this.#actionWidth))
  }

  step(actions: Int32Array | Float32Array, out: VectorBuffers): void {
    if (!this.#lanes[0]!.stepping) this.begin(actions)
    this.#settle(this.#lanes)
    for (const lane of this.#lanes) this.#write(lane, out, lane.first)
  }

  finalInfo(row: number): EpisodeInfo | undefined {
    return this.#finalInfos[row]
  }

  close(): void {
    this.#closed = true
    this.#close()
  }

  #begin(lane: Lane, actions: Int32Array | Float32Array): void {
    this.#settle([lane])
    lane.rows.actions.set(actions)
    lane.worker.ask()
    lane.stepping = true
  }

  /** A lane that may hang comes before those that are done: only while its owner waits for it alone does the watch for hangs see it. */
  #next(): number {
    const lanes = this.#lanes
    for (;;) {
      const pulse = Atomics.load(this.#pulse, 0)
      const overdue = lanes.findIndex(({ stepping, worker }) => stepping && worker.look() >= OVERDUE_MS)
      if (overdue >= 0) return overdue
      for (let i = 0; i < lanes.length; i++) {
        this.#turn = (this.#turn + 1) % lanes.length
        if (lanes[this.#turn]!.stepping && lanes[this.#turn]!.worker.isDone) return this.#turn
      }
      Atomics.wait(this.#pulse, 0, pulse, LEAVE_WATCH_MS)
    }
  }

  /** Copies the last step of a lane to the rows of `out` from `at` on. */
  #write(lane: Lane, out: VectorBuffers, at: number): void {
    const { first, end, rows } = lane
    const width = this.#width
    this.#show(lane, first, end, out.observations, at)
    out.rewards.set(rows.rewards, at)
    out.terminated.set(rows.terminated, at)
    out.truncated.set(rows.truncated, at)
    this.team?.absent.set(rows.team!.absent, first)
    this.team?.over.set(rows.team!.over, first)
    this.movers?.finalObservations.set(rows.movers!.finalObservations, first)
    this.actionMasks?.finalObservations.set(rows.masks!.finalObservations, first * this.#choices)
    for (let i = 0; i < end - first; i++)
      if ((rows.terminated[i]! | rows.truncated[i]!) !== 0)
        out.finalObservations.set(rows.finalObservations.subarray(i * width, (i + 1) * width), (at + i) * width)
  }

  /** Copies what the rows `from` to before `to` of the vector, which are `lane`'s, see now; `at`: the row of `observations` for the first. */
  #show({ first, rows }: Lane, from: number, to: number, observations: Float32Array, at = from): void {
    const [begin, end] = [from - first, to - first]
    observations.set(rows.observations.subarray(begin * this.#width, end * this.#width), at * this.#width)
    this.actionMasks?.observations.set(rows.masks!.observations.subarray(begin * this.#choices, end * this.#choices), from * this.#choices)
    this.team?.present.set(rows.team!.present.subarray(begin, end), from)
    this.movers?.observations.set(rows.movers!.observations.subarray(begin, end), from)
  }

  #save(): Uint8Array {
    const saved = this.#ask(() => ({ kind: 'save' })) as Uint8Array[]
    return packStates(this.#lanes.flatMap(({ from, to }, i) => unpackStates(saved[i]!, to - from)))
  }

  #restore(bytes: Uint8Array): void {
    const parts = unpackStates(bytes, this.count / this.#agents)
    this.#ask(({ from, to }) => ({ kind: 'restore', bytes: packStates(parts.slice(from, to)) }))
  }

  #render(row: number): Picture {
    const owner = this.#lanes.filter(({ first, end }) => row >= first && row < end)
    return this.#ask(({ first }) => ({ kind: 'render', row: row - first }), owner)[0] as Picture
  }

  #ask(requestFor: (lane: Lane) => Request, lanes = this.#lanes): unknown[] {
    this.#settle(lanes)
    for (const lane of lanes) lane.worker.ask(requestFor(lane))
    return answersOf(lanes)
  }

  /** Waits for the steps that have begun in `lanes`. */
  #settle(lanes: readonly Lane[]): void {
    if (this.#closed) throw new GrapevineError('closed', 'local', `${this.#id} was closed and takes no more calls; make it again.`)
    const stepping = lanes.filter((lane) => lane.stepping)
    for (const lane of stepping) {
      lane.stepping = false
      this.#finalInfos.fill(undefined, lane.first, lane.end)
    }
    this.#keepInfos(stepping, answersOf(stepping))
  }

  #keepInfos(lanes: readonly Lane[], answers: readonly unknown[]): void {
    for (const [i, { first }] of lanes.entries())
      for (const [row, info] of (answers[i] ?? []) as FinalInfos) this.#finalInfos[first + row] = info
  }
}

/** Waits for all of them before it throws the first error, so that none is still at work afterwards. */
function answersOf(lanes: readonly Lane[]): unknown[] {
  return lanes
    .map(({ worker }) => worker.outcome())
    .map((outcome) => {
      if ('error' in outcome) throw outcome.error
      return outcome.value
    })
}
