/**
 * Small groups that change: the partner rule `groups`. Every ROUNDS_OF_GROUP rounds all peers are drawn anew into groups of 2^ROUNDS_OF_GROUP. In the
 * first of these rounds a peer averages within a pair, then across two pairs, then across two fours. After that all of a group hold its mean.
 *
 * With G groups of n peers, (G - 1) / (n - 1) of the squared distance to the mean is left on average: of n - 1 independent differences between
 * replicas, G - 1 are between groups, and the draw prefers none.
 *
 * Groups grow where drawn numbers are close, so that each depends on few peers. Where two peers know different others, most partners stay the same;
 * rules that count places in the whole list lose every pair behind the first difference. [Moshpit SGD, arXiv 2103.03239]
 */
import type { PeerId } from '../../ports/network.ts'
import { hash32, seededRandom } from '../../util/random.ts'
import { ROUNDS_OF_GROUP } from '../limits.ts'

type Group = readonly PeerId[]

/** More than a view has. */
const PLACES = 1_048_576

/** The groups of the rounds around `epoch`, of 2^ROUNDS_OF_GROUP peers each; those left over are in at most one of each smaller power of two. */
export function groups(view: readonly PeerId[], run: string, epoch: number): readonly Group[] {
  // The first round of a run is 1.
  const key = seededRandom('groups', run, Math.ceil(epoch / ROUNDS_OF_GROUP)).uint32()
  // A drawn number and its place in the view make one number, which is exact and sorts quickly.
  const drawn = new Float64Array(view.length)
  for (let place = 0; place < view.length; place++) drawn[place] = (hash32(view[place]!, key) >>> 0) * PLACES + place
  drawn.sort()
  const numberAt = (i: number) => Math.floor(drawn[i]! / PLACES)
  const whole: Group[] = []
  /** Of those drawn from `from` to `to`, which share all bits above `bit`: the unfinished groups, at most one of each size, by its logarithm. */
  const gather = (from: number, to: number, bit: number): readonly (Group | undefined)[] => {
    if (to - from <= 1) return from === to ? [] : [[view[drawn[from]! % PLACES]!]]
    let middle = from
    if (bit < 0) middle = from + 1
    else while (middle < to && ((numberAt(middle) >>> bit) & 1) === 0) middle++
    return join(gather(from, middle, bit - 1), gather(middle, to, bit - 1), whole)
  }
  const left = gather(0, drawn.length, 31)
  return [...whole, ...left.flatMap((group) => (group === undefined ? [] : [group]))]
}

/** Adds like binary numbers: two groups of one size become one of twice the size. */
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

/** What was last drawn from a view: a round asks several times, and all rounds of a group are drawn as one. */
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

/** The partner of `self` in this round; null: of an odd number of peers one is in no group, for as long as the groups last. */
export function groupPartner({
  view,
  self,
  run,
  epoch,
}: {
  readonly view: readonly PeerId[]
  readonly self: PeerId
  readonly run: string
  readonly epoch: number
}): PeerId | null {
  const group = drawnOnce(view, run, epoch).find((members) => members.includes(self))
  if (group === undefined || group.length === 1) return null
  const round = (epoch + ROUNDS_OF_GROUP - 1) % ROUNDS_OF_GROUP
  // A smaller group begins again when all of it have met.
  return group[group.indexOf(self) ^ (1 << (round % (31 - Math.clz32(group.length))))]!
}
