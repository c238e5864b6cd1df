/** Two scouts, a pilot and a crane, whose spaces differ in every way, for one step. Each reward spells out the action that its agent was given. */
import type { DeclaredSpace, OwnEnvironment } from '../../src/envs/contract/declared.ts'

const box = (low: number | number[], high: number, size: number): DeclaredSpace => ({ kind: 'box', shape: [size], low, high })
const discrete = (n: number): DeclaredSpace => ({ kind: 'discrete', n })

export function crew(): OwnEnvironment {
  const observation = [[1, 2], [2, 1], { fuel: 1, observation: [-3, 4, 5], actionMask: [0, 1, 1, 1, 1] }, [9]]
  return {
    agents: 4,
    observationSpace: [
      box(1, 2, 2),
      box(1, 2, 2),
      { kind: 'dict', spaces: { fuel: discrete(2), observation: box(-5, 5, 3) } },
      box(3, 9, 1),
    ],
    actionSpace: [
      { kind: 'discrete', n: 2, start: 10 },
      { kind: 'discrete', n: 2, start: 10 },
      { kind: 'tuple', spaces: [discrete(3), discrete(2), box(0, 1, 1)] },
      box([-1, 0], 1, 2),
    ],
    reset: () => ({ observation }),
    step([first, second, pilot, crane]: [number, number, [number, number, Float32Array], Float32Array]) {
      const reward = [first, second, 100 * pilot[0] + 10 * pilot[1] + pilot[2][0]!, 10 * crane[0]! + crane[1]!]
      return { observation, reward, terminated: true, truncated: false }
    },
  }
}
