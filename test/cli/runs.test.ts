/** `grapevine runs` and `--run`, on data folders that the releases wrote. */
import assert from 'node:assert/strict'
import { cpSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import type { Listing } from '../../src/cli/runs/listing.ts'
import { acquireLock } from '../../src/platform/node/lock.ts'
import { unpacked } from '../release/released.ts'
import { scratchFolder } from '../support/scratch.ts'
import { said } from './fake.ts'

const [older, newer] = [unpacked('3afa0c7'), unpacked('6a90513')]
const home = scratchFolder()
process.env.HOME = home
process.env.USERPROFILE = home
const PPO = 'd6f98bb4cc12'

/** The run of PPO, and a later one of A2C. */
const both = join(home, '.grapevine', 'default')
cpSync(join(older, 'a2c'), both, { recursive: true })
for (const kind of ['checkpoints', 'records']) {
  for (const name of readdirSync(join(both, kind))) renameSync(join(both, kind, name), join(both, kind, name.replace(/^0/, '1')))
  cpSync(join(older, 'ppo', kind), join(both, kind), { recursive: true })
}

const listed = async (...words: string[]): Promise<Listing> => JSON.parse((await said(['runs', ...words, '--json'])).out)
const evaluated = async (...words: string[]) => JSON.parse((await said(['eval', ...words, '--episodes', '1', '--json'])).out)

test('the folders of both releases are listed', async () => {
  const { runs, problems } = await listed(older, '--data-dir', newer)
  assert.deepEqual(problems, [])
  const algorithms = runs.map(({ algorithm }) => algorithm)
  for (const name of ['a2c', 'a3c', 'apex', 'impala', 'ppo', 'sac', 'a program']) assert.ok(algorithms.includes(name), name)
  const { environment, steps, folder, running } = runs.find(({ algorithm }) => algorithm === 'sac')!
  assert.deepEqual([environment, steps, folder, running], ['Pendulum-v1', 6_000, join(newer, 'sac'), false])
  const dates = runs.map(({ date }) => date)
  assert.deepEqual(dates, dates.toSorted().reverse())
})

test('without a folder the default ones are listed, and only the latest run of a held folder is running', async () => {
  const { release } = await acquireLock(both)
  const { code, out, err } = await said(['runs'])
  await release()
  assert.deepEqual([code, err], [0, ''])
  assert.match(out, /^ID +NAME +ENVIRONMENT +ALGORITHM +DATE \(UTC\) +DURATION +PEERS +STEPS +RETURN +EPISODES +STATE +FOLDER\n/)
  assert.match(
    out,
    /\nd6f98bb4cc12 +- +CartPole-v1 +ppo +\d{4}-\d\d-\d\d \d\d:\d\d +1\.7 s +1 +20,000 +\d+\.\d +- +stopped +~.\.grapevine.default\n/,
  )
  assert.match(out, / a2c .* running /)
})

test("the folders of Python's train are default folders", async (context) => {
  const folder = join(home, '.grapevine', 'Pendulum-20260314-ab12')
  cpSync(join(newer, 'sac'), folder, { recursive: true })
  context.after(() => rmSync(folder, { recursive: true }))
  assert.deepEqual(new Set((await listed()).runs.map((run) => run.folder)), new Set([folder, both]))
})

test('a report takes several runs, by --run or by folder, and names the settings that differ', async () => {
  const out = join(home, 'several.html')
  const made = await said(['report', both, join(newer, 'sac'), '--run', PPO, '--run', '9926', '--out', out, '--json'])
  assert.deepEqual(
    JSON.parse(made.out).runs.map(({ label }: { label: string }) => label),
    ['algorithm=ppo', 'algorithm=a2c', 'sac'],
  )
  const page = readFileSync(out, 'utf8')
  assert.ok(page.includes('<tr><td>algorithm</td><td>ppo</td><td>a2c</td><td>sac</td></tr>'))
  assert.ok(page.includes('<tr><td>environment</td><td>CartPole-v1</td><td>CartPole-v1</td><td>Pendulum-v1</td></tr>'))
  assert.doesNotMatch(page, /<td>(nonce|dataDir|engine)<\/td>/)
})

test('the curves of stored runs are written as CSV and SVG, which replace only their like', async () => {
  const [csv, svg] = [join(home, 'curves.csv'), join(home, 'curves.svg')]
  const report = (...words: string[]) => said(['report', join(older, 'ppo'), join(newer, 'sac'), ...words])
  for (const _ of ['new', 'replaced']) assert.match((await report('--csv', csv, '--svg', svg)).out, /^wrote .*csv: .*\nwrote .*svg: .*\n$/)
  for (const run of ['ppo', 'sac']) assert.match(readFileSync(csv, 'utf8'), new RegExp(`^${run},.*,training,`, 'm'))
  assert.equal(readFileSync(svg, 'utf8').match(/<polyline/g)!.length >= 2, true)
  const before = readFileSync(csv, 'utf8')
  assert.match((await report('--svg', csv)).err, /is there already and is no picture of a report/)
  assert.match((await report('--csv', csv, '--svg', csv)).err, /both name/)
  assert.match((await said(['report', join(older, 'policy.safetensors'), '--csv', csv])).err, /--csv has no curve .* exported policy/)
  assert.equal(readFileSync(csv, 'utf8'), before)
})

test('a report runs a custom environment only where it is named', async () => {
  const out = join(home, 'custom.html')
  const { code, out: printed } = await said(['report', join(newer, 'crlf'), '--out', out])
  assert.equal(code, 0)
  for (const text of [printed, readFileSync(out, 'utf8')])
    assert.match(text, /The policy is not shown playing\. .*name it with --env MODULE/)
  assert.doesNotMatch(readFileSync(out, 'utf8'), /<img|The policy playing/)
})

test('eval names the one file of an environment that has changed since training', async () => {
  const file = join(newer, 'tasks', 'crlf.ts')
  writeFileSync(file, `${readFileSync(file, 'utf8')}// changed\r\n`)
  const { code, err } = await said(['eval', join(newer, 'crlf'), '--env', file, '--episodes', '1'])
  assert.deepEqual([code, err], [0, "grapevine: The environment differs from training: crlf.ts differs from the run's copy.\n"])
})

test('--run chooses among the runs of a folder, with or without its path', async () => {
  assert.equal((await evaluated(both)).algorithm, 'a2c')
  const alone = await evaluated(join(older, 'ppo'))
  assert.deepEqual(await evaluated(both, '--run', 'D6F9'), alone)
  assert.deepEqual(await evaluated('--run', PPO), alone)
  for (const replica of ['self', 'mean', 'swarm']) assert.equal((await evaluated('--run', PPO, '--of', replica)).algorithm, 'ppo', replica)
  const [chosen, plain] = [join(home, 'chosen.safetensors'), join(home, 'plain.safetensors')]
  await said(['export', '--run', PPO, '--out', chosen])
  await said(['export', join(older, 'ppo'), '--out', plain])
  assert.deepEqual(readFileSync(chosen), readFileSync(plain))
  assert.equal((await evaluated(newer, '--run', 'Pendulum-v1')).algorithm, 'sac')
})

test('export takes the format from the ending, unless one is given', async () => {
  const written = async (name: string, ...flags: string[]) => {
    await said(['export', both, '--out', join(home, name), ...flags])
    return readFileSync(join(home, name))
  }
  assert.deepEqual(await written('a.onnx'), await written('b.bin', '--format', 'onnx'))
  assert.deepEqual(await written('c.onnx', '--format', 'safetensors'), await written('d.bin'))
})

test('an unknown or ambiguous run lists the candidates', async () => {
  for (const [word, message] of [
    ['CartPole-v1', /^grapevine: --run CartPole-v1 fits 2 runs; give the id of one:\n/],
    ['nothing', /^grapevine: There is no run nothing in the default folders of ~.\.grapevine; give the id or name of one of these/],
  ] as const) {
    const { code, err } = await said(['eval', '--run', word])
    assert.equal(code, 2)
    assert.match(err, message)
    assert.ok(err.includes(PPO) && err.includes(' a2c '), err)
  }
  assert.match((await said(['eval', join(older, 'policy.safetensors'), '--run', PPO])).err, /it is a file, not a data folder/)
})

test('a damaged or foreign folder costs one line', async () => {
  const place = scratchFolder()
  const [cut, foreign] = [join(place, 'cut'), join(place, 'foreign')]
  cpSync(join(older, 'ppo'), cut, { recursive: true })
  mkdirSync(join(foreign, 'checkpoints'), { recursive: true })
  writeFileSync(join(foreign, 'checkpoints', 'model.zip'), 'other')
  const first = join(cut, 'checkpoints', `00000002-${PPO}116b.safetensors`)
  const second = first.replace('00000002-', '00000003-')
  cpSync(first, second)
  truncateSync(second, 5_000)
  assert.equal((await listed(cut)).runs.length, 1, 'by the checkpoint before')
  writeFileSync(first, 'nonsense, and more of it')
  const { code, out, err } = await said(['runs', cut, foreign, join(place, 'absent'), both])
  assert.deepEqual([code, out.trimEnd().split('\n').length], [0, 3])
  assert.deepEqual(err.trimEnd().split('\n'), [
    `grapevine: Run ${PPO} in ${cut} is left out: its checkpoints are damaged (it does not begin like one).`,
    `grapevine: ${foreign} is left out: it holds no run.`,
    `grapevine: ${join(place, 'absent')} is left out: there is no such folder.`,
  ])
  assert.equal((await said(['runs', foreign])).code, 1)
  assert.match((await said(['eval', cut, '--run', 'd6'])).err, /its checkpoints are damaged/)
})

test('export plays the given number of episodes, and refuses it where it plays none', async () => {
  const exported = (of: string) => said(['export', both, '--of', of, '--episodes', '2', '--out', join(home, `${of}.safetensors`)])
  for (const replica of ['swarm', 'mean']) assert.match((await exported(replica)).out, / over 2 episodes\n$/)
  assert.match((await exported('self')).err, /--episodes needs --of swarm or --of mean/)
})
