/**
 * A regression tree with random thresholds. It needs no scaling of its inputs, ignores those that predict nothing, and predicts only
 * means of its targets. [Extremely randomized trees: Geurts, Ernst and Wehenkel 2006]
 */
import type { Random } from '../../ports/random.ts'

type Features = readonly number[]

/** The fewest rows of a leaf, so that no single row makes a prediction. */
const LEAST_ROWS = 3

/** Limits a tree to 256 leaves, and so limits the time of growing it. */
const MOST_DEPTH = 8

/** The fewest thresholds that a split tries. With a single one, a tree over one feature would often stop far too early. */
const LEAST_TRIES = 8

interface Split {
  readonly feature: number
  readonly threshold: number
}

/** A leaf lists the indices of its rows, whose targets the caller averages. */
export type Tree = { readonly leaf: readonly number[] } | (Split & { readonly below: Tree; readonly above: Tree })

export function growTree(rows: readonly Features[], targets: readonly number[], random: Pick<Random, 'uniform'>): Tree {
  /** Tries at least one random threshold for each feature, and returns the one that removes the most squared error. */
  function bestSplit(members: readonly number[]): Split | null {
    const mean = members.reduce((sum, row) => sum + targets[row]!, 0) / members.length
    let [best, mostRemoved] = [null as Split | null, 0]
    const features = rows[0]!.length
    for (let tried = 0; tried < Math.max(features, LEAST_TRIES); tried++) {
      const feature = tried % features
      let [low, high, count, deviation] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, 0, 0]
      for (const row of members) {
        low = Math.min(low, rows[row]![feature]!)
        high = Math.max(high, rows[row]![feature]!)
      }
      const threshold = low + random.uniform() * (high - low)
      for (const row of members) {
        if (rows[row]![feature]! > threshold) continue
        count++
        deviation += targets[row]! - mean
      }
      if (Math.min(count, members.length - count) < LEAST_ROWS) continue
      const removed = (deviation * deviation) / (count * (members.length - count))
      if (removed > mostRemoved) [best, mostRemoved] = [{ feature, threshold }, removed]
    }
    return best
  }

  function grow(members: readonly number[], depth: number): Tree {
    const split = depth < MOST_DEPTH && members.length >= 2 * LEAST_ROWS ? bestSplit(members) : null
    if (split === null) return { leaf: members }
    const isAbove = (row: number): boolean => rows[row]![split.feature]! > split.threshold
    const [below, above] = [members.filter((row) => !isAbove(row)), members.filter(isAbove)]
    return { ...split, below: grow(below, depth + 1), above: grow(above, depth + 1) }
  }

  return grow([...rows.keys()], 0)
}

/** The rows in the leaf that `features` reach. */
export function leafOf(tree: Tree, features: Features): readonly number[] {
  if ('leaf' in tree) return tree.leaf
  return leafOf(features[tree.feature]! > tree.threshold ? tree.above : tree.below, features)
}
