/**
 * Turns a saved policy's normalising stages back into the statistics of its wrappers. It is the inverse of `normalisations` in
 * policy-facts.ts.
 */

import { emptyNormalisers } from '../envs/wrappers/wrap.ts'
import type { ActingReplica } from '../learn/evaluate/episode-runner.ts'
import type { ObservationStage, PolicyFacts, PolicyFile } from '../ports/policy.ts'
import type { Normaliser } from '../ports/replica.ts'

/**
 * The mean and variance of the samples that a normalising wrapper has seen. For a table, a sample consists of the number of rows and each
 * column's sum and sum of squares (envs/contract/columns.ts).
 */
interface Statistics {
  readonly mean: readonly number[]
  readonly variance: readonly number[]
}

type Placed = Statistics & { readonly from: number }

/** Turns a policy file into a replica for evaluation. Evaluation reads only a normaliser's mean and variance, so a count of 1 is enough. */
export function replicaOf({ facts, parameters }: PolicyFile): ActingReplica {
  return { parameters, normalisers: savedNormalisers(facts, 1) }
}

/**
 * The policy's observation statistics as normalisers of `count` samples each. The normalisers of rewards are left empty, because they
 * affect neither the network's input nor unnormalised returns.
 */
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
    // The file does not say how many rows a Sequence usually had, so one row is assumed. That affects only how much weight these statistics
    // have in further training.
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

/**
 * Converts the statistics of a table's columns to those of its samples. The samples' variances are set to 0, because they are never read.
 */
function ofTable(rows: number, { mean, variance }: Statistics): Statistics {
  const sums = [rows, ...mean.flatMap((middle, i) => [rows * middle, rows * (variance[i]! + middle * middle)])]
  return { mean: sums, variance: sums.map(() => 0) }
}
