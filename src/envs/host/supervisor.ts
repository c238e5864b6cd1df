/**
 * The one place that decides what a fault costs, for every channel and both languages (protocol.ts).
 *
 * 1. A fault in a step truncates the episodes of what has failed, at their last observations (lane.ts).
 * 2. What has failed is created again at once, with other seeds, so that the fault does not simply repeat.
 * 3. If that keeps failing (patience.ts), all channels are closed. An environment that has worked is then waited for (outage/outage.ts),
 *    and any other is given up with `environment_failed`.
 *
 * Without a `Supervision` nothing is mended, and a fault is thrown to the caller.
 */

import { allocateActions } from '../contract/buffers.ts'
import { BY_OTHER_FAULT, BY_OWN_FAULT } from '../contract/infos/fault-mark.ts'
import { ENVIRONMENT_FAULTS_MAX } from '../contract/limits.ts'
import { instanceSeed, seedAfter } from '../contract/seeds.ts'
import type { FaultTeller, VectorBuffers, VectorEnvironment } from '../contract/types.ts'
import { closeBroken, closedError, created, faultError, faultText, givenUpError } from './fault-texts.ts'
import { NO_FAULTS } from './heard.ts'
import { copyRows, type Lane } from './lane.ts'
import type { Outage } from './outage/outage.ts'
import { tryStepping } from './outage/trial.ts'
import { isOfLane, Patience } from './patience.ts'
import { answerOf, type Channels, type Fault, type Notices, type Reset } from './protocol.ts'
import { HostedVector, type Keeper } from './vector.ts'

export interface Supervision extends FaultTeller {
  /** Present if an environment that has worked is waited for. */
  readonly outage?: Outage | undefined
}

/** Mends faults without reporting them, for a check or a view whose faults training will report. */
export const UNHEARD: Supervision = { first: 0, tell: () => undefined }

export interface Hosted {
  readonly id: string
  /** Whether the environment's options contain `{index}`. */
  readonly isIndexed: boolean
  /** Creates the instances. This is called again for each attempt to end an outage. */
  open(): Channels
}

export function supervisedVector(hosted: Hosted, supervision?: Supervision): VectorEnvironment {
  const outage = supervision?.outage
  if (outage === undefined) return new HostedVector(new Supervisor(hosted, hosted.open(), supervision))
  const open = () => created(hosted.id, hosted.open)
  let channels: Channels
  try {
    channels = open()
  } catch (error) {
    channels = outage.retry(error, open)
  }
  return new HostedVector(new Supervisor({ ...hosted, open }, channels, supervision))
}

class Supervisor implements Keeper {
  lanes: readonly Lane[] = []
  readonly #hosted: Hosted
  readonly #supervision: Supervision | undefined
  readonly #agents: number
  /** How often each instance was created again, by its number among those of all servers. */
  readonly #remade: number[] = []
  /** Null during an outage, and after the end. */
  #channels: Channels | null
  #end: unknown
  #seed = 0
  #attempts = 0
  #hasStepped = false
  /** Whether a fault was mended since the last reset. */
  #hadFault = false

  constructor(hosted: Hosted, channels: Channels, supervision: Supervision | undefined) {
    this.#hosted = hosted
    this.#channels = channels
    this.#supervision = supervision
    this.#agents = channels.all[0]!.rows.team?.agents ?? 1
  }

  get isOpen(): boolean {
    return this.#channels !== null
  }

  get channels(): Channels {
    if (this.#channels === null) throw this.#end ?? closedError(this.#hosted.id)
    return this.#channels
  }

  reset(seed: number | null, flags: Uint8Array | null): void {
    const { channels, lanes } = this
    this.#seed = seed ?? this.#seed
    const requests = lanes.map((lane): Reset | null => {
      const own = this.#flagsOf(lane, (row) => flags?.[lane.first + row] ?? 1)
      if (!own.includes(1)) return null
      const seeds = seed === null ? null : Array.from(own, (_, i) => instanceSeed(seed + (lane.seedPlaces?.[i] ?? lane.firstInstance + i)))
      return { flags: flags === null && !own.includes(0) ? null : own, seeds }
    })
    try {
      for (const [i, lane] of lanes.entries()) if (requests[i]) lane.channel.send('reset', requests[i])
      const faults = lanes.map((lane, i) => (requests[i] ? lane.heard.add(answerOf(channels, lane.channel) as Notices) : NO_FAULTS))
      for (const [i, lane] of lanes.entries()) this.#mend(lane, faults[i]!, requests[i]?.seeds ?? null)
    } catch (error) {
      this.#escalate(error)
    }
    // No episode is left to truncate in a lane whose rows have all begun again.
    for (const lane of lanes) lane.isLost &&= this.#flagsOf(lane, (row) => 1 - (flags?.[lane.first + row] ?? 1)).includes(1)
    if (flags === null) this.#hadFault = false
  }

  complete(lane: Lane, out: VectorBuffers, at: number): void {
    const { channels } = this
    let faults = NO_FAULTS
    this.#hasStepped = true
    lane.isStepping = false
    if (!lane.isLost)
      try {
        faults = lane.heard.stepped(answerOf(channels, lane.channel) as Notices)
        lane.copyOutcome(out, at)
        lane.patience.stepped(lane.channel.rows, faults)
        if (faults.length > 0) this.#mend(lane, faults, null)
        this.#noteProgress()
      } catch (error) {
        this.#escalate(error)
      }
    if (lane.isLost) lane.truncate(out, at, BY_OTHER_FAULT)
    else for (const { row, call } of faults) if (call === 'step') lane.truncate(out, at, BY_OWN_FAULT, row, this.#agents)
    lane.isLost = false
    lane.show(out.observations, at)
  }

  close(): void {
    const channels = this.#channels
    this.#channels = null
    channels?.close()
  }

  /** Creates again what has failed, until every instance of the lane has begun an episode. `asked` has the seeds of a reset that failed. */
  #mend(lane: Lane, first: readonly Fault[], asked: Reset['seeds']): void {
    for (let [faults, seeds] = [first, asked]; faults.length > 0;) {
      for (const fault of faults) this.#count(lane, fault, seeds)
      const ofLane = faults.find(isOfLane)
      lane.isLost ||= ofLane !== undefined
      const failed = new Set(faults.flatMap(({ of, row }) => (of === 'instance' ? row : [])))
      const flags = this.#flagsOf(lane, (row) => Number(ofLane !== undefined || failed.has(row)))
      if (!flags.includes(1)) return
      // A worker may have been lost before the reset began, so the new one gets the seeds that the caller asked for.
      const isWorker = ofLane?.of === 'worker'
      seeds = (isWorker && asked) || Array.from(flags, (flag, i) => (flag === 1 ? this.#freshSeed(lane.firstInstance + i) : 0))
      lane.channel.send('reset', { flags, seeds, remake: !isWorker } satisfies Reset)
      faults = lane.heard.add(answerOf(this.channels, lane.channel) as Notices)
    }
  }

  /** Reports a fault, and throws if it is one too many. */
  #count(lane: Lane, fault: Fault, seeds: Reset['seeds']): void {
    const { id, isIndexed } = this.#hosted
    const supervision = this.#supervision
    const [from, count] = isOfLane(fault) ? [0, lane.count / this.#agents] : [fault.row / this.#agents, 1]
    const instances = Array.from({ length: count }, (_, i) => (supervision?.first ?? 0) + lane.first / this.#agents + from + i)
    const scene = { id, isIndexed, instances, seeds: seeds?.slice(from, from + count) }
    if (supervision === undefined) throw faultError(fault, scene)
    this.#hadFault = true
    const givenUp = lane.patience.failed(fault)
    if (givenUp !== null) throw givenUpError(fault, scene, givenUp)
    // The cause of an outage has been reported.
    if (!supervision.outage?.isOn) supervision.tell(faultText(fault, scene), fault)
  }

  /** One flag for each instance of the lane's server, by its first row. Idle instances get 0. */
  #flagsOf({ channel, count }: Lane, flagOf: (row: number) => number): Uint8Array {
    const agents = this.#agents
    return Uint8Array.from({ length: channel.rows.rewards.length / agents }, (_, i) => (i * agents < count ? flagOf(i * agents) : 0))
  }

  #freshSeed(instance: number): number {
    this.#remade[instance] = (this.#remade[instance] ?? 0) + 1
    return instanceSeed(seedAfter(instanceSeed(this.#seed + instance), this.#remade[instance]))
  }

  /** A step whose fault was mended proves nothing. But an environment that fails at every step is given up within a few steps. */
  #noteProgress(): void {
    const outage = this.#supervision?.outage
    if (outage === undefined) return
    const needed = this.#hadFault ? ENVIRONMENT_FAULTS_MAX + 1 : 1
    if (this.lanes.every(({ patience }) => patience.steps >= needed)) outage.stepped()
  }

  /** Closes all channels after `error`. Returns once new ones work, with all lanes lost, or throws if the error is not waited out. */
  #escalate(error: unknown): void {
    if (this.#supervision === undefined) throw error
    const { outage } = this.#supervision
    closeBroken(this)
    try {
      if (outage === undefined) throw error
      this.#channels = outage.retry(error, () => this.#attempt())
    } catch (last) {
      this.#end = last
      throw last
    }
    // The attempt has included a trial.
    if (this.#hasStepped) outage.stepped()
    this.#hadFault = false
    for (const [i, lane] of this.lanes.entries())
      Object.assign(lane, { channel: this.#channels.all[i]!, patience: new Patience(), isLost: true } satisfies Partial<Lane>)
  }

  /** Opens new channels, tries them with the last actions, and resets them with a new seed. */
  #attempt(): Channels {
    const seed = seedAfter(this.#seed, ++this.#attempts)
    const channels = this.#hosted.open()
    let faults = 0
    const trial = new Supervisor(this.#hosted, channels, { first: this.#supervision!.first, tell: () => faults++ })
    const vector = new HostedVector(
      trial,
      this.lanes.reduce((sum, { count }) => sum + count, 0),
    )
    if (this.#hasStepped) {
      const actions = allocateActions(vector.actionSpace, vector.count)
      const width = actions.length / vector.count
      for (const { channel, first, count } of this.lanes) copyRows(channel.rows.actions, 0, actions, first, count, width)
      tryStepping(vector, seed, actions, () => faults)
    }
    trial.reset(seed, null)
    return channels
  }
}
