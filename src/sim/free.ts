/**
 * Free-running mode: every peer runs independently, with its own heartbeats, rounds, dialling and joining, on a network with latency and
 * faults. One round of the simulation is the time that `period` updates take, where `period` is the run's number of updates between
 * averaging steps. If the step rate is limited, these are the updates of the first peer that is up.
 */
import { isEnvironmentGivenUp } from '../envs/singles/patience.ts'
import { seededRandom } from '../util/random.ts'
import { Faults } from './faults.ts'
import { FIRST_CONNECTIONS, FIRST_DIALS_MS, START_GAP_MS } from './limits.ts'
import { FaultyWires } from './network/faulty-wires.ts'
import { memoryNetwork } from './network/network.ts'
import type { SimulatedNode } from './node.ts'
import { populate, type Swarm, type SwarmContext } from './swarm.ts'

/** Creates all peers, connects them and starts them. */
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
  const { maxStepsPerSecond } = settings.peer
  const starts = seededRandom(seed, 'starts')
  for (const [i, node] of nodes.entries()) {
    // Stagger the starts. Peers with the same step rate would otherwise stay in step forever, which real machines do not.
    if (maxStepsPerSecond !== null && i > 0) await clock.run(START_GAP_MS * starts.uniform())
    if (slow !== null && i >= 1 && i <= slow.count) node.slowness = slow.times
    await node.peer!.start()
  }
  const { averaging } = nodes[0]!.run!.manifest
  const watchSevered = () => hub.watchSevered()
  const faults = new Faults(settings.scenario, { clock, wires, nodes, watchSevered, onFault: context.onFault })
  return {
    nodes,
    averaging,
    async round() {
      for (let left = averaging.period; left > 0; ) {
        const updates = Math.min(left, Math.max(1, context.between?.updates() ?? left))
        // An outage of all peers uses up no rounds, as long as the scenario may still end it.
        while (maxStepsPerSecond !== null && !faults.isOver && nodes.every(({ learner }) => learner === null)) await clock.run(START_GAP_MS)
        const first = maxStepsPerSecond === null ? undefined : nodes.find(({ learner }) => learner !== null)
        if (first === undefined) await clock.run(updates * settings.updateMs)
        else await clock.during(first.learner!.reach(first.core!.updates + updates), Number.MAX_VALUE)
        if (faults.failure !== null) throw faults.failure.error
        // A swarm outlives a failed learner, but a broken environment is the user's to mend, and a budget of steps might never be spent.
        for (const { failure } of nodes) if (isEnvironmentGivenUp(failure) || (failure && settings.untilSteps)) throw failure
        context.between?.look(nodes)
        left -= updates
      }
    },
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
