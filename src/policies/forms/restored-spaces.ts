/**
 * Turns the spaces in a policy file back into declared spaces, which flatten observations and build actions as training did. For a Python
 * environment, the rules are those of grapevine_bridge/observations.py, actions.py and mask_sources.py.
 */

import type { DeclaredSpace } from '../../envs/contract/declared.ts'
import { CHOICES_MAX } from '../../envs/contract/options/integers.ts'
import type { StoredSpace } from '../../ports/policy.ts'
import { product } from '../../util/shapes.ts'

type StoredBox = Extract<StoredSpace, { kind: 'Box' }>

const PYTHON_MASK_KEY = 'action_mask'

/**
 * Rebuilds the declared observation space. `inputShape` is the policy's `observationShape`. An image of exactly that shape is not
 * transposed, because the network reads it as it is.
 */
export function restoredObservations(space: StoredSpace, inputShape: readonly number[]): DeclaredSpace {
  return restored(space, ({ shape, image }) => box(shape, image === true && String(shape) !== String(inputShape)))
}

/**
 * Rebuilds the declared action space. `isInteger` has a flag for each continuous action, which is true if the environment takes that action
 * rounded.
 */
export function restoredActions(space: StoredSpace): { readonly declared: DeclaredSpace; readonly isInteger: readonly boolean[] } {
  const flags: boolean[][] = []
  const declared = restored(space, ({ shape, dtype = 'float32', low = [], high = [], rounded }) => {
    const isInteger = !dtype.startsWith('float')
    const start = low.map(Number)
    const n = high.map((bound, i) => Number(bound) - start[i]! + 1)
    if (isInteger && !rounded && n.every((count) => count <= CHOICES_MAX))
      return shape.length === 0 ? { kind: 'discrete', n: n[0]!, start: start[0]! } : { kind: 'multiDiscrete', n, start }
    flags.push(Array(product(shape)).fill(isInteger))
    return box(shape, false)
  })
  return { declared, isInteger: flags.flat() }
}

/**
 * The observation space as the network of a Python environment sees it: without the Dict part `action_mask`, if that part has one flag for
 * each of `flagCount` actions.
 */
export function withoutFlatMask(space: StoredSpace, flagCount: number): StoredSpace {
  if (space.kind !== 'Dict') return space
  const mask = space.parts[space.keys.indexOf(PYTHON_MASK_KEY)]
  if (mask === undefined || 'parts' in mask || product(shapeOf(mask)) !== flagCount) return space
  const keys = space.keys.filter((key) => key !== PYTHON_MASK_KEY)
  // Python builds a new Dict of the other parts, and Gymnasium sorts its keys if they can be compared.
  if (keys.every((key) => typeof key === typeof keys[0])) keys.sort((a, b) => (a < b ? -1 : 1))
  return { kind: 'Dict', keys, parts: keys.map((key) => space.parts[space.keys.indexOf(key)]!) }
}

/** The shape of a value of a space that has no parts. */
export function shapeOf(space: Exclude<StoredSpace, { parts: unknown }>): readonly number[] {
  if ('shape' in space) return space.shape
  const shape: number[] = []
  for (let n: unknown = space.n; Array.isArray(n); n = n[0]) shape.push(n.length)
  return shape
}

/** How many numbers a value has before discrete ones are one-hot encoded. A Sequence counts as one row. */
export function numberCount(space: StoredSpace): number {
  return 'parts' in space ? space.parts.reduce((sum, part) => sum + numberCount(part), 0) : product(shapeOf(space))
}

function restored(space: StoredSpace, ofBox: (space: StoredBox) => DeclaredSpace): DeclaredSpace {
  switch (space.kind) {
    case 'Discrete':
      return { kind: 'discrete', n: space.n, start: space.start }
    case 'MultiDiscrete':
      return { kind: 'multiDiscrete', n: numbersIn(space.n), start: numbersIn(space.start) }
    case 'MultiBinary':
      return { kind: 'multiBinary', n: product(space.shape) }
    case 'Box':
      return ofBox(space)
    case 'Sequence':
      return { kind: 'sequence', space: restored(space.parts[0]!, ofBox) }
    case 'Tuple': {
      // A part without any values, which only Python allows, is left as a hole in the array, so that the other parts keep their indices.
      const spaces: DeclaredSpace[] = []
      for (const [i, part] of space.parts.entries()) if (numberCount(part) > 0) spaces[i] = restored(part, ofBox)
      return { kind: 'tuple', spaces }
    }
    case 'Dict': {
      const entries = space.parts.flatMap((part, i) =>
        numberCount(part) > 0 ? [[String(space.keys[i]), restored(part, ofBox)] as const] : [],
      )
      // A plain object would list keys such as "10" and "2" in numeric order, and not in the order of training.
      return { kind: 'dict', spaces: new Proxy(Object.fromEntries(entries), { ownKeys: () => entries.map(([key]) => key) }) }
    }
  }
}

/** A Box with dummy bounds, because converting values never reads the bounds. */
function box(shape: readonly number[], picture: boolean): DeclaredSpace {
  return { kind: 'box', shape, low: 0, high: 0, picture }
}

function numbersIn(nested: unknown): number[] {
  return Array.isArray(nested) ? nested.flatMap(numbersIn) : [nested as number]
}
