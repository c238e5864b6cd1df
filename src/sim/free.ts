/**
 * Free-running mode: every peer runs independently, with its own heartbeats, rounds, dialling and joining, on a network with latency and
 * faults. One round of the simulation is the time that `period` updates take, where `period` is the run's number of updates between
 * averaging steps. If the step rate is limited, these are the updates of the first peer that is neither down nor paused.
 */
import { isEnvironmentGivenUp } from '../envs/host/fault-texts.ts'
import { seededRandom } from '../util/random.ts'
import type { VirtualClock } from './clock.ts'
import { Faults } from './faults.ts'
import { FIRST_CONNECTIONS, FIRST_DIALS_MS, START_GAP_MS } from './limits.ts'
import { FaultyWires } from './network/faulty-wires.ts'
import { memoryNetwork } from './network/network.ts'
import type { SimulatedNode } from './node.ts'
import type { SimulateSettings } from './options.ts'
import { hasShares } from './scenario.ts'
import { honestSteps, populate, type Swarm, type SwarmContext } from './swarm.ts'

/** Creates all peers, connects them and starts them. Training and the scenario's time begin when this function returns. */
export async function freeSwarm(context: SwarmContext): Promise<Swarm> {
  const { clock, settings, seed } = context
  const { nodes: count, latencyMs, bytesPerMs, loss, slow } = settings
  const wires = new FaultyWires({ clock, random: seededRandom(seed, 'wires'), nodes: count, latencyMs, bytesPerMs, loss })
  const hub = memoryNetwork(clock, { wires })
  const open = count - settings.unreachable
  hub.accepts = (slot) => slot < open
  const partners = firstConnections(count, seed).map((slots, i) => (open < count && i > 0 ? [0] : slots))
  const addressOf = (node: SimulatedNode) => `/memory/${node.index}/p2p/${node.id}`
  const nodes = await populate(context, {
    network: ({ id, clock: own }) => hub.join(id, (act) => own.admit(act)),
    peerOptions: {},
    known: ({ index }) => partners[index]!.map((slot) => `/memory/${slot}`),
    addresses: () => nodes.filter(({ peer }) => peer !== null).map(addressOf),
  })
  const dials = new AbortController()
  const overdue = clock.after(FIRST_DIALS_MS, () => dials.abort())
  const dialled = nodes.flatMap(({ network }, i) => partners[i]!.map((slot) => network!.dial(`/memory/${slot}`, dials.signal)))
  // Failed dials are ignored, because each peer redials by itself.
  await clock.during(Promise.allSettled(dialled), 2 * FIRST_DIALS_MS)
  overdue()
  if (slow !== null) for (const node of nodes.slice(1, 1 + slow.count)) node.slowness = slow.times
  // Peers with a limited step rate start one after another. They would otherwise stay synchronised forever, which real machines do not.
  const [together, later] = settings.peer.maxStepsPerSecond === null ? [nodes, []] : [nodes.slice(0, 1), nodes.slice(1)]
  for (const { peer } of together) await peer!.start()
  const started = startInTurn(later, clock, seed)
  const faults = new Faults(settings.scenario, { clock, wires, nodes, watchSevered: () => hub.watchSevered(), onFault: context.onFault })
  return new FreeSwarm(context, nodes, faults, started)
}

class FreeSwarm implements Swarm {
  readonly nodes: readonly SimulatedNode[]
  readonly averaging: Swarm['averaging']
  readonly faults: Faults
  readonly #clock: VirtualClock
  readonly #settings: SimulateSettings
  readonly #between: SwarmContext['between']
  readonly #started: Promise<void>
  readonly #hasShares: boolean
  readonly #startMs: number
  /** The updates of all rounds so far. */
  #updates = 0

  /** `started` resolves once all peers have started. */
  constructor({ clock, settings, between }: SwarmContext, nodes: readonly SimulatedNode[], faults: Faults, started: Promise<void>) {
    this.nodes = nodes
    this.averaging = nodes[0]!.run!.manifest.averaging
    this.faults = faults
    this.#clock = clock
    this.#settings = settings
    this.#between = between
    this.#started = started
    this.#hasShares = hasShares(settings.scenario)
    this.#startMs = clock.now()
    faults.timeline.percent = () => this.#percent
  }

  /**
   * Whether no peer can ever step again. A paused peer may still be released. If all peers have crashed, only a `resume` step helps,
   * because a restarted peer needs a running peer to join.
   */
  get isStuck(): boolean {
    if (this.nodes.some(isRunning)) return false
    return this.nodes.every(({ peer }) => peer === null) ? !this.faults.willResume : this.faults.timeline.timers === 0
  }

  async round(number: number): Promise<void> {
    const { untilSteps } = this.#settings
    if (number === 1 && this.#isPaced) await this.#until(this.#started)
    for (let left = this.averaging.period; left > 0;) {
      // A scenario's percentages refer to the whole run, so such a run ends as soon as it has made its steps, even in the middle of a
      // round.
      if (this.#hasShares && untilSteps !== undefined && left < this.averaging.period && honestSteps(this.nodes) >= untilSteps) return
      const updates = this.#hasShares ? 1 : Math.min(left, Math.max(1, this.#between?.updates() ?? left))
      await this.#pass(updates)
      this.#updates += updates
      if (this.#hasShares) await this.#run(0)
      if (this.faults.failure !== null) throw this.faults.failure.error
      // The swarm normally continues if one learner fails. The simulation ends if the environment is broken, because the user must fix
      // that, or if it has a step budget, which might then never be reached.
      for (const { failure } of this.nodes) if (isEnvironmentGivenUp(failure) || (failure && untilSteps)) throw failure
      this.#between?.look(this.nodes)
      left -= updates
    }
  }

  get #isPaced(): boolean {
    return this.#settings.peer.maxStepsPerSecond !== null
  }

  /** Advances virtual time by as long as `updates` updates take. */
  async #pass(updates: number): Promise<void> {
    // While all peers are down or paused and the scenario may still bring them back, time passes without counting towards the rounds.
    while (this.#isPaced && !this.nodes.some(isRunning) && this.faults.timeline.timers > 0) await this.#run(START_GAP_MS)
    const first = this.#isPaced ? this.nodes.find(isRunning) : undefined
    if (first === undefined) await this.#run(updates * this.#settings.updateMs)
    else await this.#until(first.learner!.reach(first.core!.updates + updates), () => first.clock.isHeld)
  }

  /** Advances virtual time until `work` settles, or until `shouldGiveUp` returns true. Rejects if `work` does. */
  async #until(work: Promise<unknown>, shouldGiveUp = (): boolean => false): Promise<void> {
    let isSettled = false
    const settle = (): void => {
      isSettled = true
    }
    work.then(settle, settle)
    await this.#run(Number.MAX_VALUE, () => isSettled || shouldGiveUp())
    if (isSettled) await work
    else if (!shouldGiveUp()) throw new Error('The simulated peers wait for something that never happens.')
  }

  #run(ms: number, isDone = (): boolean => false): Promise<void> {
    return this.#clock.run(ms, () => {
      this.faults.timeline.advance()
      return isDone()
    })
  }

  /** The percentage of the run that is over, measured in rounds or in steps, whichever is further along. */
  get #percent(): number {
    const { rounds, updateMs, plannedSteps = Number.POSITIVE_INFINITY } = this.#settings
    const updates = Math.max(this.#updates, this.#isPaced ? 0 : (this.#clock.now() - this.#startMs) / updateMs || 0)
    return Math.max((100 * updates) / (rounds * this.averaging.period), (100 * honestSteps(this.nodes)) / plannedSteps)
  }
}

function isRunning({ peer, clock }: SimulatedNode): boolean {
  return peer !== null && !clock.isHeld && !peer.training.paused
}

/** Starts each peer a moment after the one before it, unless the scenario has crashed that peer by then. */
async function startInTurn(nodes: readonly SimulatedNode[], clock: VirtualClock, seed: number): Promise<void> {
  const gaps = seededRandom(seed, 'starts')
  for (const [node, peer] of nodes.map((each) => [each, each.peer] as const)) {
    await clock.sleep(START_GAP_MS * gaps.uniform())
    if (node.peer === peer) await peer!.start()
  }
}

/** The peers that each peer dials before the start: its neighbour on a ring, so that the swarm is connected, and some at random. */
function firstConnections(count: number, seed: number): readonly (readonly number[])[] {
  const random = seededRandom(seed, 'connections')
  return Array.from({ length: count }, (_, i) => {
    const slots = new Set(count > 1 ? [(i + 1) % count] : [])
    for (let tries = 0; tries < FIRST_CONNECTIONS && count > 2; tries++) slots.add((i + 1 + random.below(count - 1)) % count)
    return [...slots].slice(0, FIRST_CONNECTIONS)
  })
}
