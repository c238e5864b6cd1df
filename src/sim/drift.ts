/**
 * Computes the mean of the swarm's replicas at the end of a simulation, and how much of its drift has a known cause. Averaging preserves
 * the mean, except if only one side of a pairwise exchange applies it (the exchange is then unsettled), or a crashed peer rejoins with
 * other parameters. In push-sum averaging, each replica and message has a weight, and the weighted mean is preserved.
 */
import { driftOf } from '../peer/gossip/snapshots/exchange/ledger.ts'
import type { SimulatedNode } from './node.ts'

/** `mean` [n] is the current mean of the honest replicas. `ledger` [n] is the part of that mean's drift that has a known cause. */
export interface Account {
  readonly mean: Float64Array
  readonly ledger: Float64Array
  /** The mean push-sum weight per peer minus 1, which is the weight that was lost or created. It is 0 with other strategies. */
  readonly weightError: number
}

/** Returns null if the mean is unknown, because push-sum weight was lost in a crash. */
export function accountOf(nodes: readonly SimulatedNode[]): Account | null {
  const count = nodes[0]!.core!.description.parameterCount
  const masses = nodes.map(({ peer }) => peer?.averaging.mass() ?? null)
  const byWeight = masses.some((mass) => mass !== null)
  if (byWeight && (masses.includes(null) || nodes.some(({ taken }) => taken !== null))) return null
  const counted = byWeight ? nodes : nodes.filter(({ honest }) => honest)
  const parts = byWeight ? pushes(nodes) : counted.map((node) => ({ weight: 1, values: node.replica(new Float32Array(count)) }))
  const mean = new Float64Array(count)
  for (const { weight, values } of parts) for (let i = 0; i < count; i++) mean[i]! += (weight * values[i]!) / counted.length
  const weightError = parts.reduce((sum, { weight }) => sum + weight, 0) / counted.length - 1
  return { mean, ledger: byWeight ? new Float64Array(count) : ledgerOf(nodes), weightError }
}

/** Everything that carries push-sum weight: the replicas, received messages that wait to be averaged, and messages in transit. */
function pushes(nodes: readonly SimulatedNode[]): readonly { readonly weight: number; readonly values: Float32Array }[] {
  const masses = nodes.map(({ peer }) => peer!.averaging.mass()!)
  return nodes.flatMap((node, i) => {
    const { weight, arrived, sent } = masses[i]!
    const values = node.replica(new Float32Array(node.core!.description.parameterCount))
    return [{ weight, values }, ...arrived, ...sent.filter(({ name }) => !masses.some((other) => other.hasTaken(name)))]
  })
}

/**
 * Settles the exchanges that crashed peers left open, if their initiators did apply them. An initiator keeps its record of an exchange only
 * until it has confirmed the result, so this must be called after every round.
 */
export function settleCrashed(nodes: readonly SimulatedNode[]): void {
  const crashed = nodes.filter((node) => node.crashed)
  if (crashed.length === 0) return
  const applied = nodes.flatMap(({ ledger }) => ledger).filter((entry) => entry.role === 'initiator' && entry.applied)
  const names = new Set(applied.map(({ exchange }) => exchange))
  for (const node of crashed) node.settle(names)
}

/** How far the mean has been moved by exchanges that only one side applied, and by peers that rejoined after a crash. */
function ledgerOf(nodes: readonly SimulatedNode[]): Float64Array {
  const entries = nodes.flatMap(({ ledger }) => ledger)
  const drift = driftOf(entries, nodes[0]!.core!.description.parameterCount)
  for (const { taken } of nodes) if (taken !== null) for (let i = 0; i < drift.length; i++) drift[i]! += taken[i]!
  return drift.map((value) => value / nodes.length)
}
