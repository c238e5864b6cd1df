/** Sorts points far from the origin into four classes. The best return is 100, and random actions return 25. */
import { seededRandom } from '../../src/util/random.ts'

const SIZE = 6
const WEIGHTS = Array.from({ length: 4 }, (_, a) => Array.from({ length: SIZE }, (_, i) => Math.sin(1 + 7 * a * a + 3 * i * i + 5 * a * i)))

export const id = 'Sorter-v0'
export const make = () => new Sorter()

class Sorter {
  observationSpace = { kind: 'box', shape: [SIZE], low: 0, high: 100 }
  actionSpace = { kind: 'discrete', n: WEIGHTS.length }
  random = seededRandom(0)
  point: number[] = []
  steps = 0

  draw() {
    this.point = Array.from({ length: SIZE }, () => this.random.uniform() - 0.5)
    return this.point.map((value) => 50 + 20 * value)
  }

  reset({ seed }: { seed?: number }) {
    if (seed !== undefined) this.random = seededRandom(seed)
    this.steps = 0
    return { observation: this.draw() }
  }

  step(action: number) {
    const scores = WEIGHTS.map((weights) => weights.reduce((sum, weight, i) => sum + weight * this.point[i]!, 0))
    const isRight = scores[action] === Math.max(...scores)
    return {
      observation: this.draw(),
      reward: isRight ? 10 : 0,
      terminated: ++this.steps === 10,
      truncated: false,
      info: { is_success: isRight },
    }
  }
}
