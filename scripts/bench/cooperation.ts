/**
 * Real peers at 400 steps a second each, with no budget: the seconds from the start of the first process until the creator's policy sustains
 * a return, and its return after `steps` in all. The others start once the creator has printed its command. With `churn`, every 10 s the
 * oldest joiner freezes, as a laptop that is closed, and a new one starts. Four peers overload two cores, so the side `auto-slowed` runs
 * their clocks, and counts its seconds, at a third of real time. Run `npm run build` first.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { BUILT, inCheckout } from './measures/command.ts'
import { slowed, withDaemons } from './measures/daemons.ts'
import { judged, recordedReplicas, type WallTimeRun } from './measures/wall-time.ts'
import type { Study } from './runner/study.ts'

const CHURN_MS = 10_000
const LOOK_MS = 500
const GOSSIP = { cooperation: 'gossip' }

export const study: Study<WallTimeRun & { readonly churn?: true; readonly before?: string; readonly slower?: number }> = {
  setup: {
    ...{ algo: 'ppo', env: inCheckout('scripts/bench/tasks/arm.ts'), peers: 4 },
    ...{ steps: 48_000, evalEvery: 512, episodes: 24, threshold: -24 },
    flags: { 'set.maxStepsPerSecond': '400', 'set.horizonOpen': 'true' },
  },
  sides: {
    one: { peers: 1 },
    auto: {},
    gossip: { flags: GOSSIP },
    'auto-churn': { churn: true },
    'gossip-churn': { churn: true, flags: GOSSIP },
    'auto-slowed': { slower: 3 },
    before: { before: '' },
  },
  seeds: { first: 1, count: 5 },
  figure: { name: 'seconds', better: 'lower' },
  async measure({ churn, before, slower = 1, ...run }) {
    const flags = { algo: run.algo, 'eval-every': String(run.evalEvery / run.peers), ...run.flags }
    const launcher = inCheckout('scripts/bench/measures/recorder.ts', before)
    const daemons = { ...run, flags, launcher, joiner: inCheckout(BUILT, before), prefixes: Array(run.peers).fill(slowed(slower)) }
    const beganMs = Date.now()
    const { replicas, ...figures } = await withDaemons({ ...daemons, waits: false }, async (all, add) => {
      const [creator] = all
      const startedMs = Date.now()
      let frozen = 0
      try {
        while ((await creator.status()).swarm!.steps < run.steps) {
          await sleep(LOOK_MS)
          if (!churn || Date.now() - startedMs < (frozen + 1) * CHURN_MS) continue
          all[++frozen]!.signal('SIGSTOP')
          add()
        }
      } finally {
        for (const daemon of all.slice(1, frozen + 1)) daemon.signal('SIGKILL')
      }
      const seconds = { startSeconds: (startedMs - beganMs) / slower / 1_000, allSeconds: (Date.now() - beganMs) / slower / 1_000 }
      await all.at(-1)!.joinCommand()
      return { replicas: await recordedReplicas(creator.dataDir), ...seconds }
    })
    const { seconds, finalReturn } = await judged(run, replicas, beganMs)
    return { figures: { seconds: seconds! / slower, finalReturn: finalReturn!, ...figures } }
  },
}
