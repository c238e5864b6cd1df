/** Compares two networks by their slices (named weight tensors), to tell a user why a run cannot be joined. */
import type { Slice } from '../../ports/model.ts'

/** The first mismatch of two lists of slices in words ("network dense2 is 64x4 there and 64x2 here"), or null when they are the same. */
export function describeDifference(ours: readonly Slice[], theirs: readonly Slice[]): string | null {
  for (let i = 0; i < Math.max(ours.length, theirs.length); i++) {
    const mine = ours[i]
    const other = theirs[i]
    if (mine === undefined) return `network ${nameOf(other!)} is ${size(other!)} there and missing here`
    if (other === undefined) return `network ${nameOf(mine)} is missing there and ${size(mine)} here`
    if (mine.name !== other.name) {
      if (!ours.some(({ name }) => name === other.name)) return `network ${nameOf(other)} is ${size(other)} there and missing here`
      if (!theirs.some(({ name }) => name === mine.name)) return `network ${nameOf(mine)} is missing there and ${size(mine)} here`
      return `network has ${nameOf(other)} there where ${nameOf(mine)} is here`
    }
    if (size(mine) !== size(other)) return `network ${nameOf(mine)} is ${size(other)} there and ${size(mine)} here`
  }
  return null
}

const nameOf = (slice: Slice) => slice.name.replace(/\/kernel$/, '').replace(/\/(bias|gain)$/, ' $1')
const size = (slice: Slice) => (slice.shape.length === 0 ? 'one number' : slice.shape.join('x'))
