/** The rollout policy of actor-critic algorithms: samples from the policy head, among the actions that the masks allow. */

import type { PolicyHead } from '../networks/heads/head.ts'
import { createPolicyHead, forbidChoices } from '../networks/policy-head.ts'
import type { CollectorOptions, RolloutPolicy } from './collector.ts'

/** `scores` says whether the policy records the log-probabilities of its actions. */
export function samplingPolicy(
  { environment: all, network, random }: CollectorOptions,
  head: PolicyHead = createPolicyHead(network, all.actionSpace, all.count),
  scores = true,
): RolloutPolicy {
  return {
    act({ observations, actions, masks, logProbs }, { environment, parameters, remembered }) {
      network.forward(parameters, observations, environment.count, remembered)
      forbidChoices(network, masks)
      head.sample(random, actions)
      environment.taken?.(actions)
      if (scores) head.evaluate(actions, logProbs)
    },
    executable: (actions) => head.executable(actions),
  }
}
