/** Terminal text about a run as a whole: its totals, its time, and a row for each of its peers with their standing warnings. */
import type { PeerDescription, RunDescription } from '../../ports/ledger.ts'
import { count, duration, mean, plural, terminalSafe } from '../format.ts'
import { table } from './table.ts'

/** The digits of a peer's id that stand for a peer without a name. */
const ID_DIGITS = 6

export function totalsText({ steps, stepsPerSecond }: Pick<RunDescription, 'steps' | 'stepsPerSecond'>): string {
  return `${plural(steps, 'step')}${stepsPerSecond === null ? '' : `, ${count(stepsPerSecond)}/s`}`
}

export function timeText({ seconds, secondsLeft }: RunDescription): string {
  return `${duration(seconds)} of training${secondsLeft === null ? '' : `, about ${duration(secondsLeft)} left`}`
}

/** `stateOf` may say more about a peer's state than its description does. `more` has rows for hosts without a peer. */
export function runTable(
  { peers }: RunDescription,
  stateOf = (peer: PeerDescription): string => peer.state,
  more: readonly (readonly [name: string, state: string])[] = [],
): string[] {
  const rows = peers.map((peer) => {
    const { trusted, steps, returnMean, stepsPerSecond } = peer
    return [`${labelOf(peer)}${trusted ? '' : ' (guest)'}`, stateOf(peer), count(steps), mean(returnMean), count(stepsPerSecond)]
  })
  const all = [['PEER', 'STATE', 'STEPS', 'RETURN', 'STEPS/S'], ...rows, ...more.map((row) => [...row, '-', '-', '-'])]
  return table(
    all.map((row) => row.map(terminalSafe)),
    [false, false, true, true, true],
  )
}

export function warningLines({ peers }: RunDescription): string[] {
  return peers.flatMap((peer) => peer.warnings.map(({ message }) => terminalSafe(`warning: peer ${labelOf(peer)}: ${message}`)))
}

function labelOf({ name, id }: PeerDescription): string {
  return name ?? id!.slice(-ID_DIGITS)
}
