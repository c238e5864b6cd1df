/** The ordinary runs of `grapevine compare`, from the command line and the library. */
import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { compare, loadPolicy } from '../../../src/index.ts'
import { folderStorage } from '../../../src/platform/node/storage.ts'
import { loadCheckpoint } from '../../../src/store/checkpoints.ts'
import { Comparisons } from '../../support/comparisons.ts'
import { eventually, processesIn } from '../../support/hosts.ts'

const skip = process.platform === 'linux' ? false : 'finds processes in /proc'
const ROOM = '--env ./room.mjs'

const withVariable = (assignment: string) => `PATH='${dirname(process.execPath)}':$PATH; export ${assignment}`
const lastReturn = (file: string) => Number(readFileSync(file, 'utf8').trimEnd().split(',').at(-1))

test('a run and start with the same seed and --deterministic give the same policy', { skip }, async (context) => {
  const project = new Comparisons(context)
  project.hosts.add('a')
  const flags = `${ROOM} --until steps=1500 --seed 5 --deterministic`
  const compared = await project.start(`compare ${flags} --algo ppo,sac --seeds 1 --hosts a --jobs 1`).ended
  assert.equal(compared.code, 0, compared.said)
  const parametersIn = async (name: string) => (await loadCheckpoint(folderStorage(join(project.cwd, name)), name)).state.parameters
  for (const algo of ['ppo', 'sac']) {
    assert.equal((await project.start(`start ${flags} --algo ${algo} --cores 1 --no-http --data-dir ${algo}`).ended).code, 0)
    const folder = readdirSync(join(project.cwd, 'compare-runs')).find((name) => name.startsWith(`${algo}-seed5-`))
    assert.deepEqual(await parametersIn(`compare-runs/${folder}`), await parametersIn(algo))
  }
})

for (const [kind, peers] of Object.entries({ ordinary: '1', simulated: '2' })) {
  test(`${kind} SAC learns in 2,000 steps, and its progress line has the last return of the CSV file`, { skip }, async (context) => {
    const project = new Comparisons(context)
    const { said } = await project.start(`compare ${ROOM} --algo sac --peers ${peers} --seeds 1 --until steps=2k --csv c.csv`).ended
    const last = lastReturn(join(project.cwd, 'c.csv'))
    assert.ok(last >= -0.1, said)
    assert.ok(Math.abs(Number(/\n1 of 1: sac, .*seed 1: return (\S+) after/.exec(said)?.[1]) - last) < 0.001, said)
  })
}

test("report gives a run's policy the return that the comparison gave it", { skip }, async (context) => {
  const project = new Comparisons(context)
  const { said } = await project.start(`compare ${ROOM} --peers 1 --seeds 1 --until steps=300`).ended
  const { score } = JSON.parse(readFileSync(join(project.cwd, 'compare.jsonl'), 'utf8').split('\n')[0]!)
  const [folder] = readdirSync(join(project.cwd, 'compare-runs')).filter((name) => name.startsWith('ppo-'))
  await project.start(`report compare-runs/${folder} --csv r.csv`).ended
  const [, mean, episodes] = /,policy,[^,]*,,\d+,([^,]+),[^,]*,(\d+),/.exec(readFileSync(join(project.cwd, 'r.csv'), 'utf8')) ?? []
  assert.deepEqual([Number(mean), Number(episodes)], [score.mean, score.episodes], said)
})

test('a run that fails is a row with its reason, stops no other, and is tried again', { skip }, async (context) => {
  const project = new Comparisons(context)
  const sets = "--set 'env.role={role}' --set env.database=postgres://me:MARKED@db"
  const command = `compare ${ROOM} ${sets} --vary env.fault=true,false --peers 1 --seeds 1 --until steps=300 --csv c.csv`
  const { code, said } = await project.start(command).ended
  assert.equal(code, 1, said)
  assert.match(said, /\| 1 +\| ppo, env.fault false .*\| 1 of 1 +\|\n\| - +\| ppo, env.fault true .*\| 0 of 1, 1 failed \|/)
  assert.match(said, /\| ppo, env.fault true \| 1 +\| .*cannot reach <env.database>/)
  assert.ok(!(said + readFileSync(join(project.cwd, 'c.csv'), 'utf8')).includes('MARKED'))
  assert.match((await project.start(command).ended).said, /^2 runs, 1 of them in /)
})

for (const signal of ['SIGINT', 'SIGKILL'] as const) {
  test(`${signal} keeps the finished runs, and leaves no process here or on a host`, { skip }, async (context) => {
    const project = new Comparisons(context)
    const home = project.hosts.add('a', withVariable('ROOM_PAUSE=200'))
    const command = `compare ${ROOM} --seeds 20 --until steps=2k --hosts a --jobs 1`
    const { child, until, ended } = project.start(command)
    await until(
      'a result and a run on a',
      (said) => said.includes('1 of 20: ') && processesIn(home).some(({ words }) => words.includes('--cell')),
    )
    child.kill(signal)
    const { code, said } = await ended
    if (signal === 'SIGINT')
      assert.deepEqual([code, /runs to go; the same command resumes/.test(said), processesIn(project.hosts.root)], [0, true, []])
    await eventually('no process is left', 15_000, () => processesIn(project.hosts.root).length === 0)
    assert.deepEqual(readdirSync(join(home, '.grapevine/hosts/jobs')), [])
    const again = project.start(command)
    await again.until('its first line', (text) => text.includes('already'))
    again.child.kill('SIGINT')
    assert.match((await again.ended).said, /^20 runs, [1-9]\d* of them in /)
  })
}

test('a host whose environment differs is left out, with its results', { skip }, async (context) => {
  const project = new Comparisons(context)
  project.hosts.add('a', withVariable('ROOM_COST=1'))
  const { code, said } = await project.start(`compare ${ROOM} --seeds 2 --until steps=300 --hosts a --jobs 0`).ended
  assert.equal(code, 1, said)
  assert.match(said, /host a is left out.*reward.* is -1[\d.]* there and -0[\d.]* here\..*--accept environment_differs/)
  assert.match(said, /No host is left.*\n2 runs to go/)
})

test('a run is made again once a file of its environment has changed', { skip }, async (context) => {
  const project = new Comparisons(context)
  const keptWith = async (weather: string): Promise<string | undefined> => {
    writeFileSync(join(project.cwd, 'weather.csv'), weather)
    const { said } = await project.start(`compare ${ROOM} --include weather.csv --peers 1 --seeds 1 --until steps=100`).ended
    return /^1 run, (\d) of them/.exec(said)?.[1]
  }
  assert.deepEqual([await keptWith('mild'), await keptWith('mild'), await keptWith('cold')], ['0', '1', '0'])
})

test('simulated swarms run on hosts too', { skip }, async (context) => {
  const project = new Comparisons(context)
  project.hosts.add('a')
  const { code, said } = await project.start(`compare ${ROOM} --peers 1,2 --seeds 1 --until steps=300 --episodes 2 --hosts a --jobs 0`)
    .ended
  assert.equal(code, 0, said)
  assert.match(said, /\n2 of 2: ppo, 2 peers, seed 1, on a: [\s\S]*\| together +\| 2 /)
})

test('a wrong setting anywhere in the grid is refused before any run or login', { skip }, async (context) => {
  const project = new Comparisons(context)
  const cases: Readonly<Record<string, RegExp>> = {
    '--vary gamma=0.9,7': /gamma of ppo must be a number from 0 to 1, not 7/,
    '--algo ppo,dqn': /those of this environment are continuous/,
    '--vary env.fautl=true,false': /never names the option "fautl".*did you mean "fault"/,
    '--strategy pairwise': /--strategy needs several peers/,
    "--hosts 'b cores=4'": /replace cores= of b by --cores/,
    '--env-vars UNSET_HERE': /UNSET_HERE, which is not set here/,
  }
  for (const [flags, sentence] of Object.entries(cases)) {
    const { code, said } = await project.start(`compare ${ROOM} --hosts a ${flags}`).ended
    assert.equal(code, 2, said)
    assert.match(said, sentence)
  }
  assert.deepEqual([project.hosts.calls, existsSync(join(project.cwd, 'compare.jsonl'))], [[], false])
})

test('the library ranks the settings, and its best policy loads without the environment', { skip }, async (context) => {
  const { cwd } = new Comparisons(context)
  const [env, results] = [join(cwd, 'room.mjs'), join(cwd, 'night.jsonl')]
  const common = { steps: 2_000, results, verbose: false }
  const { rankings, unfinished } = await compare(env, { ...common, vary: { learningRate: [1e-9, 0.003] }, envKwargs: { database: '007x' } })
  const [{ winner, best, settings }] = rankings as [(typeof rankings)[number]]
  assert.deepEqual([winner, unfinished, settings.map(({ runs }) => runs.length)], ['ppo, learning_rate 0.003', 0, [3, 3]])
  const policy = await loadPolicy(best!.policyFile)
  const [low, high] = [0.1, 0.9].map((target) => (policy.act(Float32Array.of(target), { deterministic: true }) as Float32Array)[0]!)
  assert.ok(low! < high!, `${low} and ${high}`)

  await assert.rejects(compare(env, { ...common, learnigRate: 1 } as never), {
    code: 'keyword',
    message: /compare\(\).*did you mean learningRate/,
  })
  await assert.rejects(compare(env, { ...common, lan: true } as never), { code: 'keyword', message: /"lan", which only train\(\) takes/ })
  await assert.rejects(compare(env, { ...common, seeds: 0 }), { code: 'usage', message: /^seeds must be a whole number/ })
  await assert.rejects(compare(class {} as never, common), { code: 'usage', message: /exists only in this program/ })
  const stopped = await compare(env, { ...common, steps: 10_000_000, signal: AbortSignal.timeout(500) })
  assert.equal(stopped.unfinished, 3)
})
