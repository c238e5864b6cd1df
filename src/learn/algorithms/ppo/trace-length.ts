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

/** Steps of the trace, 1 / (1 - lambda). */
const TRACE_STEPS = { least: 5, most: 100 }
/** Its change in one iteration. */
const CHANGE = { longer: 1.1, shorter: 0.95 }
/** The length of the trace whose tail is tested, over that of the one in use. */
const TESTED_LENGTH = 3
/** The squared gradient over its variance, which is about 1 by chance, from which the tail counts as an effect. */
const SIGNIFICANT = 2
/** Share of the evidence that an iteration keeps. */
const EVIDENCE_DECAY = 0.9
/** Outputs beyond this number share their sums with earlier ones. */
const COLUMNS = 16

export class TraceLength {
  /** Of this learner's last iteration: the gradient of each column, and then the sum of the squares of all their terms. */
  readonly pending = new Float64Array(COLUMNS + 1)
  /** The same over recent iterations of all members, and then the steps of the trace. */
  readonly shared = new Float64Array(COLUMNS + 2)
  readonly #network: EngineNetwork
  readonly #policy: PolicyHead
  readonly #outputs: readonly string[]
  readonly #weights: Float32Array

  /** `lambda`: of the first iteration. */
  constructor(lambda: number, network: EngineNetwork, policy: PolicyHead, maxRows: number) {
    this.shared[COLUMNS + 1] = within(1 / (1 - lambda))
    this.#network = network
    this.#policy = policy
    this.#outputs = network.outputs.map(({ name }) => name).filter((name) => name === 'logits' || name === 'mean')
    this.#weights = new Float32Array(maxRows)
  }

  get lambda(): number {
    return 1 - 1 / this.shared[COLUMNS + 1]!
  }

  /** The lambda of the longer trace. */
  get testedLambda(): number {
    return 1 - (1 - this.lambda) / TESTED_LENGTH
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
    shared[COLUMNS + 1] = within(steps)
  }
}

function within(steps: number): number {
  return Math.min(TRACE_STEPS.most, Math.max(TRACE_STEPS.least, steps))
}
