/**
 * The partner rule `groups`: small partner sets that change regularly. Every ROUNDS_OF_GROUP rounds, all peers are randomly divided into
 * sets of 2^ROUNDS_OF_GROUP. In the first of these rounds a peer averages within a pair, in the second across two pairs, and in the third
 * across two sets of four. Every peer then holds the mean of its set.
 *
 * With n peers in G sets, the expected squared distance to the swarm's mean shrinks by the factor (G - 1) / (n - 1). Of the n - 1
 * independent differences between replicas, only the G - 1 between sets remain, and the random division favours none of them.
 *
 * Each peer id is hashed, and peers with nearby hashes form a set, so a set depends on only a few peers. If two peers have slightly
 * different peer lists, they still agree on most partners. Rules based on rank in the whole list would disagree on every pair after the
 * first difference. [Moshpit SGD, arXiv 2103.03239]
 */
import type { PeerId } from '../../ports/network.ts'
import { hash32, seededRandom } from '../../util/random.ts'
import { ROUNDS_OF_GROUP } from '../limits.ts'
import type { RoundView } from './graph.ts'

type Group = readonly PeerId[]

/** An upper bound on the number of peers in a view (the sorted list of known peers). */
const MAX_VIEW_SIZE = 1_048_576

/**
 * The partner sets in use at round `epoch`, each of 2^ROUNDS_OF_GROUP peers. The remaining peers form at most one set of each smaller power
 * of two.
 */
export function groups(view: readonly PeerId[], run: string, epoch: number): readonly Group[] {
  // The first round of a run is 1.
  const key = seededRandom('groups', run, Math.ceil(epoch / ROUNDS_OF_GROUP)).uint32()
  // Pack each peer's hash and its index in the view into one float64, which holds both exactly and sorts quickly.
  const drawn = new Float64Array(view.length)
  for (let place = 0; place < view.length; place++) drawn[place] = (hash32(view[place]!, key) >>> 0) * MAX_VIEW_SIZE + place
  drawn.sort()
  const numberAt = (i: number) => Math.floor(drawn[i]! / MAX_VIEW_SIZE)
  const whole: Group[] = []
  /**
   * Forms sets from the entries `from` to `to` of `drawn`, whose hashes agree in all bits above `bit`. Complete sets go into `whole`.
   * Returns the incomplete sets, at most one of each size, indexed by log2 of the size.
   */
  const gather = (from: number, to: number, bit: number): readonly (Group | undefined)[] => {
    if (to - from <= 1) return from === to ? [] : [[view[drawn[from]! % MAX_VIEW_SIZE]!]]
    let middle = from
    if (bit < 0) middle = from + 1
    else while (middle < to && ((numberAt(middle) >>> bit) & 1) === 0) middle++
    return join(gather(from, middle, bit - 1), gather(middle, to, bit - 1), whole)
  }
  const left = gather(0, drawn.length, 31)
  return [...whole, ...left.flatMap((group) => (group === undefined ? [] : [group]))]
}

/**
 * Merges two lists of incomplete sets like binary addition: two sets of one size become one of twice the size. A complete set goes into
 * `whole`.
 */
function join(one: readonly (Group | undefined)[], other: readonly (Group | undefined)[], whole: Group[]): readonly (Group | undefined)[] {
  if (one.length === 0) return other
  if (other.length === 0) return one
  const joined: (Group | undefined)[] = []
  let carried: Group | undefined
  for (let size = 0; size < ROUNDS_OF_GROUP; size++) {
    const [a, b] = [one[size], other[size]]
    const single = a ?? b
    if (a !== undefined && b !== undefined) {
      joined.push(carried)
      carried = [...a, ...b]
    } else if (single !== undefined && carried !== undefined) {
      joined.push(undefined)
      carried = [...single, ...carried]
    } else {
      joined.push(single ?? carried)
      carried = undefined
    }
  }
  if (carried !== undefined) whole.push(carried)
  return joined
}

/** Caches the latest partner sets of each view. They are requested several times per round, and last for ROUNDS_OF_GROUP rounds. */
const lastDrawn = new WeakMap<readonly PeerId[], { readonly draw: string; readonly groups: readonly Group[] }>()

function drawnOnce(view: readonly PeerId[], run: string, epoch: number): readonly Group[] {
  const draw = `${run} ${Math.ceil(epoch / ROUNDS_OF_GROUP)}`
  let last = lastDrawn.get(view)
  if (last?.draw !== draw) {
    last = { draw, groups: groups(view, run, epoch) }
    lastDrawn.set(view, last)
  }
  return last.groups
}

/** The partner of `self` in this round. With an odd number of peers, one peer gets null until the sets are formed again. */
export function groupPartner({ view, self, run, epoch }: RoundView): PeerId | null {
  const group = drawnOnce(view, run, epoch).find((members) => members.includes(self))
  if (group === undefined || group.length === 1) return null
  const round = (epoch + ROUNDS_OF_GROUP - 1) % ROUNDS_OF_GROUP
  // A smaller set reaches its mean in fewer rounds, and then repeats its sequence of pairs.
  return group[group.indexOf(self) ^ (1 << (round % (31 - Math.clz32(group.length))))]!
}
