/**
 * Clips rewards to +-`limit` (default 1), so that games whose scores differ by thousands are learned with the same settings. [Mnih et al.
 * 2015]
 */
import { readOptions, requirePositive } from '../contract/options/options.ts'
import type { VectorEnvironment } from '../contract/types.ts'
import { type Layer, overlay } from './layer.ts'

export function clipRewards(inner: VectorEnvironment, options: Readonly<Record<string, unknown>>): Layer {
  const { limit } = readOptions('clipRewards', options, { limit: 1 })
  requirePositive('clipRewards', { limit })
  const rawRewards = new Float32Array(inner.count)
  const environment = overlay(inner, {
    step(actions, out) {
      inner.step(actions, out)
      rawRewards.set(out.rewards)
      for (const [row, reward] of rawRewards.entries()) out.rewards[row] = Math.max(-limit, Math.min(limit, reward))
    },
  })
  return { environment, rawRewards }
}
