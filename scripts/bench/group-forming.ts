/**
 * How soon slow, real peers of a run of 1M steps are one group. Three start together, and have met once the creator lists the others. A
 * fourth starts a minute later. `paceShare` is the steps of that minute over those that the pace allows. For an environment that waits, the
 * pace is one step for each wait, as if nothing else took time. `pause` is the longest time in which a peer's steps did not rise; a learner
 * reports them once a second. The tasks that wait need Gymnasium.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { PeerStatus } from '../../src/observe/events.ts'
import { inCheckout } from './measures/command.ts'
import { type Daemon, withDaemons } from './measures/daemons.ts'
import type { Run, Study } from './runner/study.ts'

const PEERS = 3
const LOOK_MS = 500
const WATCHED_SECONDS = 60

type FormingRun = Run<'env' | 'flags'> & { readonly pace: number; readonly before?: string }

const paced = (pace: number): Partial<FormingRun> => ({
  pace,
  env: inCheckout('scripts/bench/tasks/arm.ts'),
  flags: { 'set.maxStepsPerSecond': String(pace) },
})
const waiting = (pace: number): Partial<FormingRun> => ({
  pace,
  env: inCheckout('scripts/bench/tasks/slow_cartpole.py'),
  flags: { 'set.env.seconds': String(1 / pace), 'set.env.processes': '1' },
})

export const study: Study<FormingRun> = {
  setup: { flags: { algo: 'ppo', 'set.horizonSteps': '1000000', 'set.horizonCounts': 'total' } },
  tasks: { paced40: paced(40), paced400: paced(400), waiting40: waiting(40), waiting400: waiting(400) },
  sides: { now: {}, before: { before: '' } },
  seeds: { first: 1, count: 1 },
  figure: { name: 'formed', better: 'lower' },
  measure({ pace, before, ...run }) {
    const launcher = inCheckout('src/cli/grapevine.cjs', before)
    return withDaemons({ ...run, launcher, peers: PEERS, waits: false }, async (all, add) => {
      const together = await watch(all, () => false)
      await add().joinCommand()
      const late = await watch(all, isOneGroup)
      const [first, last] = [together[0]!, together.at(-1)!]
      const steps = ({ statuses }: Look): number => statuses.reduce((sum, status) => sum + status.steps, 0)
      const figures = {
        formed: together.find(isOneGroup)?.seconds ?? Infinity,
        lateIn: late.find(isOneGroup)?.seconds ?? Infinity,
        paceShare: (steps(last) - steps(first)) / (last.seconds * PEERS * pace),
        pause: Math.max(longestPause(together), longestPause(late)),
        shownSpeedup: Math.max(...together.map(({ statuses }) => statuses[0]!.group?.speedup?.factor ?? 0)),
        trainingReturn: last.statuses[0]!.returnMean ?? Number.NaN,
      }
      return { figures }
    })
  },
}

interface Look {
  /** Since the peers met. */
  readonly seconds: number
  readonly statuses: readonly PeerStatus[]
}

function isOneGroup({ statuses }: Look): boolean {
  return statuses.every(({ group }) => group?.peers === statuses.length)
}

async function watch(all: readonly Daemon[], isOver: (look: Look) => boolean): Promise<Look[]> {
  while ((await all[0]!.status()).peers.length < all.length - 1) await sleep(LOOK_MS)
  const metMs = performance.now()
  const looks: Look[] = []
  for (;;) {
    const look = { statuses: await Promise.all(all.map((daemon) => daemon.status())), seconds: (performance.now() - metMs) / 1_000 }
    looks.push(look)
    if (look.seconds >= WATCHED_SECONDS || isOver(look)) return looks
    await sleep(LOOK_MS)
  }
}

function longestPause(looks: readonly Look[]): number {
  const since = (peer: number, steps: number): number => looks.find(({ statuses }) => statuses[peer]!.steps === steps)!.seconds
  return Math.max(...looks.flatMap(({ seconds, statuses }) => statuses.map(({ steps }, peer) => seconds - since(peer, steps))))
}
