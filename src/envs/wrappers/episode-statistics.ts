/**
 * The wrapper episodeStatistics: records the returns and lengths of the last episodes. It sees the rewards at its own position among the
 * wrappers, so they are raw if it is innermost.
 */

import { readOptions, requireCount } from '../contract/options/options.ts'
import { RunningEpisodes } from '../contract/running-episodes.ts'
import type { VectorEnvironment } from '../contract/types.ts'
import { type Layer, overlay } from './layer.ts'

export interface EpisodeStatistics {
  /** The total number of finished episodes. */
  readonly episodes: number
  /** The returns of the last `window` episodes, oldest first. */
  returns(): number[]
  /** The lengths of the last `window` episodes in steps, oldest first. */
  lengths(): number[]
}

/** Keeps the last `window` episodes (default 100). */
export function keepEpisodes(
  inner: VectorEnvironment,
  options: Readonly<Record<string, unknown>>,
): Layer & { readonly statistics: EpisodeStatistics } {
  const { window } = readOptions('episodeStatistics', options, { window: 100 })
  requireCount('episodeStatistics', 'window', window)
  const { count } = inner
  const returns = new Float64Array(window)
  const lengths = new Float64Array(window)
  const ended = new Float64Array(1)
  const running = new RunningEpisodes(count, (_, episodeReturn, length) => {
    const slot = ended[0]! % window
    returns[slot] = episodeReturn
    lengths[slot] = length
    ended[0]! += 1
  })

  const inOrder = (ring: Float64Array): number[] => {
    const episodes = ended[0]!
    if (episodes <= window) return [...ring.subarray(0, episodes)]
    const oldest = episodes % window
    return [...ring.subarray(oldest), ...ring.subarray(0, oldest)]
  }
  const environment = overlay(
    inner,
    {
      reset(seed, observations) {
        running.forget()
        inner.reset(seed, observations)
      },
      step(actions, out) {
        inner.step(actions, out)
        running.add(out.rewards, out.terminated, out.truncated, inner.team)
      },
      restarted(flags) {
        for (let row = 0; row < count; row++) if (flags[row] === 1) running.forget(row, 1)
      },
    },
    [running.returns, running.lengths, returns, lengths, ended],
  )
  return {
    environment,
    statistics: {
      get episodes() {
        return ended[0]!
      },
      returns: () => inOrder(returns),
      lengths: () => inOrder(lengths),
    },
  }
}
