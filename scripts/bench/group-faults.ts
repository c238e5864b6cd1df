/**
 * Three real processes that average gradients, the third in another network namespace. Once they are a group, it is killed, paused or cut off for 10 s;
 * or it is three times slower from the start. Figures are the creator's after `steps` in all. It needs root.
 */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { grapevine } from './measures/command.ts'
import { withDaemons } from './measures/daemons.ts'
import { LISTEN, withNamespaces } from './measures/namespaces.ts'
import type { Run, Study } from './runner/study.ts'

const STEPS_PER_SECOND = 900
const FAULT_MS = 10_000
const LOOK_MS = 500

export const study: Study<Run<'env' | 'steps'> & { readonly fault?: 'kill' | 'pause' | 'cut' | 'slow' }> = {
  setup: { env: join(import.meta.dirname, 'tasks/acrobot.ts'), steps: 80_000 },
  sides: { none: {}, killed: { fault: 'kill' }, paused: { fault: 'pause' }, cut: { fault: 'cut' }, slow: { fault: 'slow' } },
  seeds: { first: 1, count: 1 },
  figure: { name: 'greedy', better: 'higher' },
  measure: ({ env, steps, seed, fault }) =>
    withNamespaces(({ prefix, setLink }) => {
      const flags = { ...LISTEN, 'set.horizonSteps': String(steps) }
      const suffixes = [1, 1, fault === 'slow' ? 3 : 1].map((times) => [`--set=maxStepsPerSecond=${STEPS_PER_SECOND / times}`])
      return withDaemons({ env, seed, peers: 3, flags, prefixes: [0, 0, 1].map(prefix), suffixes }, async ([creator, , third]) => {
        while ((await creator.status()).group?.peers !== 3 || !(await creator.status()).group?.times) await sleep(LOOK_MS)
        if (fault === 'kill' || fault === 'pause') third!.signal(fault === 'kill' ? 'SIGKILL' : 'SIGSTOP')
        if (fault === 'cut') setLink('down')
        await sleep(FAULT_MS)
        const peersMeanwhile = (await creator.status()).group?.peers ?? 1
        if (fault === 'pause') third!.signal('SIGCONT')
        setLink('up')
        while ((await creator.status()).swarm!.steps < steps) await sleep(LOOK_MS)
        const { group, counters } = await creator.status()
        grapevine('stop', '--data-dir', creator.dataDir)
        const greedy = grapevine('eval', creator.dataDir, '--env', env, '--episodes', 100, '--deterministic').at(-1).mean
        return { figures: { greedy, peersMeanwhile, peers: group?.peers ?? 1, share: group?.share ?? 1, missed: counters.groupMissed! } }
      })
    }),
}
