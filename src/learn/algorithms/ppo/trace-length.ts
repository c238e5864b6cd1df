/**
 * Chooses GAE's lambda from evidence in the rollouts. Where the critic already foresees what an action causes, the TD errors that come later do
 * not depend on that action. The tail of an advantage is what a longer trace adds to it. If the policy gradient of the tails differs from 0 beyond
 * chance, actions have effects that the trace misses, and the trace grows. Otherwise it shrinks, which lowers the variance.
 *
 * The gradient is taken at the policy's outputs and summed over states, so it needs no backward pass. Members of a group add up `pending`, and
 * then choose alike.
 */
import type { EngineNetwork } from '../../../engines/engine.ts'
import { exp } from '../../../util/maths.ts'
import type { PolicyHead } from '../../networks/heads/head.ts'
import type { Samples } from '../minibatches.ts'

/** Steps of the trace, 1 / (1 - lambda). The trace starts long, since a new critic foresees nothing. */
const TRACE_STEPS = { first: 30, most: 100 }
/** Its change in one iteration. */
const CHANGE = { longer: 1.1, shorter: 0.95 }
/** Steps of the trace whose tail is tested. A slow effect grows in proportion to this length, and the noise only with its root. */
const TESTED_STEPS = 300
/** The squared gradient over its variance, which is about 1 by chance, from which the tail counts as an effect. */
const SIGNIFICANT = 2
/** Share of the evidence that an iteration keeps. */
const EVIDENCE_DECAY = 0.9
/** Outputs beyond this number share their sums with earlier ones. */
const COLUMNS = 16

export class TraceLength {
  /** The lambda of the longer trace. */
  readonly testedLambda = 1 - 1 / TESTED_STEPS
  /** Of this learner's last iteration: the gradient of each column, and then the sum of the squares of all their terms. */
  readonly pending = new Float64Array(COLUMNS + 1)
  /** The same over recent iterations of all members, and then the steps of the trace. */
  readonly shared = new Float64Array(COLUMNS + 2)
  readonly #leastSteps: number
  readonly #network: EngineNetwork
  readonly #policy: PolicyHead
  readonly #outputs: readonly string[]
  readonly #weights: Float32Array

  constructor(leastLambda: number, network: EngineNetwork, policy: PolicyHead, maxRows: number) {
    this.#leastSteps = 1 / (1 - leastLambda)
    this.shared[COLUMNS + 1] = Math.max(this.#leastSteps, TRACE_STEPS.first)
    this.#network = network
    this.#policy = policy
    this.#outputs = network.outputs.map(({ name }) => name).filter((name) => name === 'logits' || name === 'mean')
    this.#weights = new Float32Array(maxRows)
  }

  get lambda(): number {
    return 1 - 1 / this.shared[COLUMNS + 1]!
  }

  /** Needs the network's forward pass over the minibatch, and overwrites the gradients of its outputs. */
  measure({ actions, logProbs, tails, absent }: Samples): void {
    const rows = logProbs.length
    const weights = this.#weights.subarray(0, rows)
    this.#policy.evaluate(actions, weights)
    // The importance ratio keeps the expected score at 0 after the policy has moved.
    for (let i = 0; i < rows; i++) weights[i] = absent?.[i] === 1 ? 0 : tails![i]! * exp(weights[i]! - logProbs[i]!)
    this.#policy.backward(actions, weights, 0)
    let first = 0
    for (const name of this.#outputs) {
      const terms = this.#network.outputGradient(name)
      const width = terms.length / rows
      for (let i = 0; i < terms.length; i++) {
        this.pending[(first + (i % width)) % COLUMNS]! += terms[i]!
        this.pending[COLUMNS]! += terms[i]! * terms[i]!
      }
      first += width
    }
  }

  /** `pooled`: the sum of all members' `pending`. Each iteration's evidence has the same weight, whatever the size of its advantages. */
  observe(pooled: readonly number[]): void {
    const { shared } = this
    this.pending.fill(0)
    const deviation = Math.sqrt(pooled[COLUMNS]!)
    if (!(deviation > 0) || !pooled.every(Number.isFinite)) return
    let squares = 0
    for (let k = 0; k < COLUMNS; k++) {
      shared[k] = EVIDENCE_DECAY * shared[k]! + pooled[k]! / deviation
      squares += shared[k]! * shared[k]!
    }
    shared[COLUMNS] = EVIDENCE_DECAY * EVIDENCE_DECAY * shared[COLUMNS]! + 1
    const steps = shared[COLUMNS + 1]! * (squares > SIGNIFICANT * shared[COLUMNS]! ? CHANGE.longer : CHANGE.shorter)
    shared[COLUMNS + 1] = Math.max(this.#leastSteps, Math.min(TRACE_STEPS.most, steps))
  }
}

/**
 * Turns the advantages of the longer trace into tails, in place. All are [T, B]. Each tail loses the mean of its step over the environments: their
 * episodes are often in the same phase, so they share most of the critic's error, which would hide what the actions cause.
 */
export function subtractShorter(longer: Float32Array, shorter: Float32Array, environments: number): void {
  for (let from = 0; from < longer.length; from += environments) {
    let sum = 0
    for (let i = from; i < from + environments; i++) sum += longer[i]! - shorter[i]!
    const shared = environments > 1 ? sum / environments : 0
    for (let i = from; i < from + environments; i++) longer[i]! -= shorter[i]! + shared
  }
}
