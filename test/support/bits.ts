/** Bit flipping, a goal-conditioned environment: the reward is -1 until all bits match the goal. `penalty` is a cost that `computeReward` omits. */
import { seededRandom } from '../../src/util/random.ts'

export function make({ bits = 8, continuous = false, penalty = 0 }: { bits?: number; continuous?: boolean; penalty?: number }) {
  const space = continuous ? { kind: 'box', shape: [bits], low: -1, high: 1 } : { kind: 'multiBinary', n: bits }
  const memory = new Uint8Array(2 * bits + 8)
  // The counters are the episode's steps and its seed.
  const [counters, state, goal] = [new Uint32Array(memory.buffer, 0, 2), memory.subarray(8, 8 + bits), memory.subarray(8 + bits)]
  const observation = { achieved_goal: state, desired_goal: goal }
  const computeReward = (achieved: Uint8Array, desired: Uint8Array) => (achieved.every((bit, i) => bit === desired[i]) ? 0 : -1)
  return {
    observationSpace: { kind: 'dict', spaces: { achieved_goal: space, desired_goal: space } },
    actionSpace: continuous ? { kind: 'box', shape: [1], low: 0, high: bits - 0.5 } : { kind: 'discrete', n: bits },
    computeReward,
    reset({ seed = counters[1]! }) {
      const random = seededRandom(seed)
      counters.set([0, random.uint32()])
      for (let i = 0; i < bits; i++) [state[i], goal[i]] = [random.below(2), continuous ? 1 : random.below(2)]
      return { observation }
    },
    step(action: number | Float32Array) {
      state[typeof action === 'number' ? action : Math.floor(action[0]!)]! ^= 1
      const reward = computeReward(state, goal)
      const terminated = reward === 0
      return { observation, reward: reward - penalty, terminated, truncated: ++counters[0]! === bits, info: { is_success: terminated } }
    },
    saveState: () => memory.slice(),
    restoreState: (bytes: Uint8Array) => memory.set(bytes),
  }
}
