/** Environments in which something goes wrong after a policy has been learned. Importing this file registers them. */
import { between, changed, continuous, discrete, episodic, readings } from '../../scripts/bench/small/task.ts'
import type { StepResult } from '../../src/envs/contract/types.ts'
import { registerEnv } from '../../src/envs/registry.ts'

/** What all instances share. A test sets these before it trains. */
export const world = { episodes: 0, unstableEpisode: -1, price: 0 }

/**
 * Drives a mass to the origin in 50 steps. In the unstable episode its velocity doubles at each step until a guard ends the episode. With
 * `squared`, the cost runs away too.
 */
registerEnv('Toy/Servo', ({ squared = false, switched = false }) => {
  const servo = episodic(readings(2), switched ? discrete(3) : continuous(1), (random) => {
    const isUnstable = ++world.episodes === world.unstableEpisode
    let [x, v] = [between(random, -2, 2), 0]
    return {
      look: () => [x, v],
      act(action) {
        v = (isUnstable ? -2 : 0.8) * v + 0.3 * (switched ? action - 1 : action) + Number(isUnstable) * 0.01
        x += 0.2 * v
        return squared ? -x * x : -Math.min(Math.abs(x), 2)
      },
      isOver: (step) => step === 50 || Math.abs(v) > 1e6,
    }
  })()
  return changed(servo, { step: (action) => asTruncation(servo.step(action)) })
})

const asTruncation = (result: StepResult): StepResult => ({ ...result, terminated: false, truncated: result.terminated })

/** Effort pays itself and costs the price times its square, so the best action is the bound up to a price of 0.5. */
registerEnv('Toy/Effort', () =>
  episodic(readings(2), continuous(1), (random) => ({
    look: () => [random(), random()],
    act: (effort) => effort - world.price * effort * effort,
    isOver: (step) => step === 20,
  }))(),
)

/** Steers a point to a goal in 40 steps. In the unstable episode its position doubles at each step, and no guard ends that. */
registerEnv('Toy/Point', () => {
  const point = episodic(readings(2), continuous(1), (random) => {
    const isUnstable = ++world.episodes === world.unstableEpisode
    const goal = between(random, -1, 1)
    let x = between(random, -2, 2)
    return {
      look: () => [x, goal],
      act(action) {
        x = isUnstable ? 2 * x + Math.sign(x) : x + 0.2 * action
        return -Math.abs(x - goal)
      },
      isOver: (step) => step === 40,
    }
  })()
  return changed(point, { step: (action) => asTruncation(point.step(action)) })
})
