/** Demonstrations without Python. */
import type { Environment } from '../../src/envs/contract/types.ts'
import type { Demonstration } from '../../src/ports/demonstrations.ts'

export type Player = (observation: Float32Array, mask?: Uint8Array) => number | Float32Array

/** Episode i has the seed `seed` + i, like row i of a vector. */
export function recorded(environment: Environment, player: Player, episodes: number, seed: number): Demonstration[] {
  return Array.from({ length: episodes }, (_, i) => {
    const rows: Record<'observations' | 'actions' | 'rewards' | 'masks', number[]> = {
      observations: [],
      actions: [],
      rewards: [],
      masks: [],
    }
    let now = { ...environment.reset({ seed: seed + i }), reward: 0, terminated: false, truncated: false }
    for (;;) {
      const mask = now.info.actionMask as Uint8Array | undefined
      rows.observations.push(...now.observation)
      rows.masks.push(...(mask ?? []))
      if (now.terminated || now.truncated) break
      const action = player(now.observation, mask)
      now = environment.step(action)
      rows.actions.push(...(typeof action === 'number' ? [action] : action))
      rows.rewards.push(now.reward)
    }
    const size = now.observation.length
    return {
      observe: (step, into, row) => into.set(rows.observations.slice(step * size, (step + 1) * size), row * size),
      actions: Float32Array.from(rows.actions),
      rewards: Float32Array.from(rows.rewards),
      masks: rows.masks.length === 0 ? null : Uint8Array.from(rows.masks),
      terminated: now.terminated,
    }
  })
}

/** All observations of an episode, [T + 1, size]. */
export function observationsOf({ observe, rewards }: Demonstration, size: number): Float32Array {
  const all = new Float32Array((rewards.length + 1) * size)
  for (let step = 0; step <= rewards.length; step++) observe(step, all, step)
  return all
}

export function finished<T>(work: Generator<undefined, T>): T {
  for (;;) {
    const { done, value } = work.next()
    if (done) return value
  }
}
