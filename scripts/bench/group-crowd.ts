/**
 * How soon a crowd of real peers is in groups, and whether they stay there while each has more connections than it keeps. `seconds` count
 * from the last peer's start, on the peers' clocks, and are infinite after twice `limit`. The peers are then watched for `limit` seconds:
 * `missed` counts the members that any of them lost meanwhile.
 *
 * The gossip of 24 peers alone fills two cores. So the side `slowed` runs their clocks at a third of real time, and takes three times as
 * long. Both sides make 8 steps a peer in a real second. Run `npm run build` first.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { BUILT, inCheckout } from './measures/command.ts'
import { slowed, withDaemons } from './measures/daemons.ts'
import type { Run, Study } from './runner/study.ts'

const LOOK_MS = 5_000
const STEPS_PER_SECOND = 8
/** Fewer snapshots and heartbeats than usual. */
const CALM = { 'set.minPeriodMs': '20000', expect: '24' }
const SMALL = { 'set.layers': '8', 'set.epochs': '1', 'set.environments': '1', 'set.rolloutLength': '256', 'set.batchSize': '256' }

export const study: Study<Run<'env' | 'peers' | 'flags' | 'limit'> & { readonly slower?: number }> = {
  setup: { env: 'Acrobot-v1', limit: 60, flags: { algo: 'ppo', outer: 'rounds', ...CALM, ...SMALL } },
  sides: { crowd: {}, slowed: { slower: 3 } },
  peers: [24],
  seeds: { first: 1, count: 1 },
  figure: { name: 'seconds', better: 'lower' },
  measure({ slower = 1, ...run }) {
    const flags = { ...run.flags, 'set.maxStepsPerSecond': String(slower * STEPS_PER_SECOND) }
    const limitMs = 1_000 * slower * run.limit
    return withDaemons(
      { ...run, flags, launcher: inCheckout(BUILT), waits: false, prefixes: Array(run.peers).fill(slowed(slower)) },
      async (all) => {
        const look = async () => {
          const statuses = await Promise.all(all.map((daemon) => daemon.status()))
          const sizes = statuses.flatMap(({ group }) => group?.peers ?? [])
          const missed = statuses.reduce((sum, { counters }) => sum + counters.groupMissed!, 0)
          return { missed, members: sizes.length, largest: Math.max(1, ...sizes), trainingReturn: statuses[0]!.returnMean ?? Number.NaN }
        }
        // While they all connect, a peer may be too busy to answer.
        const areMembers = async () => (await look().catch(() => null))?.members === all.length
        const startedMs = performance.now()
        let seconds = Infinity
        while (seconds === Infinity && performance.now() - startedMs < 2 * limitMs) {
          if (await areMembers()) seconds = (performance.now() - startedMs) / slower / 1_000
          else await sleep(LOOK_MS)
        }
        const before = await look()
        await sleep(limitMs)
        const after = await look()
        return { figures: { seconds, ...after, missed: after.missed - before.missed, membersBefore: before.members } }
      },
    )
  },
}
