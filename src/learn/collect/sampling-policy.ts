/** The rollout policy of actor-critic algorithms: samples from the policy head, among the actions that the masks allow. */

import { exp } from '../../util/maths.ts'
import type { Actions, Outputs, PolicyHead } from '../networks/heads/head.ts'
import { createPolicyHead, forbidChoices } from '../networks/policy-head.ts'
import type { CollectorOptions, RolloutPolicy } from './collector.ts'
import type { CorrelatedNoise } from './correlated-noise.ts'

/** `scores` says whether the policy records the log-probabilities of its actions. */
export function samplingPolicy(
  { environment: all, network, random, noise }: CollectorOptions,
  head: PolicyHead = createPolicyHead(network, all.actionSpace),
  scores = true,
): RolloutPolicy {
  return {
    act({ observations, actions, masks, logProbs }, { environment, parameters, remembered, first }) {
      network.forward(parameters, observations, environment.count, remembered)
      forbidChoices(network, masks)
      head.sample(random, actions)
      if (noise?.isOn) correlate(noise, network, actions, head.width, first)
      environment.taken?.(actions)
      if (scores) head.evaluate(actions, logProbs)
    },
    executable: (actions) => head.executable(actions),
  }
}

/**
 * Replaces the white noise in the sampled `actions` [n, width] with correlated noise. The continuous actions are the last elements of each
 * row. `first` is the index of the first row in the whole vector environment.
 */
function correlate(noise: CorrelatedNoise, network: Outputs, actions: Actions, width: number, first: number): void {
  const [means, logStd] = [network.output('mean'), network.output('logStd')]
  const size = logStd.length
  for (let k = 0; k < size; k++) {
    const deviation = exp(logStd[k]!)
    for (let i = k, at = width - size + k; i < means.length; i += size, at += width) {
      const white = (actions[at]! - means[i]!) / deviation
      if (Number.isFinite(white)) actions[at] = means[i]! + deviation * noise.next(first * size + i, white)
    }
  }
}
