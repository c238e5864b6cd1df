/** The benchmark runner: which runs a command line asks for, resuming, the table, and the commands that pages and presets print. */
import assert from 'node:assert/strict'
import { appendFileSync, globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { steadyRate } from '../../scripts/bench/measures/pinned.ts'
import { planStudy } from '../../scripts/bench/runner/plan.ts'
import { report } from '../../scripts/bench/runner/report.ts'
import { runPlan } from '../../scripts/bench/runner/run.ts'
import { meanWithError, median } from '../../scripts/bench/runner/statistics.ts'
import type { Row, Run, Setup, Study } from '../../scripts/bench/runner/study.ts'
import { scratchFolder } from '../support/scratch.ts'

const STUDY: Study = {
  setup: { steps: 100, flags: { period: '1' } },
  tasks: { small: { env: 'Small' }, large: { env: 'Large', steps: 900 } },
  defaultTasks: ['small'],
  sides: { alone: { peers: 1 }, swarm: { flags: { codec: 'int8' } } },
  peers: [4],
  seeds: { first: 1, count: 2 },
  figure: { name: 'steps', better: 'lower' },
  measure: async ({ seed, peers }) => ({
    figures: { steps: seed === 2 ? Infinity : 100 / peers!, absent: Number.NaN },
    curve: [[1, seed]],
  }),
}

const plan = (line: string) => planStudy(STUDY, line.split(' '))

test('a run is the setup, its task, its side and the command line', () => {
  const run = { env: 'Large', steps: 900, seed: 7 }
  assert.deepEqual(plan('--tasks large --peers 2 --seed 7 --seeds 1 --set gamma=0.9 --together period=5').rows, [
    { task: 'large', side: 'alone', runs: [{ ...run, peers: 1, flags: { period: '1', 'set.gamma': '0.9' } }] },
    { task: 'large', side: 'swarm peers=2', runs: [{ ...run, peers: 2, flags: { period: '5', codec: 'int8', 'set.gamma': '0.9' } }] },
  ])
  const tasks = (more: string) => plan(`--sides alone --vary a=1,2 --vary b=3,4${more}`).rows.map(({ task }) => task)
  assert.deepEqual(tasks(''), ['small a=1 b=3', 'small a=1 b=4', 'small a=2 b=3', 'small a=2 b=4'])
  assert.equal(new Set(tasks(' --tries 3')).size, 3)
})

test('a flag is used or refused', () => {
  assert.throws(() => plan('--episodes 3'), /no use for --episodes/)
  assert.throws(() => plan('--env Other'), /no use for --env/)
  assert.throws(() => plan('--seeds 0'), /--seeds must be an integer of at least 1/)
  assert.throws(() => plan('--sides swam'), /did you mean swarm/)
  assert.throws(() => plan('--vary period'), /--vary takes NAME=VALUE/)
})

test('a study resumes after a failure and a torn line, and reuses only the same runs', async () => {
  const file = join(scratchFolder(), 'results.jsonl')
  let made: string[] = []
  const run = (args: string[], failing = '', name = 'study') => {
    made = []
    const measure = (run: Run & Partial<Setup>) => {
      made.push(`${run.peers}/${run.seed}`)
      return made.at(-1) === failing ? Promise.reject(new Error('it crashed')) : STUDY.measure(run)
    }
    return runPlan(name, planStudy(STUDY, ['--results', file, ...args]), measure, () => {})
  }
  await assert.rejects(run([], '1/2'), /it crashed/)
  assert.deepEqual(made, ['1/1', '4/1', '1/2'])
  appendFileSync(file, '{"study":"stu')
  const rows = await run(['--jobs', '2'])
  assert.deepEqual(made, ['1/2', '4/2'])
  assert.deepEqual(rows[1]!.results, [
    { figures: { steps: 25 }, curve: [[1, 1]] },
    { figures: { steps: Infinity }, curve: [[1, 2]] },
  ])
  assert.deepEqual([await run([]), made], [rows, []])
  await run(['--seeds', '3'])
  assert.deepEqual(made, ['1/3', '4/3'])
  await run(['--together', 'period=2'])
  assert.deepEqual(made, ['4/1', '4/2'])
  await run([], '', 'another')
  assert.equal(made.length, 4)
  writeFileSync(file, '{"name":"something else"}\n')
  await assert.rejects(run([]), /holds something else/)
})

test('the table has medians, ranges, and an interval of the gain from three seeds on', () => {
  const row = (side: string, ...all: number[]): Row => ({ task: '', side, results: all.map((steps) => ({ figures: { steps } })) })
  const rows = [row('one', 60, 120, 240), row('three', 20, 30, 60), row('two', 30, 50), row('failing', 60, 60, Infinity)]
  // A resampled median of three is each extreme in 7 of 27 cases, so each extreme ratio has 6.7 %, and the interval reaches both.
  assert.deepEqual(report(STUDY, rows).split('\n'), [
    '| side | steps | gain in steps |',
    '| --- | --- | --- |',
    '| one | 120 (60 to 240) |  |',
    '| three | 30 (20 to 60) | 4 [1, 12] |',
    '| two | 40 (30 to 50) | 3 |',
    '| failing | 60 (60 to never in 1 of 3) | 2 [0, 4] |',
  ])
  // A resampled median of seven is the smallest in 1 % of the cases, and at most the second in 11 %.
  const higher = { figure: { name: 'steps', better: 'higher' } } as const
  assert.match(report(higher, [row('one', 1, 1, 1), row('seven', 1, 2, 3, 4, 5, 6, 7)]), /4 \[2, 6\] \|$/)
  assert.doesNotMatch(report(higher, [row('one', -200), row('better', -100)]), /gain/)
  assert.deepEqual([median([3, 1, 2]), median([4, 1, 3, 2]), meanWithError([1, 3])], [2, 2.5, { mean: 2, error: 1 }])
})

test('programs side by side are timed only while all are warm and running', () => {
  const eachSecond = (...all: number[]) => all.map((steps, second) => [second, steps] as const)
  assert.equal(steadyRate([eachSecond(1, 2, 20, 30, 40, 41), eachSecond(1, 20, 21, 26, 31, 50, 70, 90)]).toFixed(6), '15.000000')
  assert.throws(() => steadyRate([eachSecond(5, 10)]), /too short/)
})

test('every printed command names a benchmark, and a study takes its flags', async () => {
  const root = join(import.meta.dirname, '../..')
  const files = globSync(['README.md', 'docs/*.md', 'scripts/**/README.md', 'src/learn/algorithms/*/presets.json'], { cwd: root })
  const text = files.map((file) => readFileSync(join(root, file), 'utf8').replaceAll('\\\n', '')).join('\n')
  const commands = [...text.matchAll(/npm run bench -- ([a-z][\w-]*)([^`"#\n]*)/g)]
  assert.ok(commands.length > 50)
  for (const [command, name, flags] of commands) {
    if (!readFileSync(join(root, `scripts/bench/${name}.ts`), 'utf8').includes('export const study')) continue
    const { study } = await import(`../../scripts/bench/${name}.ts`)
    assert.doesNotThrow(() => planStudy(study, flags!.match(/\S+/g) ?? []), command)
  }
})
