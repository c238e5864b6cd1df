/** The sides of `worth` that have guests, each beside the same swarm of trusted peers, and the tables that compare them. */
import { ATTACK_KINDS } from '../../../src/sim/hostile/kinds.ts'
import { markdownTable } from '../runner/report.ts'
import { mean } from '../runner/statistics.ts'
import type { Flags } from '../runner/study.ts'
import type { WorthRun } from './measure.ts'
import { difference, overSeeds, type Scored, scoreOf, shown, signed } from './yardstick.ts'

type Side = Partial<WorthRun> & { readonly peers: number }

const scenario = (step: object): Flags => ({ scenario: JSON.stringify([step]) })

const TWO = { peers: 2, times: 8, pace: 4 }
const THREE = { peers: 3, times: 8, pace: 8 / 3 }
export const EIGHT = { peers: 8, times: 8 }

/** Swarms that make 8 S together. */
const TRUSTED: Readonly<Record<string, Side>> = {
  'two-8S': TWO,
  'three-8S': THREE,
  eight: EIGHT,
  late: { ...TWO, flags: scenario({ at: '0s', do: 'crash', peers: 1, for: '20s' }) },
  paused: { ...THREE, lastPeer: 'pauses' },
  slow: { ...THREE, pace: 4, flags: { slow: '1:10' } },
  fast: { ...THREE, pace: 7, flags: scenario({ at: '0s', do: 'slow', peers: '0-1', times: 10 }) },
  levels: { ...TWO, lastPeer: 'other level' },
}

function ofGuests(side: Side): Side {
  return { ...side, flags: { ...side.flags, guests: String(side.peers - 1) } }
}

export const GUEST_SIDES: Readonly<Record<string, Side>> = {
  ...TRUSTED,
  ...Object.fromEntries(Object.entries(TRUSTED).map(([name, side]) => [`${name}-guests`, ofGuests(side)])),
  'faulty-guest': { ...ofGuests(TWO), lastPeer: 'wrong sign' },
  ...Object.fromEntries(ATTACK_KINDS.map((kind) => [kind, { ...EIGHT, liars: 2, flags: { hostile: `2:${kind}` } }])),
}

/** The tables for which `runs` has the sides. */
export function guestTables(runs: readonly Scored[]): string[] {
  const sides = Map.groupBy(runs, ({ side }) => side)
  return [...honestTable(sides), ...liarsTable(sides)]
}

function honestTable(sides: ReadonlyMap<string, readonly Scored[]>): string[] {
  const rows = Object.keys(TRUSTED).flatMap((name) => {
    const [trusted, guests] = [sides.get(name), sides.get(`${name}-guests`)]
    if (!trusted || !guests) return []
    const leftOut = mean(guests.map((run) => run.leftOut ?? 0))
    const warned = guests.filter((run) => run.warned).length
    const scores = [shown(overSeeds(trusted, scoreOf)), signed(difference(guests, trusted))]
    return [[name, ...scores, `${(100 * leftOut).toFixed(1)} %`, `${warned} of ${guests.length}`]]
  })
  const columns = ['swarm', 'trusted peers', 'change with guests', 'messages left out', 'runs with a warning']
  return rows.length === 0 ? [] : [markdownTable(columns, rows)]
}

/** Each cell is the share that eight peers keep of their gain over one of them alone. */
function liarsTable(sides: ReadonlyMap<string, readonly Scored[]>): string[] {
  const [alone, honest] = [sides.get('1S'), sides.get('eight')]
  const kinds = ATTACK_KINDS.filter((kind) => sides.has(kind))
  if (!alone || !honest || kinds.length === 0) return []
  const tasks = [...new Set(honest.map(({ task }) => task))]
  const kept = (kind: string, some: readonly string[]): string => {
    const within = (runs: readonly Scored[]): Scored[] => runs.filter(({ task }) => some.includes(task))
    const gain = difference(within(honest), within(alone)).mean
    const change = difference(within(sides.get(kind)!), within(honest))
    return `${(1 + change.mean / gain).toFixed(2)} ± ${(change.error / gain).toFixed(2)}`
  }
  const rows = kinds.map((kind) => [kind, ...tasks.map((task) => kept(kind, [task])), kept(kind, tasks)])
  return [markdownTable(['attack', ...tasks, 'all'], rows)]
}
