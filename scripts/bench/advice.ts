/**
 * How often a summary's advice is right, in real runs of `grapevine start`. A run that says "no longer rising" (`flat`) is repeated with four
 * times the steps, and was `wrong` if that ends clearly higher. `memory` counts the summaries that name it, and `evidence` those that found
 * a hidden state. The public tasks need the Python of public/requirements.txt on the PATH.
 *
 * `--sides planted` runs tasks with one planted flaw or none. A run is `wrong` if its first advice misses the flaw, or if a sound task gets a
 * warning.
 */
import { copyFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { RunSummary } from '../../src/ports/summary.ts'
import { scratchFolder } from '../../test/support/scratch.ts'
import { grapevine } from './measures/command.ts'
import type { Row, Run, Study } from './runner/study.ts'
import { HIDDEN } from './small/hidden.ts'
import { BLIND, PLANTED } from './small/planted.ts'
import { SMALL, studyTasks, TASKS } from './small/tasks.ts'

const PUBLIC = ['BinPacking', 'Sepsis', 'Sailboat', 'Flappy', 'BlindCartPole']
const WITH_HIDDEN_STATE = [...Object.keys(HIDDEN), 'BlindCartPole']

/** A return is clearly higher by this share of the gain over the better baseline, and by so many standard errors. */
const CLEARLY = { gain: 0.05, errors: 2 }

const JUDGED = { ...PLANTED, ...BLIND }
const PLANTED_STEPS = 30_000

function environmentIn(folder: string, task: string): string {
  const isSmall = task in TASKS || task in PLANTED
  const [path, name] = [join(folder, isSmall ? 'task.mjs' : 'task.py'), JSON.stringify(task)]
  const [list, module] = task in PLANTED ? ['PLANTED', './small/planted.ts'] : ['TASKS', './small/tasks.ts']
  const small = `import { ${list} } from '${import.meta.resolve(module)}'\nexport const { make, maxEpisodeSteps } = ${list}[${name}]\n`
  const made = task in BLIND ? `${task}()` : `make(${name})`
  copyFileSync(join(import.meta.dirname, task in BLIND ? 'small/blind.py' : 'public/environments.py'), join(folder, 'environments.py'))
  writeFileSync(path, isSmall ? small : `import environments\ndef make(): return environments.${made}\n`)
  return path
}

function eventsOf(task: string, steps: number, seed: number) {
  const folder = scratchFolder()
  const set = Object.entries(TASKS[task]?.set ?? {}).map((pair) => `--set=${pair.join('=')}`)
  const run = ['--env', environmentIn(folder, task), '--algo=ppo', `--until=steps=${steps}`, `--seed=${seed}`, ...set]
  return grapevine('start', ...run, '--cores=1', '--no-http', '--data-dir', join(folder, 'run'))
}

function summaryOf(task: string, steps: number, seed: number): RunSummary {
  return eventsOf(task, steps, seed).findLast(({ event }) => event === 'summary')
}

/** Also prints what the run said, for the reader to judge. */
function isWrongAbout(task: string, steps: number, seed: number): boolean {
  const events = eventsOf(task, steps, seed)
  const { lines }: RunSummary = events.findLast(({ event }) => event === 'summary')
  const warnings = events.filter(({ event }) => event === 'warning').map(({ code }) => code)
  console.error(`${task}: ${lines.join(' ')} Warnings: ${warnings.join(', ') || 'none'}.`)
  const { flaw } = JUDGED[task]!
  return flaw === undefined ? warnings.length > 0 : !flaw.test(lines.at(-1)!.split('. Otherwise ')[0]!)
}

function isHigher(long: RunSummary, short: RunSummary): boolean {
  const gain = short.mean! - Math.max(short.randomMean!, short.constantMean!)
  const error = Math.hypot(...[long, short].map(({ std, episodes }) => std! / Math.sqrt(episodes)))
  return long.mean! - short.mean! > Math.max(CLEARLY.gain * gain, CLEARLY.errors * error)
}

function countsText(name: string, tasks: typeof BLIND, rows: readonly Row[]): string {
  const wrongOf = (isFlawed: boolean) => {
    const runs = rows.flatMap(({ task, results }) => (task in tasks && 'flaw' in tasks[task]! === isFlawed ? results : []))
    return `${runs.filter(({ figures }) => figures.wrong).length} of ${runs.length}`
  }
  return `${name} tasks: the first advice misses the flaw in ${wrongOf(true)}, and ${wrongOf(false)} sound runs get a warning.`
}

export const study: Study<Run<'steps'> & { readonly task: string }> = {
  setup: {},
  tasks: {
    ...studyTasks({ ...SMALL, ...HIDDEN }),
    ...Object.fromEntries(PUBLIC.map((task) => [task, { task, steps: 60_000 }])),
    ...Object.fromEntries(Object.keys(JUDGED).map((task) => [task, { task, steps: PLANTED_STEPS }])),
  },
  sides: { trends: {}, planted: {} },
  defaultSides: ['trends'],
  applies: (task, side) => task in JUDGED === (side === 'planted'),
  seeds: { first: 2, count: 1 },
  figure: { name: 'wrong', better: 'lower' },
  isLight: true,
  async measure({ task, steps, seed }) {
    if (task in JUDGED) return { figures: { wrong: Number(isWrongAbout(task, steps, seed)) } }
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
  overall(all) {
    const [rows, planted] = [all.filter(({ task }) => !(task in JUDGED)), all.filter(({ task }) => task in JUDGED)]
    if (rows.length === 0) return { text: `${countsText('Own', PLANTED, planted)}\n${countsText('Blind', BLIND, planted)}` }
    const runs = (isHidden: boolean) => rows.flatMap(({ task, results }) => (WITH_HIDDEN_STATE.includes(task) === isHidden ? results : []))
    const [every, learned] = [[...runs(true), ...runs(false)], runs(false).filter(({ figures }) => figures.learned)]
    const share = (name: string, of: typeof every) => `${name} in ${of.filter(({ figures }) => figures[name]).length} of ${of.length}`
    const lines = [
      `All runs: ${['rising', 'flat', 'wrong'].map((name) => share(name, every)).join(', ')}.`,
      `With a hidden state: ${share('memory', runs(true))}, ${share('evidence', runs(true))}. Others that learned: ${share('memory', learned)}.`,
    ]
    return { text: lines.join('\n') }
  },
}
