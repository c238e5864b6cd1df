/** Episodes of four steps. The observation is 5,000 plus the right action, which earns 1,001 in place of 1,000. Each instance gives one absurd reward. */
import { seededRandom } from '../../src/util/random.ts'

const ABSURD_STEP = 20

export function make() {
  let [random, steps, right] = [seededRandom(0), 0, 0]
  const observe = () => {
    right = random.below(2)
    return Float32Array.of(5_000 + right)
  }
  return {
    observationSpace: { kind: 'box', shape: [1], low: -Infinity, high: Infinity },
    actionSpace: { kind: 'discrete', n: 2 },
    reset({ seed }: { seed?: number } = {}) {
      if (seed !== undefined) random = seededRandom(seed)
      return { observation: observe() }
    },
    step(action: number) {
      const reward = ++steps === ABSURD_STEP ? -1e9 : 1_000 + Number(action === right)
      return { observation: observe(), reward, terminated: false, truncated: steps % 4 === 0 }
    },
  }
}
