/**
 * Whether real peers stay in their groups while each has more connections than it keeps. They are paced to fit on two cores. Once all are members, or after `limit`
 * seconds, they are watched for `limit` seconds: `missed` counts the members that any of them lost meanwhile.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { withDaemons } from './measures/daemons.ts'
import type { Run, Study } from './runner/study.ts'

const LOOK_MS = 5_000
/** Snapshots of 24 peers at the usual five rounds a second would fill two cores. */
const PACED = { 'set.maxStepsPerSecond': '8', 'set.minPeriodMs': '20000' }
const SMALL = { 'set.layers': '8', 'set.epochs': '1', 'set.environments': '1', 'set.rolloutLength': '256', 'set.batchSize': '256' }

export const study: Study<Run<'env' | 'peers' | 'flags' | 'limit'>> = {
  setup: { env: 'Acrobot-v1', limit: 120, flags: { algo: 'ppo', outer: 'rounds', ...PACED, ...SMALL } },
  sides: { crowd: {} },
  peers: [24],
  seeds: { first: 1, count: 1 },
  figure: { name: 'missed', better: 'lower' },
  measure: (run) =>
    withDaemons(run, async (all) => {
      const look = async () => {
        const statuses = await Promise.all(all.map((daemon) => daemon.status()))
        const sizes = statuses.flatMap(({ group }) => (group?.times ? group.peers : []))
        const missed = statuses.reduce((sum, { counters }) => sum + counters.groupMissed!, 0)
        return { missed, members: sizes.length, largest: Math.max(1, ...sizes) }
      }
      // While they all connect, a peer may be too busy to answer.
      const areMembers = async () => (await look().catch(() => null))?.members === all.length
      for (let ms = 0; ms < 1_000 * run.limit && !(await areMembers()); ms += LOOK_MS) await sleep(LOOK_MS)
      const before = await look()
      await sleep(1_000 * run.limit)
      const after = await look()
      return { figures: { ...after, missed: after.missed - before.missed, membersBefore: before.members } }
    }),
}
