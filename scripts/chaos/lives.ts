/**
 * Four real gossip peers in network namespaces fine-tune a policy for MuJoCo's Reacher, at 100 steps a second each. Each seed has a calm
 * run and a disturbed one. In the disturbed run, one peer sleeps through a third of the steps, another is killed and resumes, and then all are
 * killed, after which a peer with its first checkpoint resumes before the others. Needs a python3 with MuJoCo, and `npm run build`.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { askDaemon } from '../../src/platform/node/control.ts'
import { BUILT, inCheckout } from '../bench/measures/command.ts'
import { Daemon, withDaemons } from '../bench/measures/daemons.ts'
import { withBridge } from '../bench/measures/namespaces.ts'
import { mean } from '../bench/runner/statistics.ts'
import type { Case } from './case.ts'

const PROGRAM = inCheckout(BUILT)
const ENV = 'gym:Reacher-v5'
const PEERS = 4
const SEEDS = 3
/** The steps of the policy that is fine-tuned. */
const FIRST_STEPS = 3_000
/** The steps of all peers together. */
const STEPS = 24_000
const LOOK_MS = 250
const LOCAL = ['--cores=1', '--eval-every=0', '--set=maxStepsPerSecond=100', '--set=checkpointSeconds=3600']
const FLAGS = { algo: 'ppo', cooperation: 'gossip', 'set.horizonCounts': 'total', 'set.horizonSteps': String(STEPS) }

export const LIVES: Case = {
  number: 41,
  title: 'gossip through a long sleep, a kill, and a restart of all peers',
  needsRoot: true,
  run: async (lab) => {
    for (let seed = lab.seed; seed < lab.seed + (lab.times ?? SEEDS); seed++) {
      const calm = await fineTune(seed, false)
      const disturbed = await fineTune(seed, true)
      lab.injected++
      lab.check(`seed ${seed}: no peer is muted (returns are told)`, disturbed.muted === 0, { calm, disturbed })
    }
  },
}

async function fineTune(seed: number, isDisturbed: boolean): Promise<Record<string, number>> {
  const first = mkdtempSync(join(tmpdir(), 'grapevine-lives-'))
  grapevine('start', `--env=${ENV}`, `--seed=${seed}`, `--until=steps=${FIRST_STEPS}`, `--data-dir=${first}`, '--eval-every=0')
  const suffixes = Array.from({ length: PEERS }, (_, i) => [...LOCAL, `--listen=/ip4/10.77.0.${i + 1}/tcp/4001`, `--peer-name=lab-${i}`])
  const run = { env: ENV, peers: PEERS, seed, flags: { ...FLAGS, 'init-from': first }, suffixes, launcher: PROGRAM, joiner: PROGRAM }
  return withBridge(PEERS, (prefixes) =>
    withDaemons({ ...run, prefixes }, async (all) => {
      const resume = (i: number): Promise<string> => {
        all[i] = new Daemon([...prefixes[i]!, process.execPath, PROGRAM, 'start', '--resume', ...suffixes[i]!], all[i]!.dataDir)
        return all[i].joinCommand()
      }
      const reach = async (share: number): Promise<void> => {
        while ((await all[0].status()).swarm!.steps < share * STEPS) await sleep(LOOK_MS)
      }
      if (isDisturbed) await disturb(all, reach, resume)
      await reach(1)
      return figuresOf(all)
    }),
  ).finally(() => rmSync(first, { recursive: true }))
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
