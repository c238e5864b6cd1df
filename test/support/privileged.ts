/** An environment whose observation has the parts that the option `keys` lists. Each part shows the same values whatever the others are. */
import { seededRandom } from '../../src/util/random.ts'

const box = (shape: readonly number[], low = -Infinity, high = Infinity) => ({ kind: 'box', shape, low, high }) as const
const image = (side: number) => ({ ...box([side, side, 1], 0, 255), dtype: 'uint8' }) as const

const SPACES = {
  joints: box([2]),
  state: box([3]),
  mass: box([1]),
  flags: box([2], 0, 1),
  cube: box([2, 2, 3]),
  cars: box([6, 3]),
  jobs: { kind: 'sequence', space: box([2]) },
  camera: image(16),
  map: image(12),
} as const

/** A key such as `robot.mass` is nested. Keys that are all numbers, as in `0.joints`, make a Tuple. */
function nested(keys: string, leaf: (name: keyof typeof SPACES) => unknown, group: (parts: object) => unknown): unknown {
  const entries = keys.split(' ').map((key) => {
    const [outer, inner] = key.split('.') as [keyof typeof SPACES, (keyof typeof SPACES)?]
    return [outer, inner === undefined ? leaf(outer) : /\d/.test(outer) ? leaf(inner) : group({ [inner]: leaf(inner) })] as const
  })
  return group(Object.assign(/^\d/.test(keys) ? [] : {}, Object.fromEntries(entries)))
}

export function observationAt(keys: string, step: number): unknown {
  const read = (name: keyof typeof SPACES) => {
    const [random, space] = [seededRandom(name, step), SPACES[name]]
    if (space.kind === 'sequence') return Array.from({ length: 1 + random.below(3) }, () => [random.uniform(), random.uniform()])
    const length = space.shape.reduce((size, side) => size * side, 1)
    return space.high === 255 ? Uint8Array.from({ length }, () => random.below(256)) : Array.from({ length }, () => random.uniform())
  }
  return nested(keys, read, (parts) => parts)
}

export function make({ keys = 'joints state' }: { readonly keys?: unknown } = {}) {
  let step = 0
  const spaceOf = (spaces: object) => ({ kind: Array.isArray(spaces) ? 'tuple' : 'dict', spaces })
  return {
    observationSpace: nested(String(keys), (name) => SPACES[name], spaceOf) as never,
    actionSpace: box([2], -1, 1),
    reset() {
      step = 0
      return { observation: observationAt(String(keys), step) as never }
    },
    step: (action: ArrayLike<number>) => ({
      observation: observationAt(String(keys), ++step) as never,
      reward: -Math.abs(action[0]! - 0.5),
      terminated: step === 8,
      truncated: false,
    }),
  }
}
