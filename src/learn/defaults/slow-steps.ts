/** Says where SAC is worth a try in place of PPO's general defaults. It is not the default there, because it fails on more tasks. */
import { statedBounds } from '../../envs/rehearsal/fit/bounds.ts'
import type { StatedEnvironment } from '../../ports/files.ts'
import type { NetworkSpec } from '../../ports/model.ts'
import { SAMPLE_EFFICIENT_ALGORITHM } from '../algorithms/registry.ts'

/** From this many milliseconds a step on, the steps that SAC saves take longer than its updates, which cost about 2 ms a step. */
const SLOW_STEP_MS = 5

export interface Planned {
  readonly environment: StatedEnvironment
  readonly network: NetworkSpec
  readonly algorithm: { readonly fitted?: true | undefined }
}

/** The id of the algorithm to try too, if any. `stepMs` is the time of one step of one instance, or undefined if it was not measured. */
export function suggestedAlgorithm(plan: Planned, stepMs = 0): string | undefined {
  return stepMs >= SLOW_STEP_MS && suitsSac(plan) ? SAMPLE_EFFICIENT_ALGORITHM : undefined
}

function suitsSac({ environment, network, algorithm }: Planned): boolean {
  if (!algorithm.fitted || network.memory !== undefined || network.own !== undefined) return false
  const { spaces } = environment
  const sizeOf = (name: string): number | undefined => network.heads.find((head) => head.name === name)?.size
  // PPO may round continuous outputs to integers, which SAC does not.
  if (sizeOf('logits') !== undefined || spaces?.integers !== undefined) return false
  return statedBounds(spaces, sizeOf('mean') ?? 0)?.every((bounds) => bounds !== null) === true
}
