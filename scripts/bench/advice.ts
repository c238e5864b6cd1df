/**
 * How often a summary's advice is right, in real runs of `grapevine start`. A run that says "no longer rising" (`flat`) is repeated with four
 * times the steps, and was `wrong` if that ends clearly higher. `memory` counts the summaries that name it, and `evidence` those that found
 * a hidden state. The public tasks need the Python of public/requirements.txt on the PATH.
 */
import { copyFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { RunSummary } from '../../src/ports/summary.ts'
import { scratchFolder } from '../../test/support/scratch.ts'
import { grapevine } from './measures/command.ts'
import type { Run, Study } from './runner/study.ts'
import { HIDDEN } from './small/hidden.ts'
import { SMALL, studyTasks, TASKS } from './small/tasks.ts'

const PUBLIC = ['BinPacking', 'Sepsis', 'Sailboat', 'Flappy', 'BlindCartPole']
const WITH_HIDDEN_STATE = [...Object.keys(HIDDEN), 'BlindCartPole']

/** A return is clearly higher by this share of the gain over the better baseline, and by so many standard errors. */
const CLEARLY = { gain: 0.05, errors: 2 }

function environmentIn(folder: string, task: string): string {
  const [path, name] = [join(folder, task in TASKS ? 'task.mjs' : 'task.py'), JSON.stringify(task)]
  const small = `import { TASKS } from '${import.meta.resolve('./small/tasks.ts')}'\nexport const { make, maxEpisodeSteps } = TASKS[${name}]\n`
  copyFileSync(join(import.meta.dirname, 'public/environments.py'), join(folder, 'environments.py'))
  writeFileSync(path, task in TASKS ? small : `import environments\ndef make(): return environments.make(${name})\n`)
  return path
}

function summaryOf(task: string, steps: number, seed: number): RunSummary {
  const folder = scratchFolder()
  const set = Object.entries(TASKS[task]?.set ?? {}).map((pair) => `--set=${pair.join('=')}`)
  const run = ['--env', environmentIn(folder, task), '--algo=ppo', `--until=steps=${steps}`, `--seed=${seed}`, ...set]
  return grapevine('start', ...run, '--cores=1', '--no-http', '--data-dir', join(folder, 'run')).findLast(
    ({ event }) => event === 'summary',
  )
}

function isHigher(long: RunSummary, short: RunSummary): boolean {
  const gain = short.mean! - Math.max(short.randomMean!, short.constantMean!)
  const error = Math.hypot(...[long, short].map(({ std, episodes }) => std! / Math.sqrt(episodes)))
  return long.mean! - short.mean! > Math.max(CLEARLY.gain * gain, CLEARLY.errors * error)
}

export const study: Study<Run<'steps'> & { readonly task: string }> = {
  setup: {},
  tasks: { ...studyTasks({ ...SMALL, ...HIDDEN }), ...Object.fromEntries(PUBLIC.map((task) => [task, { task, steps: 60_000 }])) },
  seeds: { first: 2, count: 1 },
  figure: { name: 'wrong', better: 'lower' },
  isLight: true,
  async measure({ task, steps, seed }) {
    const summary = summaryOf(task, steps, seed)
    const { improving, learned, lines, findings } = summary
    const said = {
      rising: improving,
      flat: improving === false,
      learned,
      memory: lines.at(-1)!.includes('memory'),
      evidence: findings?.hiddenState,
    }
    const wrong = said.flat && isHigher(summaryOf(task, 4 * steps, seed), summary)
    return { figures: Object.fromEntries(Object.entries({ wrong, ...said }).map(([name, value]) => [name, Number(value === true)])) }
  },
  overall(rows) {
    const runs = (isHidden: boolean) => rows.flatMap(({ task, results }) => (WITH_HIDDEN_STATE.includes(task) === isHidden ? results : []))
    const [all, learned] = [[...runs(true), ...runs(false)], runs(false).filter(({ figures }) => figures.learned)]
    const share = (name: string, of: typeof all) => `${name} in ${of.filter(({ figures }) => figures[name]).length} of ${of.length}`
    const lines = [
      `All runs: ${['rising', 'flat', 'wrong'].map((name) => share(name, all)).join(', ')}.`,
      `With a hidden state: ${share('memory', runs(true))}, ${share('evidence', runs(true))}. Others that learned: ${share('memory', learned)}.`,
    ]
    return { text: lines.join('\n') }
  },
}
