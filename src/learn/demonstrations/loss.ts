/**
 * The behaviour cloning loss for each kind of policy. It reads the last forward pass over a minibatch, and writes the gradients of the
 * policy's outputs.
 */
import type { EngineNetwork } from '../../engines/engine.ts'
import type { Space } from '../../envs/contract/types.ts'
import { tanh } from '../../util/maths.ts'
import { CategoricalHead } from '../networks/heads/categorical.ts'
import type { Outputs } from '../networks/heads/head.ts'
import { createPolicyHead, forbidChoices, isSquashed } from '../networks/policy-head.ts'
import { BATCH_ROWS, type Batches } from './batches.ts'

/** The log standard deviation of a cloned continuous policy. A scripted demonstrator has no noise to imitate, but training needs some. */
export const CLONED_LOG_STD = -1.2

/** The weight of the entropy bonus, without which a cloned discrete policy would never try another action. */
const ENTROPY_COEFFICIENT = 0.2

/** Returns a function that computes a minibatch's mean loss and writes the output gradients. */
export function cloningLoss(network: EngineNetwork, space: Space): (batch: Batches) => number {
  if (isSquashed(network)) return ({ actions }) => squashedLoss(network, actions)
  const has = (output: string) => network.outputs.some(({ name }) => name === output)
  // Q values are cloned as if their advantages were logits.
  const asLogits = { output: () => network.output('advantage'), outputGradient: () => network.outputGradient('advantage') }
  const isDueling = space.kind === 'discrete' && has('advantage')
  const head = isDueling ? new CategoricalHead(asLogits, space.n) : createPolicyHead(network, space)
  const [logProbs, dLogProbs] = [new Float32Array(BATCH_ROWS), new Float32Array(BATCH_ROWS).fill(-1 / BATCH_ROWS)]
  return ({ actions, masks }) => {
    forbidChoices(isDueling ? asLogits : network, masks)
    head.evaluate(actions, logProbs)
    head.backward(actions, dLogProbs, -ENTROPY_COEFFICIENT / BATCH_ROWS)
    if (has('logStd')) network.outputGradient('logStd').fill(0)
    return -logProbs.reduce((sum, value) => sum + value, 0) / BATCH_ROWS
  }
}

/** The target for an action at its bound, because tanh never reaches 1. */
const MOST_SQUASHED = 0.98

/** The squared error of tanh(mean). The gradient omits the slope of tanh, so that a saturated mean can recover. */
function squashedLoss(network: Outputs, actions: ArrayLike<number>): number {
  const [mean, logStd] = [network.output('mean'), network.output('logStd')]
  const [dMean, dLogStd] = [network.outputGradient('mean'), network.outputGradient('logStd')]
  let sum = 0
  for (let i = 0; i < mean.length; i++) {
    const error = tanh(mean[i]!) - Math.max(-MOST_SQUASHED, Math.min(MOST_SQUASHED, actions[i]!))
    dMean[i] = error / BATCH_ROWS
    dLogStd[i] = (logStd[i]! - CLONED_LOG_STD) / BATCH_ROWS
    sum += error * error
  }
  return sum / BATCH_ROWS
}
