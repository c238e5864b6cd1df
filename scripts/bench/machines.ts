/**
 * Real processes on courier, whose steps wait 2 ms: seconds from the first step, and from the command, until the mean of the last 100 training episodes
 * reaches the threshold. The final return is taken after --steps of all peers, and so is the memory of the creator with its workers.
 * Stable-Baselines3's PPO has a SubprocVecEnv of eight, with our hyperparameters or its defaults. It takes 15 minutes of idle cores.
 */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { withDaemons } from './measures/daemons.ts'
import { nextLine, requirePython } from './python/program.ts'
import { mean } from './runner/statistics.ts'
import type { Result, Run, Study } from './runner/study.ts'

const COURIER = join(import.meta.dirname, '../../test/support/courier/courier.py')
const LOOK_MS = 250

type MachinesRun = Run<'peers' | 'steps' | 'threshold' | 'python'> & { readonly workers?: string; readonly sb3?: 'ours' | 'defaults' }

export const study: Study<MachinesRun> = {
  setup: { peers: 1, steps: 30_000, threshold: 0.9, python: 'python3' },
  sides: {
    'one-worker': { workers: '1' },
    'two-workers': { workers: '2' },
    'three-peers': { workers: '2', peers: 3 },
    defaults: {},
    sb3: { sb3: 'ours' },
    'sb3-defaults': { sb3: 'defaults' },
  },
  seeds: { first: 1, count: 3 },
  figure: { name: 'seconds', better: 'lower' },
  measure: (run) => (run.sb3 === undefined ? ours(run) : theirs(run)),
}

function ours({ peers, seed, steps, threshold, python, workers }: MachinesRun): Promise<Result> {
  const flags = { threshold: String(threshold), 'set.env.python': python, ...(workers && { 'set.env.processes': workers }) }
  return withDaemons({ env: COURIER, peers, seed, flags }, async (all) => {
    for (;;) {
      await sleep(LOOK_MS)
      const statuses = await Promise.all(all.map((daemon) => daemon.status()))
      if (statuses.reduce((sum, status) => sum + status.steps, 0) < steps) continue
      const finalReturn = mean(statuses.map(({ returnMean }) => returnMean ?? Number.NaN))
      return { figures: { ...all[0].solved, finalReturn, megabytes: all[0].residentBytes() / 1e6 } }
    }
  })
}

async function theirs({ sb3, seed, steps, threshold, python }: MachinesRun): Promise<Result> {
  const beganMs = performance.now()
  const program = await requirePython(python, 'machines/sb3_courier.py', [COURIER, sb3, seed, steps, threshold])
  const startSeconds = (performance.now() - beganMs) / 1_000
  const answer = await nextLine<{ seconds: number | null; finalReturn: number }>(program)
  const seconds = answer.seconds ?? Infinity
  return { figures: { seconds, commandSeconds: startSeconds + seconds, finalReturn: answer.finalReturn } }
}
