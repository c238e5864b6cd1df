/**
 * A built-in environment under a name that no preset has. The first training episode that finds the file `trigger` removes it, and
 * diverges: the last observed value doubles at each step and costs its square, until a guard ends the episode.
 */
import { existsSync, rmSync } from 'node:fs'
import { makeEnv } from '../../../src/envs/registry.ts'
import type { Environment } from '../../../src/envs/types.ts'
import { changed } from '../small/task.ts'

const GUARD = 1e6

export const id = 'Diverging-v0'

export function make({ name = 'CartPole-v1', role = '', trigger = '' }: Readonly<Record<string, string>>): Environment {
  const inner = makeEnv(name)
  let error = 0
  return changed(inner, {
    reset(how) {
      error = Number(role === 'train' && existsSync(trigger)) / 100
      if (error !== 0) rmSync(trigger, { force: true })
      return inner.reset(how)
    },
    step(action) {
      const result = inner.step(action)
      if (error === 0) return result
      error *= -2
      const observation = result.observation.slice()
      observation[observation.length - 1]! += error
      const truncated = Math.abs(error) > GUARD
      return { ...result, observation, reward: result.reward - error * error, truncated: result.truncated || truncated }
    },
  })
}
