/**
 * Grapevine's training loop beside compiled JAX (rejax and gymnax) on equal work, and its dense layers beside NumPy's OpenBLAS. The two sides take
 * turns, on one thread each, and compilation is left out. Prints a line per run on stderr, and tables of medians in Markdown.
 *
 *   npm run bench -- vs-jax --python PYTHON [--repeats 3] [--only a,c] [--ours] [--scale 0.1]
 *
 * --python   an interpreter with the packages of scripts/bench/vs-jax/requirements.txt (python3)
 * --repeats  runs of each case, each with another seed
 * --only     some of a and b (SAC), c and d (PPO), and dense
 * --ours     Grapevine alone, which needs no Python
 * --scale    share of each case's steps, for a quick look
 */
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { chosen, Misuse, numberOf } from '../usage.ts'
import { median } from './learn/statistics.ts'
import { printTable } from './markdown.ts'
import { ask, type PythonProgram, startPython } from './python/program.ts'
import { CASES, type Case, planOf, scaled } from './vs-jax/cases.ts'
import { printDense } from './vs-jax/dense.ts'
import { EPISODES, runInChild, type Work } from './vs-sb3/ours.ts'

const DENSE = 'dense'
const PARTS = [...Object.keys(CASES), DENSE]

/** CPU time over wall time above which a side had more than one thread at work. */
const ONE_THREAD = 1.1

type Run = Required<Work>

export async function main(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      python: { type: 'string', default: 'python3' },
      repeats: { type: 'string', default: '3' },
      only: { type: 'string', default: PARTS.join() },
      ours: { type: 'boolean', default: false },
      scale: { type: 'string', default: '1' },
    },
  })
  const parts = values.only.split(',').map((name) => chosen('only', 'case', name, PARTS))
  const [repeats, scale] = [numberOf(values, 'repeats'), numberOf(values, 'scale')]
  if (!Number.isInteger(repeats) || repeats < 1) throw new Misuse('--repeats must be an integer of at least 1')
  if (scale <= 0) throw new Misuse('--scale must be above 0')
  const python = values.ours ? null : await startJax(values.python)
  try {
    console.log(`Node ${process.versions.node}${python === null ? '' : `, ${python.first}`}`)
    const rows: string[][] = []
    for (const name of parts.filter((part) => part !== DENSE)) rows.push(await compare(name, scaled(CASES[name]!, scale), repeats, python))
    const times = python === null ? ['CPU s', 'return'] : ['ours, CPU s', 'JAX, CPU s', 'ours over JAX', 'return, ours / JAX']
    if (rows.length > 0) printTable(['work', 'steps', 'updates', ...times], rows)
    if (parts.includes(DENSE)) await printDense(python)
  } finally {
    python?.child.stdin.end()
  }
}

async function startJax(python: string): Promise<PythonProgram> {
  const folder = join(import.meta.dirname, 'vs-jax')
  const program = await startPython(python, join(folder, 'serve.py'))
  if (program !== null) return program
  const install = `${python} -m pip install -r ${join(folder, 'requirements.txt')}`
  throw new Misuse(`${python} cannot import rejax. Install it with "${install}", name another interpreter with --python, or give --ours`)
}

/** A row of the table. */
async function compare(name: string, work: Case, repeats: number, python: PythonProgram | null): Promise<string[]> {
  const [ours, theirs]: [Run[], Run[]] = [[], []]
  for (let seed = 1; seed <= repeats; seed++) {
    ours.push(told(`${name}, seed ${seed}, ours`, (await runInChild(planOf(work, seed))) as Run))
    if (python !== null) theirs.push(told(`${name}, seed ${seed}, JAX`, (await ask(python, { work, seed, episodes: EPISODES })) as Run))
  }
  const { steps, updates } = ours[0]!
  const other = [...ours, ...theirs].find((run) => run.steps !== steps || run.updates !== updates)
  if (other !== undefined)
    throw new Error(`The work of ${name} is not equal: ${steps} steps with ${updates} updates, and ${other.steps} with ${other.updates}.`)
  const sides = python === null ? [ours] : [ours, theirs]
  const seconds = sides.map((runs) => median(runs.map(({ cpuSeconds }) => cpuSeconds)))
  const returns = sides.map((runs) => median(runs.map(({ returnMean }) => returnMean)).toFixed(1))
  const ratio = python === null ? [] : [seconds[0]! / seconds[1]!]
  const counts = [steps, updates].map((count) => count.toLocaleString('en-US'))
  return [`${name}: ${work.title}`, ...counts, ...[...seconds, ...ratio].map((value) => value.toFixed(2)), returns.join(' / ')]
}

function told(who: string, run: Run): Run {
  const { cpuSeconds, seconds, returnMean } = run
  const threads = cpuSeconds > ONE_THREAD * seconds ? ' (more than one thread was at work)' : ''
  console.error(`${who}: ${cpuSeconds.toFixed(2)} CPU s in ${seconds.toFixed(2)} s${threads}, return ${returnMean.toFixed(1)}`)
  return run
}
