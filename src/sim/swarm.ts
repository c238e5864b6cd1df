/** What lock-step and free-running mode have in common: the interface of a simulated swarm, and the creation of its peers. */
import type { PacedCore } from '../learn/calls.ts'
import { sampleGaussian } from '../learn/maths/distributions.ts'
import type { PeerEvent } from '../observe/events.ts'
import { Blocks } from '../peer/gossip/changes/blocks.ts'
import { createRun } from '../peer/joining/create.ts'
import type { Run } from '../peer/run/run.ts'
import type { LearnerSettings } from '../ports/learner-settings.ts'
import { seededRandom } from '../util/random.ts'
import type { Manifest } from '../wire/manifest.ts'
import type { VirtualClock } from './clock.ts'
import type { FaultRecord, Faults } from './faults.ts'
import { attackOf } from './hostile/kinds.ts'
import { type NodeContext, SimulatedNode, simulatedPeerId } from './node.ts'
import type { SimulateSettings } from './options.ts'

/**
 * A hook that inspects the peers after each round and at pauses within rounds. In lock step, all peers are then at the same update.
 * Inspecting does not affect what they learn.
 */
export interface Between {
  /** The number of updates until the next pause, at least 1. There is always a pause at the end of a round. */
  updates(): number
  look(nodes: readonly SimulatedNode[]): void
}

export interface SwarmContext {
  readonly clock: VirtualClock
  readonly settings: SimulateSettings
  readonly seed: number
  readonly makeCore: (settings: LearnerSettings) => Promise<PacedCore>
  readonly emit: (node: number, event: PeerEvent) => void
  readonly onFault: (record: FaultRecord) => void
  readonly between: Between | null
}

export interface Swarm {
  readonly nodes: readonly SimulatedNode[]
  readonly averaging: Manifest['averaging']
  /** Null in lock step, which has no scenario. */
  readonly faults: Faults | null
  /** Whether no peer will make another step, because all are down or paused for good. */
  readonly isStuck: boolean
  /** Runs the simulation to the end of this round. Rounds are numbered from 1. */
  round(number: number): Promise<void>
}

export interface Surroundings extends Pick<NodeContext, 'network' | 'peerOptions' | 'addresses'> {
  /** Addresses that a node knows from the start. */
  readonly known: (node: SimulatedNode) => readonly string[]
}

/** Creates all peers of one run, without starting them. They share the initial weights unless `init` is `independent`. */
export async function populate(context: SwarmContext, { known, ...surroundings }: Surroundings): Promise<SimulatedNode[]> {
  const { clock, settings, seed, makeCore, emit } = context
  const attackers = settings.hostile?.count ?? 0
  const attack: NodeContext['attack'] = (index) => {
    const place = index - (settings.nodes - attackers)
    const made = place < 0 || settings.hostile === null ? undefined : attackOf(settings.hostile.kind)
    if (made === undefined) return null
    const honest = () =>
      nodes.filter((node) => node.honest).map((node) => node.replica(new Float32Array(node.core!.description.parameterCount)))
    const blocks = () => new Blocks(nodes[index]!.core!.description)
    return { attack: made, knowledge: { index: place, attackers, honest, blocks, random: seededRandom(seed, 'attacker', index) } }
  }
  const isGuest = (id: string): boolean => settings.guests > 0 && ids.includes(id, -settings.guests)
  // The parameter changes of exchanges are needed only for the summary's `meanDrift`, which is not reported if peers learn.
  const peerOptions = { ...surroundings.peerOptions, keepDeltas: !settings.learning, isGuest: (id: string) => attackers > 0 || isGuest(id) }
  const shared: NodeContext = {
    clock,
    seed,
    settings: settings.peer,
    updateMs: settings.updateMs,
    learning: settings.learning,
    makeCore,
    emit,
    attack,
    isGuest,
    ...surroundings,
    peerOptions,
  }
  // A partner graph numbers the peers in the order of their ids, so sort the ids to make those numbers equal the nodes' indices.
  const ids = Array.from({ length: settings.nodes }, (_, index) => simulatedPeerId(seed, index))
  if (settings.graph) ids.sort()
  const nodes: SimulatedNode[] = ids.map((id, index) => new SimulatedNode(shared, index, id))
  let first: Run | null = null
  for (const node of nodes) {
    const ports = await node.open()
    const run: Run =
      first === null
        ? await createRun(settings.peer, settings.peer.run.newRun, ports)
        : { ...(await node.ownCopy(first, ports)), source: ids[0] }
    first ??= run
    if (settings.init === 'independent') await adoptOwn(seed, node.index, run)
    if (settings.initial) await run.learner.adopt(settings.initial)
    node.begin(run, ports, known(node))
  }
  return nodes
}

/** The environment steps of all honest peers, including those before any crash. */
export function honestSteps(nodes: readonly SimulatedNode[]): number {
  return nodes.reduce((sum, node) => sum + (node.honest ? node.made.steps : 0), 0)
}

/** Gives this peer its own random parameters, each drawn independently from N(0, 1). */
async function adoptOwn(seed: number, node: number, { learner, parameterCount }: Run): Promise<void> {
  const parameters = new Float32Array(parameterCount)
  sampleGaussian(new Float32Array(parameterCount), new Float32Array(1), seededRandom(seed, 'replica', node), parameters)
  await learner.adopt({ parameters, target: null, version: 0, steps: 0, normalisers: [] })
}
