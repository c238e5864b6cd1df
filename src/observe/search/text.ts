/** Text about a hyperparameter search, shared by the terminal, the dashboard and the report. A `member` in the code is a candidate. */
import type { Copy, SearchStatus } from '../../ports/search.ts'
import type { SearchSpace, SearchValues } from '../../ports/search-space.ts'
import type { PeerStatus } from '../events.ts'
import { count, mean, peerLabel, plural, terminalSafe } from '../format.ts'

export type NameOf = (peer: string) => string | undefined

/** Returns a lookup of peer names by id, for this peer and the others. */
export function namesIn({ peer, peerName, peers, launched = [] }: PeerStatus): NameOf {
  return (id) => (id === peer ? peerName : [...peers, ...launched].find((other) => other.id === id && other.name !== undefined)?.name)
}

/** A candidate's label such as "atlas/2": its peer, and its number on that peer. */
export function candidateLabel(peer: string, member: number, nameOf: NameOf): string {
  return terminalSafe(`${peerLabel({ id: peer, name: nameOf(peer) })}/${member}`)
}

/** Formats a value as `--set` accepts it: 0.0003 -> "3e-4", 0.9993 -> "0.9993". */
export function valueText(value: number | undefined): string {
  if (value === undefined) return '-'
  const rounded = Number(value.toPrecision(6))
  return rounded !== 0 && Math.abs(rounded) < 0.001 ? rounded.toExponential() : String(rounded)
}

/** "epochs 2..10, learningRate 1e-5..0.01" */
export function spaceText(space: SearchSpace): string {
  return Object.entries(space)
    .map(([name, { low, high }]) => `${terminalSafe(name)} ${valueText(low)}..${valueText(high)}`)
    .join(', ')
}

/** Sorts by score, best first. Candidates without a score come last. */
export function bestFirst<T>(members: readonly T[], score: (member: T) => number | null): T[] {
  return members.toSorted((a, b) => (score(b) ?? -Number.MAX_VALUE) - (score(a) ?? -Number.MAX_VALUE))
}

export function latestScore({ scores }: SearchStatus['members'][number]): number | null {
  return scores.at(-1)?.mean ?? null
}

/** A row of headings, then one row per candidate, best first. */
export function candidateRows({ space, members }: SearchStatus, nameOf: NameOf): string[][] {
  const names = Object.keys(space)
  const rows = bestFirst(members, latestScore).map((one) => [
    candidateLabel(one.peer, one.member, nameOf),
    mean(latestScore(one)),
    count(one.steps),
    ...names.map((name) => valueText(one.values[name])),
  ])
  return [['CANDIDATE', 'SCORE', 'STEPS', ...names.map(terminalSafe)], ...rows]
}

/** Why a candidate copied another. */
export function reasonText({ reason, score, fromScore }: Copy): string {
  if (reason === 'behind') return `mean return ${mean(fromScore)} against its own ${mean(score)}`
  return reason === 'diverged' ? 'it had diverged' : 'it is new'
}

/** "epochs 4, learningRate 3e-4" */
function valuesText(values: SearchValues): string {
  return Object.entries(values)
    .map(([name, value]) => `${terminalSafe(name)} ${valueText(value)}`)
    .join(', ')
}

export function copyText(copy: Copy, nameOf: NameOf): string {
  const [to, from] = [candidateLabel(copy.peer, copy.member, nameOf), candidateLabel(copy.fromPeer, copy.fromMember, nameOf)]
  const source = from === to ? 'its own earlier state' : from
  return `candidate ${to} copied ${source} at ${plural(copy.fromSteps, 'step')} (${reasonText(copy)}); now ${valuesText(copy.values)}`
}
