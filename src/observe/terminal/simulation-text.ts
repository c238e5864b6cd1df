/** The terminal output of a simulation: the progress line, and the table at the end. */
import { compact, count, distance, duration, mean, plural } from '../format.ts'

/** A simulation's curves, with one point for the start and one after each round. */
export interface SimulationCurves {
  readonly virtualSeconds: readonly number[]
  readonly consensusDistance: readonly number[]
  readonly returnMean: readonly (number | null)[]
  readonly bytes: readonly number[]
  readonly steps: readonly number[]
}

export interface SimulationProgress {
  readonly round: number
  readonly rounds: number
  readonly curves: SimulationCurves
  readonly elapsedMs: number
  readonly columns: number
  /** Whether to draw a progress bar, as in a terminal. */
  readonly bar: boolean
  /** True in a hyperparameter search. The distance between the peers' weights is then not shown, because they are meant to differ. */
  readonly searches?: boolean
}

const BAR_WIDTH = 20

export function simulationLine({ round, rounds, curves, elapsedMs, columns, bar, searches }: SimulationProgress): string {
  const filled = Math.round((BAR_WIDTH * round) / rounds)
  const leftSeconds = round === 0 ? null : ((elapsedMs / round) * (rounds - round)) / 1_000
  const parts = [
    ...(bar ? [`${'█'.repeat(filled)}${'░'.repeat(BAR_WIDTH - filled)}`] : []),
    `round ${count(round)} of ${count(rounds)}`,
    ...returnPart(curves),
    ...(searches ? [] : [`weights ${distance(last(curves.consensusDistance))} apart`]),
    ...(leftSeconds === null ? [] : [`${duration(leftSeconds)} left`]),
  ]
  const line = parts.join('  ')
  return bar ? line.slice(0, Math.max(0, columns - 1)) : line
}

export interface SimulationOutcome {
  readonly nodes: number
  readonly rounds: number
  readonly seed: number
  readonly meanDrift: number | null
  readonly returns: readonly (number | null)[]
  readonly digest: string
}

/** How the honest peers reacted to the attackers. */
export interface AttackersNoticed {
  readonly kind: string
  readonly count: number
  /** The snapshots or changes that honest peers refused. */
  readonly refused: number
  /** The number of the attackers' parameter deltas that honest peers left out of their averages. */
  readonly leftOut?: number
  /** The number of honest peers that muted at least one peer, that is, ignored it because too many of its messages were refused. */
  readonly mutedBy: number
}

/** The lines of the table at the end of a simulation. `attackers` is null if there were none. */
export function simulationTable(
  summary: SimulationOutcome,
  curves: SimulationCurves,
  elapsedMs: number,
  attackers: AttackersNoticed | null = null,
  searches = false,
): string[] {
  const seconds = last(curves.virtualSeconds)
  const returns = summary.returns.filter((value) => value !== null)
  const rows: [string, string][] = [
    ['swarm', `${plural(summary.nodes, 'peer')}, ${plural(summary.rounds, 'round')}, seed ${summary.seed}`],
    ...(attackers === null ? [] : [['attackers', attackersOf(attackers, summary.nodes)] satisfies [string, string]]),
    ['time', `${duration(seconds)} of virtual time in ${duration(elapsedMs / 1_000)}`],
    ...(last(curves.steps) === 0 ? [] : [['steps', `${count(last(curves.steps))} in all`] satisfies [string, string]]),
    ...(returns.length === 0
      ? []
      : [
          [
            'mean return',
            `${mean(last(curves.returnMean))} (peers ${mean(Math.min(...returns))} to ${mean(Math.max(...returns))})`,
          ] satisfies [string, string],
        ]),
    ...(searches ? [] : [['weights', distancesOf(curves)] satisfies [string, string]]),
    ...(summary.meanDrift === null ? [] : [['mean drift', distance(summary.meanDrift)] satisfies [string, string]]),
    ['sent', `${compact(last(curves.bytes))} bytes`],
    ['digest', summary.digest],
  ]
  return rows.map(([name, value]) => `${name.padEnd(12)} ${value}`)
}

function attackersOf({ kind, count: attackers, refused, leftOut, mutedBy }: AttackersNoticed, nodes: number): string {
  const dropped = leftOut ? `${plural(leftOut, 'change')} left out and ${count(refused)}` : plural(refused, 'message')
  return `${count(attackers)} (${kind}): ${dropped} refused, muted by ${count(mutedBy)} of ${plural(nodes - attackers, 'honest peer')}`
}

function distancesOf({ steps, consensusDistance }: SimulationCurves): string {
  if (last(steps) === 0 && consensusDistance.every((value) => value === 0))
    return 'identical, because no peer learns and all began equal; see --init independent'
  return `differ between peers by ${distance(consensusDistance[0]!)} at the start, and by ${distance(last(consensusDistance))} at the end`
}

function returnPart(curves: SimulationCurves): string[] {
  const value = last(curves.returnMean)
  return value === null ? [] : [`return ${mean(value)}`]
}

function last<T>(values: readonly T[]): T {
  return values.at(-1)!
}
