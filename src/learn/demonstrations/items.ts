/**
 * Data augmentation for behaviour cloning. If a discrete action picks one of n items (jobs, machines, orders) and the observation describes
 * each item, their order may not matter, so one episode stands for many. This module guesses the item layouts that the spaces allow.
 * clone.ts keeps a guess only if it predicts held-out episodes better.
 */
import { sizeOf } from '../../envs/contract/spaces.ts'
import { spansOf } from '../../envs/contract/spans.ts'
import type { Demonstration } from '../../ports/demonstrations.ts'
import type { SeededRandom } from '../../util/random.ts'
import type { Spaces } from './read.ts'

/** For each item, the elements of an observation that describe it. */
export type Items = readonly (readonly number[])[]

/** Fewer items than this have too few permutations to help. */
const LEAST_ITEMS = 3

/** The limits on all shuffled copies together, in steps and in observation floats. */
const COPIES = { steps: 30_000, floats: 8_000_000 }

/**
 * The possible layouts: every vector part is a table with one row per item, or with one column per item, and leftover values come last.
 * Empty if the limits leave room for fewer than two copies.
 */
export function itemGuesses({ observationSpace, actionSpace }: Spaces, episodes: readonly Demonstration[]): Items[] {
  if (actionSpace.kind !== 'discrete' || actionSpace.n < LEAST_ITEMS || copiesOf(episodes, sizeOf(observationSpace)) < 2) return []
  const { n } = actionSpace
  const tables = spansOf(observationSpace).filter(({ kind, size }) => kind === 'vector' && size >= n)
  const guess = (place: (item: number, feature: number, features: number) => number): Items =>
    Array.from({ length: n }, (_, item) =>
      tables.flatMap(({ from, size }) => {
        const length = Math.floor(size / n)
        return Array.from({ length }, (_, feature) => from + place(item, feature, length))
      }),
    )
  const [rows, columns] = [guess((item, feature, features) => item * features + feature), guess((item, feature) => feature * n + item)]
  return tables.length === 0 ? [] : String(rows) === String(columns) ? [rows] : [rows, columns]
}

/** Copies of the episodes, each with its items in a random order. `size` is the number of values in an observation. */
export function shuffledCopies(episodes: readonly Demonstration[], size: number, items: Items, random: SeededRandom): Demonstration[] {
  const original = new Float32Array(size)
  const n = items.length
  const shuffled = (episode: Demonstration): Demonstration => {
    const order: number[] = []
    for (let item = 0; item < n; item++) order.splice(random.below(item + 1), 0, item)
    const source = Int32Array.from({ length: size }, (_, i) => i)
    for (const [place, item] of order.entries()) for (const [k, i] of items[place]!.entries()) source[i] = items[item]![k]!
    return {
      ...episode,
      observe(step, into, row) {
        episode.observe(step, original, 0)
        for (let i = 0; i < size; i++) into[row * size + i] = original[source[i]!]!
      },
      actions: episode.actions.map((action) => order.indexOf(action)),
      masks: episode.masks?.map((_, i, all) => all[i - (i % n) + order[i % n]!]!) ?? null,
    }
  }
  return Array.from({ length: copiesOf(episodes, size) }, () => episodes.map(shuffled)).flat()
}

export function stepsOf(episodes: readonly Demonstration[]): number {
  return episodes.reduce((sum, { rewards }) => sum + rewards.length, 0)
}

function copiesOf(episodes: readonly Demonstration[], size: number): number {
  return Math.floor(Math.min(COPIES.steps, COPIES.floats / size) / stepsOf(episodes))
}
