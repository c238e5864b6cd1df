/**
 * Records a simulation's results by measuring the swarm exactly after every round, without affecting any peer. Distances, returns and steps
 * cover the honest peers; bytes and the digest cover all.
 */
import { toString as encodeText } from 'uint8arrays/to-string'
import { exactConsensusDistance, meanOf, sumOfSquares } from '../average/distance.ts'
import { parameterDigest } from '../util/sha256.ts'
import type { Account } from './drift.ts'
import type { SimulatedNode } from './node.ts'
import { honestSteps } from './swarm.ts'

/** Each curve has one point for the start, and one after each round. */
export interface Curves {
  /** The virtual seconds since the start of training. */
  readonly virtualSeconds: readonly number[]
  /** Root mean square over parameters and replicas of (x_i - mean). */
  readonly consensusDistance: readonly number[]
  /** Mean over the peers of their mean return of the last 100 episodes; null before any. */
  readonly returnMean: readonly (number | null)[]
  /** The lowest of the peers' mean returns. `returnHigh` is the highest. */
  readonly returnLow: readonly (number | null)[]
  readonly returnHigh: readonly (number | null)[]
  /** Bytes sent by all peers so far. */
  readonly bytes: readonly number[]
  /** The environment steps of all honest peers so far, including those that a peer made before it crashed. */
  readonly steps: readonly number[]
}

type Growing = { -readonly [K in keyof Curves]: Curves[K][number][] }

export class Recorder {
  readonly #nodes: readonly SimulatedNode[]
  readonly #honest: readonly SimulatedNode[]
  /** Copies of the honest peers' parameters. */
  readonly #replicas: readonly Float32Array[]
  readonly #curves: Growing = {
    virtualSeconds: [],
    consensusDistance: [],
    returnMean: [],
    returnLow: [],
    returnHigh: [],
    bytes: [],
    steps: [],
  }
  /** Mean and root mean square norm of the replicas at the start. */
  readonly #mean0: Float64Array
  readonly #norm0: number

  constructor(nodes: readonly SimulatedNode[]) {
    this.#nodes = nodes
    this.#honest = nodes.filter(({ honest }) => honest)
    this.#replicas = this.#honest.map(emptyReplica)
    this.#read()
    this.#mean0 = meanOf(this.#replicas)
    this.#norm0 = Math.sqrt(this.#replicas.reduce((sum, replica) => sum + sumOfSquares(replica), 0) / this.#replicas.length)
  }

  /** The honest peers' parameters as of the last `record`. Do not keep or modify the arrays. */
  get replicas(): readonly Float32Array[] {
    return this.#replicas
  }

  get curves(): Curves {
    return this.#curves
  }

  /** Mean return of each honest peer; null before its first episode. */
  returns(): (number | null)[] {
    return this.#honest.map(({ core }) => core!.progress(false, null).returnMean)
  }

  record(elapsedMs: number): void {
    this.#read()
    const curves = this.#curves
    curves.virtualSeconds.push(elapsedMs / 1_000)
    curves.consensusDistance.push(exactConsensusDistance(this.#replicas).distance)
    const returns = this.returns().filter((value) => value !== null)
    curves.returnMean.push(returns.length === 0 ? null : returns.reduce((sum, value) => sum + value, 0) / returns.length)
    curves.returnLow.push(returns.length === 0 ? null : Math.min(...returns))
    curves.returnHigh.push(returns.length === 0 ? null : Math.max(...returns))
    curves.bytes.push(this.#nodes.reduce((sum, { bytesOut }) => sum + bytesOut, 0))
    curves.steps.push(honestSteps(this.#nodes))
  }

  /**
   * The unexplained drift of the swarm's mean: norm(mean now - initial mean - ledger), divided by the replicas' initial root mean square
   * norm. The ledger is the drift that crashes and half-applied exchanges explain (drift.ts). The push-sum weight error is returned instead
   * if it is larger. Null if the initial replicas were zero, or `account` is null.
   */
  meanDrift(account: Account | null): number | null {
    if (this.#norm0 === 0 || account === null) return null
    const drift = account.mean.map((value, i) => value - this.#mean0[i]! - account.ledger[i]!)
    return Math.max(Math.sqrt(sumOfSquares(drift)) / this.#norm0, Math.abs(account.weightError))
  }

  /** SHA-256 (hex) over all replicas, in the order of the peers. */
  digest(): string {
    const replicas = this.#nodes.map(emptyReplica)
    for (const [i, node] of this.#nodes.entries()) node.replica(replicas[i]!)
    return encodeText(parameterDigest(...replicas), 'base16')
  }

  #read(): void {
    for (const [i, node] of this.#honest.entries()) node.replica(this.#replicas[i]!)
  }
}

function emptyReplica({ core }: SimulatedNode): Float32Array {
  return new Float32Array(core!.description.parameterCount)
}
