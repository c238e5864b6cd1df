/**
 * Seconds from the start of a Python script until it has a good policy: Stable-Baselines3's PPO, and `grapevine.train`. A run that has not reached the
 * threshold after --limit seconds counts as never. It needs idle cores, Stable-Baselines3 and Box2D. train/README.md has the method.
 */

import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { PeerStatus } from '../../src/observe/events.ts'
import { askDaemon } from '../../src/platform/node/control.ts'
import { scratchFolder } from '../../test/support/scratch.ts'
import { useBuiltPackage } from './python/package.ts'
import { nextLine, requirePython } from './python/program.ts'
import type { Run, Study } from './runner/study.ts'

const ROOT = join(import.meta.dirname, '../..')

/** Milliseconds between two questions to a daemon that has made no step yet. */
const LOOK_MS = 20

export const study: Study<Run<'env' | 'threshold' | 'limit' | 'python'> & { readonly library: string }> = {
  setup: { limit: 600, python: 'python3' },
  tasks: {
    cartpole: { env: 'CartPole-v1', threshold: 475 },
    lander: { env: 'LunarLander-v3', threshold: 200 },
    courier: { env: join(ROOT, 'test/support/courier/courier.py'), threshold: 0.9 },
  },
  sides: { sb3: { library: 'sb3' }, grapevine: { library: 'grapevine' } },
  seeds: { first: 1, count: 3 },
  figure: { name: 'seconds', better: 'lower' },
  async measure({ library, env, threshold, seed, limit, python }) {
    const dataDir = scratchFolder()
    if (library === 'grapevine') await useBuiltPackage()
    const beganMs = performance.now()
    const elapsed = () => (performance.now() - beganMs) / 1_000
    const program = await requirePython(python, 'train/run.py', [library, env, threshold, seed, limit, dataDir])
    const answer = nextLine<{ reached: boolean; steps: number }>(program)
    const trained = answer.then(({ reached, steps }) => ({ seconds: reached ? elapsed() : Infinity, steps }))
    // Stable-Baselines3's first line comes just before its first step.
    if (library === 'grapevine') await firstSteps(dataDir, trained)
    return { figures: { firstStepSeconds: elapsed(), ...(await trained), ...(await nextLine<{ finalReturn: number }>(program)) } }
  },
}

/** Resolves when the daemon reports steps, or training is over. */
async function firstSteps(dataDir: string, trained: Promise<unknown>): Promise<void> {
  while ((await Promise.race([trained, sleep(LOOK_MS, null)])) === null) {
    const status = (await askDaemon(dataDir, 'status').catch(() => null)) as PeerStatus | null
    if (status !== null && status.steps > 0) return
  }
}
