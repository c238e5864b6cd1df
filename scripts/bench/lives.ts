/**
 * Four real gossip peers in network namespaces fine-tune a policy for MuJoCo's Reacher, at 100 steps a second each, until they have made
 * `steps` together. On the side `disturbed`, one peer sleeps through a third of the run, another is killed and resumes, and then all are
 * killed, after which a peer with its first checkpoint resumes before the others. Needs root, a python3 with MuJoCo, and `npm run build`.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { askDaemon } from '../../src/platform/node/control.ts'
import { BUILT, inCheckout } from './measures/command.ts'
import { Daemon, type DaemonRun, withDaemons } from './measures/daemons.ts'
import { withBridge } from './measures/namespaces.ts'
import { mean } from './runner/statistics.ts'
import type { Run, Study } from './runner/study.ts'

const PROGRAM = inCheckout(BUILT)
const FIRST_STEPS = 3_000
const LOOK_MS = 250
const LOCAL = ['--cores=1', '--eval-every=0', '--set=maxStepsPerSecond=100', '--set=checkpointSeconds=3600']

export const study: Study<DaemonRun & Run<'steps'> & { readonly isDisturbed?: true }> = {
  setup: { env: 'gym:Reacher-v5', peers: 4, steps: 24_000, flags: { algo: 'ppo', cooperation: 'gossip', 'set.horizonCounts': 'total' } },
  sides: { calm: {}, disturbed: { isDisturbed: true } },
  seeds: { first: 1, count: 3 },
  figure: { name: 'greedy', better: 'higher' },
  async measure(run) {
    const first = mkdtempSync(join(tmpdir(), 'grapevine-bench-'))
    grapevine('start', `--env=${run.env}`, `--seed=${run.seed}`, `--until=steps=${FIRST_STEPS}`, `--data-dir=${first}`, '--eval-every=0')
    const flags = { ...run.flags, 'init-from': first, 'set.horizonSteps': String(run.steps) }
    const suffixes = Array.from({ length: run.peers }, (_, i) => [
      ...LOCAL,
      `--listen=/ip4/10.77.0.${i + 1}/tcp/4001`,
      `--peer-name=lab-${i}`,
    ])
    return withBridge(run.peers, (prefixes) =>
      withDaemons({ ...run, flags, prefixes, suffixes, launcher: PROGRAM, joiner: PROGRAM }, async (all) => {
        const resume = (i: number): Promise<string> => {
          all[i] = new Daemon([...prefixes[i]!, process.execPath, PROGRAM, 'start', '--resume', ...suffixes[i]!], all[i]!.dataDir)
          return all[i].joinCommand()
        }
        const reach = async (share: number): Promise<void> => {
          while ((await all[0].status()).swarm!.steps < share * run.steps) await sleep(LOOK_MS)
        }
        if (run.isDisturbed) await disturb(all, reach, resume)
        await reach(1)
        return { figures: await figuresOf(all) }
      }),
    ).finally(() => rmSync(first, { recursive: true }))
  },
}

async function disturb(all: readonly Daemon[], reach: (share: number) => Promise<void>, resume: (i: number) => Promise<unknown>) {
  await reach(0.05)
  all[3]!.signal('SIGSTOP')
  await reach(0.38)
  all[3]!.signal('SIGCONT')
  await askDaemon(all[2]!.dataDir, 'checkpoint')
  await reach(0.42)
  await all[2]!.kill()
  await resume(2)
  await reach(0.7)
  for (const daemon of all.slice(0, 3)) await askDaemon(daemon.dataDir, 'checkpoint')
  await Promise.all(all.map((daemon) => daemon.kill()))
  await resume(3)
  await Promise.all([0, 1, 2].map(resume))
}

/** The first and the last peer's greedy returns are from the same 50 episodes in every run. */
async function figuresOf(all: readonly Daemon[]): Promise<Record<string, number>> {
  for (const command of ['pause', 'checkpoint'] as const) await Promise.all(all.map(({ dataDir }) => askDaemon(dataDir, command)))
  const statuses = await Promise.all(all.map((daemon) => daemon.status()))
  const returns = [all[0]!, all.at(-1)!].map(({ dataDir }): number => {
    const printed = grapevine('eval', dataDir, '--of=self', '--deterministic', '--episodes=50', '--seed=1', '--json')
    return JSON.parse(printed.trim().split('\n').at(-1)!).mean
  })
  return {
    greedy: mean(returns),
    lowest: Math.min(...returns),
    muted: statuses.flatMap(({ peers }) => peers.filter(({ muted }) => muted)).length,
    lastCatchUps: statuses.at(-1)!.counters.catchUps ?? 0,
  }
}

function grapevine(...words: string[]): string {
  return execFileSync(process.execPath, [PROGRAM, ...words], { encoding: 'utf8' })
}
