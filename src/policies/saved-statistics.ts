/** Turns a saved policy's normalising stages back into the statistics of its wrappers. It is the inverse of `normalisations` in policy-facts.ts. */

import { emptyNormalisers } from '../envs/wrappers/wrap.ts'
import type { ActingReplica } from '../learn/evaluate/episode-runner.ts'
import type { ObservationStage, PolicyFacts, PolicyFile } from '../ports/policy.ts'
import type { Normaliser } from '../ports/replica.ts'

/** The mean and variance of a wrapper's samples. For a table, those hold its number of rows and its columns' sums (envs/wrappers/columns.ts). */
interface Statistics {
  readonly mean: readonly number[]
  readonly variance: readonly number[]
}

type Placed = Statistics & { readonly from: number }

/** Evaluation reads only the mean and the variance of a normaliser, so a count of 1 is enough. */
export function replicaOf({ facts, parameters }: PolicyFile): ActingReplica {
  return { parameters, normalisers: savedNormalisers(facts, 1) }
}

/** The observation statistics, weighted as `count` samples. Those of rewards are empty: they affect neither the input nor raw returns. */
export function savedNormalisers({ observe, wrappers }: PolicyFacts, count: number): Normaliser[] {
  const saved = statisticsIn(observe)
  return wrappers.flatMap(({ id }) => {
    const own = id === 'normaliseObservations' ? saved.shift() : undefined
    if (own === undefined) return emptyNormalisers(id)
    return { count, mean: Float64Array.from(own.mean), m2: Float64Array.from(own.variance, (variance) => variance * count) }
  })
}

/** One entry for each wrapper `normaliseObservations`, innermost first. */
export function statisticsIn(observe: readonly ObservationStage[]): Statistics[] {
  const wrappers: Placed[][] = []
  for (const stage of observe) {
    if (stage.kind === 'normalise') wrappers.push(runsOf(stage))
    if (stage.kind !== 'normaliseRows') continue
    if (wrappers.at(-1)?.some(({ from }) => from === stage.from) ?? true) wrappers.push([])
    // The file does not say how many rows were usual. Only the weight of these statistics in further training depends on that.
    wrappers.at(-1)!.push({ from: stage.from, ...ofTable(1, stage) })
  }
  return wrappers.map((runs) => {
    runs.sort((one, other) => one.from - other.from)
    return { mean: runs.flatMap(({ mean }) => mean), variance: runs.flatMap(({ variance }) => variance) }
  })
}

function runsOf({ mean, variance, runs = [{ from: 0, size: mean.length }] }: Extract<ObservationStage, { kind: 'normalise' }>): Placed[] {
  let at = 0
  return runs.map(({ from, size, columns }) => {
    const own = { mean: mean.slice(at, at + (columns ?? size)), variance: variance.slice(at, at + (columns ?? size)) }
    at += size
    return { from, ...(columns === undefined ? own : ofTable(size / columns, own)) }
  })
}

/** Only the means of a table's samples are ever read. */
function ofTable(rows: number, { mean, variance }: Statistics): Statistics {
  const sums = [rows, ...mean.flatMap((middle, i) => [rows * middle, rows * (variance[i]! + middle * middle)])]
  return { mean: sums, variance: sums.map(() => 0) }
}
