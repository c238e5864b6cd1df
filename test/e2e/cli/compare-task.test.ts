/** `grapevine compare` trains one task, scores its runs as `start` judges them, and keeps private values to itself. */
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { loadPolicy } from '../../../src/index.ts'
import { PROGRAM } from '../../../src/launch/package.ts'
import { folderStorage } from '../../../src/platform/node/storage.ts'
import { loadCheckpoint } from '../../../src/store/checkpoints.ts'
import { quoted } from '../../../src/util/shell/quoted.ts'
import { Comparisons } from '../../support/comparisons.ts'

const skip = process.platform === 'linux' ? false : 'uses stand-in hosts'

/** An environment whose one step pays `reward`, after the statements of `before` have run at its import. */
const paying = (reward: string, before = '') => `import { appendFileSync, readFileSync } from 'node:fs'
${before}
export const make = ({ token } = {}) => ({
  observationSpace: { kind: 'box', shape: [1], low: 0, high: 1 }, actionSpace: { kind: 'discrete', n: 2 },
  reset: () => ({ observation: [0] }), step: () => ({ observation: [0], reward: ${reward}, terminated: true, truncated: false }),
})`

class Project extends Comparisons {
  constructor(context: TestContext, files: Readonly<Record<string, string>>) {
    super(context)
    for (const [name, text] of Object.entries(files)) this.write(name, text)
  }

  write(name: string, text: string): void {
    mkdirSync(dirname(join(this.cwd, name)), { recursive: true })
    writeFileSync(join(this.cwd, name), text)
  }

  read(name: string): string {
    return readFileSync(join(this.cwd, name), 'utf8')
  }

  compare(flags: string, variables = '') {
    const program = `${quoted(process.execPath)} ${quoted(PROGRAM)}`
    return this.shell(`env ${variables} ${program} compare --env ./task/pay.mjs --until steps=100 --jobs 1 ${flags}`)
  }

  /** Compares, and calls `change` once the first run has been stored. */
  async changing(flags: string, change: () => void) {
    const { until, ended } = this.compare(flags)
    await until('the first result', (said) => said.includes('\n1 of '))
    change()
    return ended
  }

  /** The distinct returns in the results file. */
  get stored(): number[] {
    const results = this.read('compare.jsonl')
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line))
    return [...new Set<number>(results.flatMap(({ score, fresh, finalPolicy }) => finalPolicy ?? [score.mean, (fresh ?? score).mean]))]
  }
}

const FEE = "const fee = Number(readFileSync(new URL('../data/fee.txt', import.meta.url)))"

for (const [kind, peers] of Object.entries({ ordinary: '--peers 1', simulated: '--peers 2 --episodes 2' })) {
  test(`${kind} runs use the code and the data of the start, and still find the files beside them`, { skip }, async (context) => {
    const later = "Number(readFileSync('data/later.txt'))"
    const files = { 'task/pay.mjs': paying(`fee * ${later}`, FEE), 'data/fee.txt': '1', 'data/later.txt': '3' }
    const project = new Project(context, files)
    const { code, said } = await project.changing(`${peers} --seeds 2`, () => {
      project.write('task/pay.mjs', 'half of an edit (')
      project.write('data/fee.txt', '100')
    })
    assert.deepEqual([code, project.stored], [0, [3]], said)
    assert.match(said, /changed, so the remaining runs use a copy of the files as they were at the start/)
    assert.doesNotMatch(said, /beside the copy/)
    for (const [name, text] of Object.entries(files)) project.write(name, text)
    assert.match((await project.compare(`${peers} --seeds 2`).ended).said, /^2 runs, 2 of them in /)
  })

  test(`${kind} results are reused only while the environment behaves as it did`, { skip }, async (context) => {
    const project = new Project(context, { 'task/pay.mjs': paying('Number(process.env.FEE)') })
    const saidWith = async (variables: string) => (await project.compare(`${peers} --seeds 1`, variables).ended).said
    await saidWith('FEE=1')
    assert.match(await saidWith('FEE=100'), /reward in step 1 of episode 1 is 100 here and 1 before.*\n1 run, 0 of them in /)
    assert.match(await saidWith('FEE=1.0'), /^1 run, 1 of them in /)
    assert.deepEqual(project.stored, [1, 100])
  })

  test(`${kind} runs whose last episodes break have no result, unless that is accepted`, { skip }, async (context) => {
    const breaking = paying('drawn % 20 === 19 ? diverged() : -5', 'let drawn').replace(
      'reset: () => ({',
      'reset: ({ seed }) => (drawn = seed, {',
    )
    const project = new Project(context, { 'task/pay.mjs': breaking })
    const flags = `${peers} --seeds 1`
    const failed = await project.compare(flags).ended
    assert.deepEqual([failed.code, project.read('compare.jsonl')], [1, ''], failed.said)
    assert.match(failed.said, /failed: .*diverged.*as the worst one seen, add --accept broken_episodes/)
    const accepted = await project.compare(`${flags} --accept broken_episodes`).ended
    assert.equal(accepted.code, 0, accepted.said)
    assert.deepEqual(project.stored, [-5])
  })

  test(`${kind} runs keep varied text out of everything that is shown or shared`, { skip }, async (context) => {
    const project = new Project(context, { 'task/pay.mjs': paying('token.length') })
    const { code, said } = await project.compare(`${peers} --seeds 1 --vary env.token=MARKED,MARKED-2 --csv c.csv --svg c.svg`).ended
    assert.equal(code, 0, said)
    assert.match(said, /env.token #2 +\|.*\| 8/)
    assert.match(project.read('c.svg'), /env.token #1/)
    for (const text of [said, ...['compare.jsonl', 'c.csv', 'c.svg'].map((name) => project.read(name))]) assert.doesNotMatch(text, /MARKED/)
  })
}

test('an environment that nobody edits runs in place, and writes its log there', { skip }, async (context) => {
  const project = new Project(context, { 'task/pay.mjs': paying("(appendFileSync('log.txt', '.'), 1)") })
  const { code, said } = await project.compare('--peers 1 --seeds 2').ended
  assert.deepEqual([code, /copy/.test(said), project.read('log.txt').length > 400], [0, false, true], said)
})

test('a host that connects after an edit gets the files of the start', { skip }, async (context) => {
  const project = new Project(context, { 'task/pay.mjs': paying('1') })
  const edit = `echo ${quoted(paying('100'))} > ${quoted(join(project.cwd, 'task/pay.mjs'))}`
  project.hosts.add('a', `PATH='${dirname(process.execPath)}':$PATH; ${edit}`)
  const { code, said } = await project.start('compare --env ./task/pay.mjs --until steps=100 --seeds 1 --hosts a --jobs 0').ended
  assert.deepEqual([code, project.stored], [0, [1]], said)
})

test('data that no copy can stand for ends the comparison when it changes, and is not stored', { skip }, async (context) => {
  // The file is read in steps only, so nothing but the sample can show the change.
  const project = new Project(context, { 'task/pay.mjs': paying("Number(readFileSync('fee.txt'))"), 'fee.txt': '1' })
  const { code, said } = await project.changing('--peers 1 --seeds 2', () => project.write('fee.txt', '100'))
  assert.deepEqual([code, project.stored], [1, [1]], said)
  assert.match(said, /The environment has changed since the comparison began: .* is 100 here and 1 before\..*--accept environment_differs/)

  const accepted = await project.compare('--peers 1 --seeds 2 --accept environment_differs').ended
  assert.deepEqual([accepted.code, /2 runs, 1 of them/.test(accepted.said)], [0, true], accepted.said)
  project.write('fee.txt', '1')
  assert.match((await project.compare('--peers 1 --seeds 2').ended).said, /^2 runs, 1 of them in [\s\S]*\| 1 +\| ppo +\| 1\.00 /)
})

test('without a sample, a changed data file or variable still keeps stored results from being reused', { skip }, async (context) => {
  const project = new Project(context, { 'task/pay.mjs': paying('fee * process.env.RATE', FEE), 'data/fee.txt': '1' })
  const saidWith = async (variables: string) => (await project.compare('--peers 1 --seeds 1 --set n_envs=1', variables).ended).said
  await saidWith('RATE=1')
  assert.match(await saidWith('RATE=1 OTHER=2'), /^1 run, 1 of them in /)
  assert.match(await saidWith('RATE=2'), /a variable that its source names.*\n1 run, 0 of them in /)
  project.write('data/fee.txt', '5')
  assert.match(await saidWith('RATE=1'), /a file that it reads outside its folder has changed.*\n1 run, 0 of them in /)
})

test('too few episodes name no winner, and more episodes need no new training', { skip }, async (context) => {
  const project = new Project(context, { 'task/pay.mjs': paying('token') })
  const few = await project.compare('--peers 1 --vary env.token=1,2 --episodes 3').ended
  assert.match(few.said, /no winner, because the episodes are too few.* With --episodes 34, /)
  const { code, said } = await project.compare('--peers 1 --vary env.token=1,2 --episodes 34').ended
  assert.equal(code, 0, said)
  assert.match(said, /^6 runs, 6 of them in [\s\S]*The winner is ppo, env.token 2[\s\S]*played 34 episodes/)
})

test('the results of a release that played other episodes stay in the file, and are not used', { skip }, async (context) => {
  const project = new Project(context, { 'task/pay.mjs': paying('1') })
  await project.compare('--peers 1 --seeds 1').ended
  const { format: _, ...older } = JSON.parse(project.read('compare.jsonl').split('\n')[0]!)
  const line = `${JSON.stringify({ ...older, score: { mean: 7, standardError: 0, episodes: 3, steps: 3 } })}\n`
  project.write('compare.jsonl', line)
  const { code, said } = await project.compare('--peers 1 --seeds 1').ended
  assert.deepEqual([code, project.read('compare.jsonl').startsWith(line)], [0, true], said)
  assert.match(said, /^1 run, 0 of them in .*played on other episodes[\s\S]*\| 1 +\| ppo +\| 1\.00 /)
})

test('where only sampled actions arrive, the score, the policy file and the data folder all sample', { skip }, async (context) => {
  const corridor = `export const maxEpisodeSteps = 50
export function make() {
  let cell = 0
  return {
    observationSpace: { kind: 'box', shape: [1], low: 0, high: 1 }, actionSpace: { kind: 'discrete', n: 4 },
    reset: () => ({ observation: [1 + (cell = 0)] }),
    step(action) {
      if (action < 2) cell = Math.max(0, cell + ((action === 1) !== (cell === 1) ? 1 : -1))
      return { observation: [1], reward: action < 2 ? -1 : -5, terminated: cell === 3, truncated: false }
    },
  }
}`
  const project = new Project(context, { 'alike.mjs': corridor })
  const { said } = await project.start('compare --env ./alike.mjs --peers 1 --seeds 1 --until steps=6k --json').ended
  const { settings, best } = JSON.parse(said.trimEnd().split('\n').at(-1)!).rankings[0]
  assert.ok(settings[0].score.mean > -25 && best.fresh.mean > -25, said)
  const saved = [await loadPolicy(best.policyFile), await loadCheckpoint(folderStorage(best.dataDir), best.dataDir)]
  for (const { facts } of saved) assert.equal(facts.needsSampling, true)
})
