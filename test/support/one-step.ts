import { boxSpace } from '../../src/envs/contract/spaces.ts'
import type { Space } from '../../src/envs/contract/types.ts'
import { registerEnv } from '../../src/envs/registry.ts'

/** Registers an environment with these spaces whose episodes have one step; returns `id`. */
export function custom(id: string, shape: number[], actionSpace: Space): string {
  const observationSpace = boxSpace(shape, 0, 255)
  const seen = { observation: new Float32Array(observationSpace.low.length), info: {} }
  registerEnv(id, () => ({
    observationSpace,
    actionSpace,
    reset: () => seen,
    step: () => ({ ...seen, reward: 1, terminated: true, truncated: false }),
  }))
  return id
}
