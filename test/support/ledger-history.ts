/**
 * Draws a history of a run from a seed, and plays it with whole peers on the simulator's clock and network. The history has joins, guests,
 * crashes, departures, restarts, partitions, pauses and changed budgets. The steps and seconds are also counted here, beside the ledger.
 *
 * A peer that went down in a partition is restarted before the end, because no other peer can know what it did.
 */
import assert from 'node:assert/strict'
import { isDeepStrictEqual } from 'node:util'
import { MemoryStorage } from '../../src/platform/inline/storage.ts'
import type { RunDescription } from '../../src/ports/ledger.ts'
import { FaultyWires } from '../../src/sim/network/faulty-wires.ts'
import { seededRandom } from '../../src/util/random.ts'
import { examplePeerId } from './peer-ids.ts'
import { type VirtualPeer, VirtualSwarm } from './virtual-swarm.ts'

const MOST_PEERS = 6
const EVENTS = 12
const LOSS = 0.01
/** Each update has this many steps, and takes one of these times. */
const STEPS_PER_UPDATE = 8
const UPDATE_MS = [500, 1_000, 2_000]
const SET = { layers: 2, environments: 1, rolloutLength: STEPS_PER_UPDATE, batchSize: STEPS_PER_UPDATE, epochs: 1 }
const SECRET = new Uint8Array(16).fill(7)
/** No budget is ever reached. */
const BUDGETS = ['forever', 'total=1000000', 'total=2000000', 'steps=500000']
/** Long enough for lost connections to be dialled again, and for every peer to compare its ledger with each neighbour. */
const SETTLE_MS = 180_000

const KINDS = ['join', 'guest', 'crash', 'leave', 'restart', 'partition', 'pause', 'budget'] as const

interface Machine {
  readonly number: number
  readonly isGuest: boolean
  readonly updateMs: number
  readonly storage: MemoryStorage
  life: VirtualPeer | null
  wasCutOff: boolean
}

interface Outcome {
  /** What happened, in order. */
  readonly events: readonly string[]
  /** The description of each running peer at the end, after all were paused. */
  readonly descriptions: readonly RunDescription[]
  readonly agree: boolean
  /** The largest relative errors of those descriptions. */
  readonly stepsError: number
  readonly secondsError: number
  /** The highest gain that any peer described after any event, as a share of what the peers' speeds allow. */
  readonly gainShare: number
  readonly hasLastBudget: boolean
}

/** Plays the histories of `count` seeds from `first`, and fails at the first that the ledger describes wrongly. Returns the worst figures. */
export async function checkHistories(first: number, count: number): Promise<string> {
  const outcomes: Outcome[] = []
  for (let seed = first; seed < first + count; seed++) {
    const outcome = await new History(seed).play()
    const { agree, hasLastBudget, stepsError, secondsError, gainShare } = outcome
    assert.ok(agree && hasLastBudget && stepsError < 0.05 && secondsError < 0.05 && gainShare <= 1, JSON.stringify({ seed, ...outcome }))
    outcomes.push(outcome)
  }
  for (const kind of KINDS)
    assert.ok(
      outcomes.some(({ events }) => events.join().includes(kind)),
      `no history has a ${kind}`,
    )
  const worst = (figure: 'stepsError' | 'secondsError' | 'gainShare') =>
    `${figure} ${Math.max(...outcomes.map((one) => one[figure])).toFixed(3)}`
  return [worst('stepsError'), worst('secondsError'), worst('gainShare')].join(', ')
}

class History {
  readonly #random: ReturnType<typeof seededRandom>
  readonly #swarm: VirtualSwarm
  readonly #machines: Machine[] = []
  readonly #events: string[] = []
  readonly #training = new Set<VirtualPeer>()
  readonly #counted = { steps: 0, ms: 0, atMs: 0 }
  #wires!: FaultyWires
  #budget = 'forever'
  #gainShare = 0

  constructor(seed: number) {
    this.#random = seededRandom('history', seed)
    this.#swarm = new VirtualSwarm((clock) => {
      const random = seededRandom('wires', seed)
      this.#wires = new FaultyWires({ clock, random, nodes: MOST_PEERS, latencyMs: [5, 60], bytesPerMs: null, loss: LOSS })
      return this.#wires
    })
  }

  async play(): Promise<Outcome> {
    this.#budget = this.#pick(BUDGETS)
    await this.#add(false)
    while (this.#events.length < EVENTS) {
      await this.#pass(10_000 + 30_000 * this.#random.uniform())
      await this.#happen(this.#pick(KINDS))
      this.#checkGain()
    }
    this.#wires.cuts.clear()
    for (const machine of this.#machines)
      if (machine.life === null && (machine.wasCutOff || machine.number === 1 || this.#random.uniform() < 0.5)) await this.#start(machine)
    await this.#pass(30_000)
    await this.#connect()
    await this.#pass(30_000)
    this.#checkGain()
    for (const { life } of this.#up) await this.#swarm.during(life!.peer.training.pause())
    await this.#pass(SETTLE_MS)
    const outcome = this.#outcome()
    for (const machine of this.#up) await this.#stop(machine, 'crash')
    return outcome
  }

  get #up(): Machine[] {
    return this.#machines.filter(({ life }) => life !== null)
  }

  async #happen(kind: (typeof KINDS)[number]): Promise<void> {
    const [up, down, isCut] = [this.#up, this.#machines.filter(({ life }) => life === null), this.#wires.cuts.size > 0]
    const machine = kind === 'budget' ? this.#machines[0]! : this.#pick(kind === 'restart' ? down : up)
    if (machine === undefined) return
    if (kind === 'join' || kind === 'guest') {
      if (this.#machines.length === MOST_PEERS || isCut || up.every(({ isGuest }) => isGuest)) return
      await this.#add(kind === 'guest')
    } else if (kind === 'crash' || kind === 'leave') await this.#stop(machine, kind)
    else if (kind === 'restart') await this.#start(machine)
    else if (kind === 'partition') this.#partition(machine)
    else if (kind === 'pause') {
      const { training } = machine.life!.peer
      await this.#swarm.during(training.paused ? training.resume() : training.pause())
    } else {
      this.#budget = this.#pick(BUDGETS)
      if (machine.life !== null) await this.#stop(machine, 'leave')
      await this.#start(machine)
    }
    this.#events.push(
      `${Math.round(this.#swarm.clock.now() / 1_000)} s: ${kind} ${/join|guest/.test(kind) ? this.#machines.length : machine.number}`,
    )
  }

  /** Heals the partition if there is one. Otherwise cuts `machine` and about a third of the others off from the rest. */
  #partition(machine: Machine): void {
    const { cuts } = this.#wires
    if (cuts.size > 0) {
      cuts.clear()
      return
    }
    const side = new Set(this.#machines.filter((one) => one === machine || this.#random.uniform() < 1 / 3).map(({ number }) => number - 1))
    const rest = new Set(Array.from({ length: MOST_PEERS }, (_, slot) => slot).filter((slot) => !side.has(slot)))
    cuts.add({ from: side, to: rest, silent: false }).add({ from: rest, to: side, silent: false })
    this.#swarm.hub.watchSevered()
  }

  async #add(isGuest: boolean): Promise<void> {
    const number = this.#machines.length + 1
    const machine = { number, isGuest, updateMs: this.#pick(UPDATE_MS), storage: new MemoryStorage(), life: null, wasCutOff: false }
    const join = this.#up.filter((one) => !one.isGuest).flatMap(({ life }) => life!.network.addresses())
    this.#machines.push(machine)
    // One lost request can fail a join, which would only be tried again.
    for (const wire of this.#wires.peers) wire.loss = 0
    await this.#start(machine, number === 1 ? {} : { join })
    for (const wire of this.#wires.peers) wire.loss = LOSS
  }

  async #start(machine: Machine, how: object = { resume: { as: machine.number } }): Promise<void> {
    const { number, isGuest, updateMs, storage } = machine
    const creates = number === 1 && !('resume' in how)
    const life = await this.#swarm.add({
      ...{ ...how, updateMs, storage, sliceUpdates: 1, credential: { secret: isGuest ? null : SECRET, name: `peer-${number}` } },
      ...(creates && { set: SET }),
      flags: {
        ...(creates && { algo: 'ppo', preset: 'default', cooperation: 'gossip' }),
        ...(number === 1 && this.#budget !== 'forever' && { until: this.#budget }),
      },
    })
    machine.life = life
    const { learner } = life.peer.run
    let { steps } = learner.progress()
    const count = () => {
      if (machine.life !== life) return
      this.#counted.steps += learner.progress().steps - steps
      steps = learner.progress().steps
      this.#noteTraining(life, !learner.progress().holding)
    }
    count()
    learner.onProgress(count)
  }

  async #stop(machine: Machine, how: 'crash' | 'leave'): Promise<void> {
    const life = machine.life!
    machine.life = null
    machine.wasCutOff =
      this.#wires.cuts.size > 0 || this.#up.every(({ isGuest }) => isGuest) || life.peer.remotes.aliveCount < this.#up.length
    this.#noteTraining(life, false)
    await life[how]()
  }

  /** Peers that were never up at the same time do not know each other's addresses. */
  async #connect(): Promise<void> {
    const [address] = this.#machines[0]!.life!.network.addresses()
    for (let attempt = 0; attempt < 3; attempt++) {
      for (const { life } of this.#up.slice(1)) life!.network.dial(address!, new AbortController().signal).catch(() => undefined)
      await this.#pass(1_000)
    }
  }

  #noteTraining(life: VirtualPeer, isTraining: boolean): void {
    const nowMs = this.#swarm.clock.now()
    if (this.#training.size > 0) this.#counted.ms += nowMs - this.#counted.atMs
    this.#counted.atMs = nowMs
    if (isTraining) this.#training.add(life)
    else this.#training.delete(life)
  }

  #checkGain(): void {
    for (const { life } of this.#up) {
      const { steps, seconds, aloneStepsPerSecond, peers } = life!.peer.ledger.describe()
      const known = this.#machines.filter(({ number }) => peers.some((peer) => peer.id === examplePeerId(number) && peer.steps > 0))
      const speeds = known.map(({ updateMs }) => 1 / updateMs)
      const allowed = speeds.reduce((sum, speed) => sum + speed, 0) / Math.max(...speeds)
      if (aloneStepsPerSecond !== null) this.#gainShare = Math.max(this.#gainShare, steps / seconds / aloneStepsPerSecond / allowed)
    }
  }

  #outcome(): Outcome {
    const descriptions = this.#up.map(({ life }) => life!.peer.ledger.describe())
    // A guest is not shown the names of trusted peers.
    const unnamed = ({ peers, ...run }: RunDescription) => ({
      ...run,
      peers: Object.fromEntries(peers.map((peer) => [peer.id, { ...peer, name: null }])),
    })
    const [first] = descriptions
    const worst = (error: (one: RunDescription) => number) => Math.max(...descriptions.map((one) => Math.abs(error(one))))
    const budgetText = ({ budget }: RunDescription) => (budget === null ? 'forever' : `${budget.kind}=${budget.total ?? budget.steps}`)
    return {
      events: this.#events,
      descriptions,
      agree: this.#up.every(({ isGuest }, i) =>
        isGuest ? isDeepStrictEqual(unnamed(descriptions[i]!), unnamed(first!)) : isDeepStrictEqual(descriptions[i], first),
      ),
      stepsError: worst(({ steps }) => steps / this.#counted.steps - 1),
      secondsError: worst(({ seconds }) => (1_000 * seconds) / this.#counted.ms - 1),
      gainShare: this.#gainShare,
      hasLastBudget: descriptions.every((one) => budgetText(one) === this.#budget),
    }
  }

  #pick<T>(from: readonly T[]): T {
    return from[Math.floor(this.#random.uniform() * from.length)]!
  }

  #pass(ms: number): Promise<void> {
    return this.#swarm.during(this.#swarm.clock.sleep(ms))
  }
}
