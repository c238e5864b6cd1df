/** Estimates the memory of a simulated swarm, so that a swarm that cannot fit is refused before it trains. */
import { layout } from '../engines/layout/layout.ts'
import { footprint } from '../learn/footprint.ts'
import { planRun } from '../peer/joining/create.ts'
import { byteSize } from '../util/byte-size.ts'
import { GrapevineError } from '../util/errors.ts'
import { sumOf } from '../util/numbers.ts'
import { seededRandom } from '../util/random.ts'
import { simulatedRun } from './cores.ts'
import { SWARM_MEMORY } from './limits.ts'
import type { SimulateSettings } from './options.ts'

/** The memory that a simulation may still use: `bytes` in total, and `heapBytes` on JavaScript's heap. */
export interface Room {
  readonly bytes: number
  readonly heapBytes: number
}

/** Throws `too_much_memory` if the swarm does not fit. The error's message and `data.nodes` give the number of peers that would fit. */
export function requireSwarmFits(settings: SimulateSettings, room: Room): void {
  const { nodes } = settings
  const needOf = needsOf(settings)
  const fits = (count: number): boolean => needOf(count).bytes <= room.bytes && needOf(count).heapBytes <= room.heapBytes
  if (fits(nodes)) return
  let most = nodes
  while (most > 0 && !fits(most)) most--
  const isOfHeap = needOf(most + 1).bytes <= room.bytes && needOf(nodes).heapBytes > room.heapBytes
  const [need, has] = isOfHeap ? [needOf(nodes).heapBytes, room.heapBytes] : [needOf(nodes).bytes, room.bytes]
  const what = isOfHeap ? "of JavaScript's heap" : 'of memory'
  const instead = isOfHeap ? "raise Node's --max-old-space-size" : 'make the network, the rollout or the replay buffer smaller'
  const advice = most === 0 ? `Not even one peer would fit; ${instead}` : `At most ${most} would fit; simulate that many, or ${instead}`
  const message = `A simulated swarm of ${nodes} needs about ${byteSize(need)} ${what}, and this process has room for ${byteSize(has)}. ${advice}.`
  throw new GrapevineError('too_much_memory', 'local', message, { nodes: most })
}

/** Returns a function that estimates the memory that a given number of peers needs. */
function needsOf(settings: SimulateSettings): (count: number) => Room {
  const { peer, learning, mode, nodes, plannedSteps, rounds } = settings
  const plan = planRun(simulatedRun(settings), seededRandom('memory'), '')
  const { environments, rolloutLength } = plan.algorithm.hyperparameters
  // A replay buffer takes memory only as it fills, and peers that share their replay each store the steps of all.
  const ownSteps = plannedSteps ? plannedSteps / nodes : rounds * plan.averaging.period * Number(environments) * Number(rolloutLength)
  const ofLearner = (count: number): number => {
    if (!learning) return 0
    const steps = Math.ceil(ownSteps * (plan.experience ? count : 1))
    const { inEngine, beside } = footprint(plan, { ...peer, until: { kind: 'steps', steps } })
    return SWARM_MEMORY.learner.bufferBytes + sumOf([...inEngine, ...beside].map(({ bytes }) => bytes))
  }
  const { rule } = plan.averaging
  const { pairBytes, copies } = SWARM_MEMORY[rule]
  const ownHeapBytes = SWARM_MEMORY.peerBytes + (learning ? SWARM_MEMORY.learner.heapBytes : 0)
  const ofReplica = copies * Float32Array.BYTES_PER_ELEMENT * layout(plan.network).parameterCount
  const hearsAll = mode === 'free' || rule === 'changes' || plan.averaging.strategy === 'broadcast'
  return (count) => {
    const heapBytes = count * (ownHeapBytes + (hearsAll ? count * pairBytes : 0))
    return { heapBytes, bytes: heapBytes + count * (ofLearner(count) + ofReplica) }
  }
}
