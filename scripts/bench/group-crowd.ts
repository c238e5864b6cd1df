/**
 * Whether real peers stay in their groups while each has more connections than it keeps. Once all are members, or after `limit` seconds,
 * they are watched for `limit` seconds: `missed` counts the members that any of them lost meanwhile.
 *
 * The gossip of 24 peers alone fills two cores. So the side `slowed` runs their clocks at a third of real time, and takes three times as
 * long. Both sides make 8 steps a peer in a real second.
 */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { withDaemons } from './measures/daemons.ts'
import type { Run, Study } from './runner/study.ts'

const LOOK_MS = 5_000
const STEPS_PER_SECOND = 8
/** Fewer snapshots and heartbeats than usual. */
const CALM = { 'set.minPeriodMs': '20000', expect: '24' }
const SMALL = { 'set.layers': '8', 'set.epochs': '1', 'set.environments': '1', 'set.rolloutLength': '256', 'set.batchSize': '256' }

export const study: Study<Run<'env' | 'peers' | 'flags' | 'limit'> & { readonly slower?: number }> = {
  setup: { env: 'Acrobot-v1', limit: 120, flags: { algo: 'ppo', outer: 'rounds', ...CALM, ...SMALL } },
  sides: { crowd: {}, slowed: { slower: 3 } },
  peers: [24],
  seeds: { first: 1, count: 1 },
  figure: { name: 'missed', better: 'lower' },
  measure({ slower = 1, ...run }) {
    const flags = { ...run.flags, 'set.maxStepsPerSecond': String(slower * STEPS_PER_SECOND) }
    const slowed = ['env', `SLOW_CLOCK=${slower}`, `NODE_OPTIONS=--require "${join(import.meta.dirname, 'measures/slow-clock.cjs')}"`]
    const limitMs = 1_000 * slower * run.limit
    return withDaemons({ ...run, flags, prefixes: Array(run.peers).fill(slower === 1 ? [] : slowed) }, async (all) => {
      const look = async () => {
        const statuses = await Promise.all(all.map((daemon) => daemon.status()))
        const sizes = statuses.flatMap(({ group }) => (group?.times ? group.peers : []))
        const missed = statuses.reduce((sum, { counters }) => sum + counters.groupMissed!, 0)
        return { missed, members: sizes.length, largest: Math.max(1, ...sizes) }
      }
      // While they all connect, a peer may be too busy to answer.
      const areMembers = async () => (await look().catch(() => null))?.members === all.length
      for (let ms = 0; ms < limitMs && !(await areMembers()); ms += LOOK_MS) await sleep(LOOK_MS)
      const before = await look()
      await sleep(limitMs)
      const after = await look()
      return { figures: { ...after, missed: after.missed - before.missed, membersBefore: before.members } }
    })
  },
}
