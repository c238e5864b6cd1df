/** Terminal text for the results of an evaluation in a game. */
import type { GameResults, Outcomes } from '../../learn/evaluate/results.ts'
import { count, mean, percent } from '../../observe/format.ts'
import { table } from '../../observe/terminal/table.ts'

/** With at most this many distinct games, an evaluation has only repeated the same game for each combination of seat and first mover. */
const REPEATED_GAMES = 4

/** A table with a row for each seat and one for both, whose mean return is `overall`. The exploitability follows if it is known. */
export function seatLines(games: GameResults, overall: number): string[] {
  const row = (label: string, { wins, draws, losses }: Outcomes, returned: number | null) => {
    const all = wins + draws + losses
    return [label, ...[wins, draws, losses].map((n) => (all === 0 ? '-' : `${count(n)} (${percent(n / all)})`)), mean(returned)]
  }
  const rows = [...games.seats.map((seat, player) => row(`player ${player}`, seat, seat.mean)), row('both', games, overall)]
  const lines = table([['SEAT', 'WINS', 'DRAWS', 'LOSSES', 'RETURN'], ...rows], [false, true, true, true, true])
  const exact = games.exploitability === undefined ? [] : [`exploitability ${games.exploitability.toFixed(3)} (exact; 0 at an equilibrium)`]
  return [...lines, ...exact].map((line) => `  ${line}`)
}

/** A warning if the evaluation repeated the same few games, or else null. */
export function repeatedText({ distinctGames }: GameResults, episodes: number): string | null {
  if (distinctGames > REPEATED_GAMES || episodes <= 2 * distinctGames) return null
  return `Only ${distinctGames} of the ${count(episodes)} games differ, because both players always make the same moves; sample the policy's actions, or choose an opponent that varies its moves.`
}
