/** A run's learning curves as rows, for `report --csv` and `--svg`. Pure functions only. */

import { SUCCESS_RATE } from '../charts/titles.js'
import { type Figure, standardError } from '../figure.ts'
import { overSwarmSteps } from './bands.ts'
import { evaluationsOf, returnPoints, statisticPoints } from './charts.ts'
import type { RunRecord } from './run-record.ts'
import type { PeerHistory, RunReport } from './run-report.ts'

export interface CurveRow {
  /** `training` is the mean of the last 100 training episodes, and `evaluation` has greedy actions. */
  readonly kind: 'training' | 'evaluation' | 'evaluation_sampled'
  /** The time on the axis of the report's record. */
  readonly seconds: number
  /** The peer's own steps. `totalSteps` are those of all peers at that time. */
  readonly steps: number
  readonly totalSteps: number
  readonly mean: number
  readonly standardError?: number | null
  readonly episodes?: number
  readonly successRate?: number | undefined
}

export interface PeerRows {
  readonly id: string
  readonly name: string | undefined
  readonly rows: readonly CurveRow[]
}

/**
 * The rows of each peer that has any, beginning with the peer whose record the report shows. Of a peer whose own record is not in the data
 * folder, only the training returns from its heartbeats are known.
 */
export function curveRows({ record, others = [], replica }: RunReport): PeerRows[] {
  if (record === null) return []
  const shown = {
    id: record.run?.peer ?? replica.peer ?? '',
    name: record.lastStatus?.status.peerName,
    record,
    secondsOf: (at: number) => at,
  }
  const recorded = [shown, ...others].map((peer) => ({ id: peer.id, name: peer.name, rows: ofRecord(peer) }))
  const heard = record.peers.all
    .filter(({ id }) => !recorded.some((peer) => peer.id === id && peer.rows.length > 0))
    .map(({ id, name, points }) => ({ id, name, rows: ofHeartbeats(record, points) }))
  return [...recorded, ...heard].filter(({ rows }) => rows.length > 0)
}

function ofRecord({ record, secondsOf }: PeerHistory): CurveRow[] {
  const inTotal = overSwarmSteps(record)
  const at = (seconds: number, steps: number) => ({ seconds: secondsOf(seconds), steps, totalSteps: inTotal([seconds, steps, 0])[1] })
  const successes = statisticPoints(record, SUCCESS_RATE)
  const training = returnPoints(record).map(
    ([seconds, steps, mean]): CurveRow => ({
      kind: 'training',
      ...at(seconds, steps),
      mean,
      successRate: successes.findLast(([then]) => then <= seconds)?.[2],
    }),
  )
  const evaluations = evaluationsOf(record).flatMap(({ seconds, steps, deterministic, stochastic, episodes, successRate, std = null }) => {
    const row = (kind: CurveRow['kind'], figure: Figure, more = {}): CurveRow[] =>
      figure.mean === null
        ? []
        : [{ kind, ...at(seconds, steps), mean: figure.mean, standardError: standardError(figure), episodes, ...more }]
    return [
      ...row('evaluation', { mean: deterministic, std, episodes }, { successRate }),
      ...row('evaluation_sampled', { mean: stochastic, std: null, episodes }),
    ]
  })
  return [...training, ...evaluations]
}

function ofHeartbeats(record: RunRecord, points: RunRecord['peers']['all'][number]['points']): CurveRow[] {
  const [inTotal, own] = [overSwarmSteps(record), returnPoints(record)]
  return points.map(([seconds, steps, mean]) => {
    const ownSteps = own.findLast(([then]) => then <= seconds)?.[1] ?? 0
    return { kind: 'training', seconds, steps, totalSteps: Math.max(steps, inTotal([seconds, ownSteps, 0])[1]), mean }
  })
}
