/** A run goes on after an edit of its environment that the user accepts, and nothing from before the edit passes as a figure of the new task. */

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { train } from '../../src/index.ts'
import { savedCandidates } from '../../src/learn/search/saved.ts'
import { folderStorage } from '../../src/platform/node/storage.ts'
import { manifestOf } from '../../src/saved/saved-policy.ts'
import { loadBest, loadCheckpoint } from '../../src/store/checkpoints.ts'
import { BUILT_LAUNCHER } from '../support/built.ts'
import { TestDaemon } from '../support/daemon.ts'
import { FakeHosts, processesIn } from '../support/hosts.ts'
import { DEADLINE_MS, ended, LOCAL, warnings } from '../support/market.ts'
import { written } from '../support/own-files.ts'

/** Every episode has one step, which pays the number in prize.txt, times the variable FACTOR. */
const PAY = `import { readFileSync } from 'node:fs'
const prize = Number(readFileSync(new URL('prize.txt', import.meta.url), 'utf8')) * Number(process.env.FACTOR ?? 1)
export const make = ({ database, width = 1 }) => ({
  observationSpace: { kind: 'box', shape: [1], low: 0, high: 1 }, actionSpace: { kind: 'discrete', n: 2 },
  reset: () => ({ observation: [0] }), step: () => ({ observation: [0], reward: prize, terminated: true, truncated: false }),
})
`
const ACCEPT = '--accept environment_differs'
const LAST_SENTENCE = / If you mean it, add --accept environment_differs\.\n$/

function project() {
  const cwd = dirname(written({ 'pay.mjs': PAY, 'prize.txt': '100' }))
  const grapevine = (words: string, expected = 0, env = {}): string => {
    const line = `'${process.execPath}' '${BUILT_LAUNCHER}' ${words}`
    const ran = spawnSync('sh', ['-c', line], { cwd, env: { ...process.env, ...env }, encoding: 'utf8', timeout: DEADLINE_MS })
    assert.equal(ran.status, expected, `${line}: ${ran.stdout}${ran.stderr}`)
    return ran.stdout + ran.stderr
  }
  const start = (words: string, expected = 0, env = {}) => grapevine(`start --env ./pay.mjs --cores 1 --no-http ${words}`, expected, env)
  return {
    cwd,
    grapevine,
    start,
    storage: folderStorage(join(cwd, 'run')),
    setPrize: (prize: number) => writeFileSync(join(cwd, 'prize.txt'), `${prize}`),
  }
}

test('an accepted edit keeps the run, covers only itself, and outdates the earlier returns', async () => {
  const { cwd, grapevine, start, storage, setPrize } = project()
  assert.match(start('--data-dir run --eval-every 300 --threshold 50 --until steps=600'), /returns 100\.0/)
  const before = await loadCheckpoint(storage, 'run')
  assert.equal((await loadBest(storage))!.facts.evaluation!.mean, 100)

  setPrize(1)
  const refusal = start('--resume run --until steps=1', 2)
  assert.match(refusal, /prize\.txt differs from the run's copy.* is 1 here and 100 when the run was created/)
  assert.match(refusal, LAST_SENTENCE)
  assert.equal((await loadCheckpoint(storage, 'run')).name, before.name)

  // Nothing is evaluated here, so any score would be one from before the edit.
  start(`--resume run --until steps=1 --eval-every 0 ${ACCEPT}`)
  const after = await loadCheckpoint(storage, 'run')
  assert.deepEqual([after.facts.run, after.manifestBytes], [before.facts.run, before.manifestBytes])
  assert.ok(after.facts.steps >= before.facts.steps)
  assert.deepEqual([after.facts.returnMean, (await loadBest(storage))!.facts.evaluation], [null, null])
  assert.doesNotMatch(grapevine('runs run'), / 100(\.0)? /)

  const resumed = start('--resume run --eval-every 300 --threshold 50 --until solved,steps=1200', 4)
  assert.match(resumed, /returns 1\.00/)
  assert.doesNotMatch(resumed, /warning|100\.0/)
  assert.doesNotMatch(grapevine('export run --env ./pay.mjs --out policy.safetensors'), /differ/)
  for (const path of ['run', 'policy.safetensors'])
    assert.match(grapevine(`eval ${path} --env ./pay.mjs --episodes 2`), /^(?!.*differs).*mean return 1\.00/s)

  assert.match(start('--resume run --until steps=1', 2, { FACTOR: '-1' }), /is -1 here and 1 when the last edit was accepted/)
  setPrize(100)
  assert.match(start('--continue --data-dir run --until steps=1', 2), LAST_SENTENCE)
  setPrize(1)
  writeFileSync(join(cwd, 'pay.mjs'), PAY.replace('n: 2', 'n: 3'))
  assert.match(start(`--resume run --until steps=1 ${ACCEPT}`, 2), /action is Discrete\(3\) here.*--init-from/)
})

test('an accepted variable holds for that value only', () => {
  const { start } = project()
  start('--data-dir run --until steps=100 --eval-every 0')
  const resume = '--resume run --until steps=1 --eval-every 0'
  start(`${resume} ${ACCEPT}`, 0, { FACTOR: '1.05' })
  assert.doesNotMatch(start(resume, 0, { FACTOR: '1.05' }), /differs/)
  assert.match(start(resume, 2, { FACTOR: '-1' }), LAST_SENTENCE)
})

test('a replay buffer outlives a comment, and not another reward', () => {
  const { cwd, start, setPrize } = project()
  start('--data-dir run --algo apex --until steps=200 --eval-every 0')
  const resume = `--resume run --until steps=1 --eval-every 0 ${ACCEPT}`
  appendFileSync(join(cwd, 'pay.mjs'), '// a comment\n')
  assert.doesNotMatch(start(resume), /replay buffer starts empty/)
  setPrize(1)
  assert.match(start(resume), /replay buffer starts empty/)
})

test("a search's candidates keep their weights and lose their scores", async () => {
  const { start, storage, setPrize } = project()
  const scores = async () =>
    savedCandidates((await loadCheckpoint(storage, 'run')).state).map(({ scores }) => scores.map(({ mean }) => mean))
  start('--data-dir run --search --until steps=2000')
  const before = await scores()
  assert.ok(before.flat().includes(100))
  setPrize(1)
  assert.doesNotMatch(start(`--resume run --until steps=1 ${ACCEPT}`), /100\.0/)
  const after = await scores()
  assert.deepEqual([after.length, after.flat().includes(100)], [before.length, false])
})

test('the command of a refusal creates a run with all settings of the refused one, and shows no private value', async () => {
  const { cwd, grapevine, start, storage } = project()
  writeFileSync(join(cwd, 'tuned.yaml'), 'algo: a2c\npreset: classic\nset: { gamma: 0.5, learning_rate: 0.5, frameStack: 2 }\n')
  const sets = ['learningRate=0.01', 'layers=8,8', 'env.width=3', 'env.maxEpisodeSteps=7', 'env.database=hunter2', 'evalEnv.width=4']
  start(`--data-dir run --config tuned.yaml --seed 3 --codec f16 --until steps=100 ${sets.map((set) => `--set ${set}`).join(' ')}`)
  appendFileSync(join(cwd, 'pay.mjs'), '// a comment\n')
  const refusal = start('--resume run', 2)
  assert.doesNotMatch(refusal, /hunter2/)
  assert.match(refusal, /--set evalEnv\.width=4 /)
  grapevine(/`.*? (start .*)`/.exec(refusal)![1]!)

  const [first, second] = await Promise.all(
    [storage, folderStorage(join(cwd, 'run-2'))].map(async (folder) => {
      const { environment, algorithm, network, wrappers, averaging, seed } = manifestOf(await loadCheckpoint(folder, ''))
      return { options: environment.options, algorithm, network, wrappers, averaging, seed }
    }),
  )
  assert.deepEqual([first!.algorithm.hyperparameters.gamma, first!.options.database], [0.5, 'hunter2'])
  assert.deepEqual(second, first)
})

test('a friend joins an edited run with the edited files only, and an accepted difference of its own covers no other', async (context) => {
  const [own, friend] = [project(), project()]
  own.start('--data-dir run --until steps=100 --eval-every 0')
  own.setPrize(1)
  const resume = ['start', '--resume', '--env', './pay.mjs', ...ACCEPT.split(' '), ...LOCAL]
  const creator = TestDaemon.spawn(context, resume, { cwd: own.cwd, dataDir: join(own.cwd, 'run'), stepsPerSecond: 200 })
  const { addresses } = await creator.event('listening', DEADLINE_MS)
  const joining = `join ${addresses[0]} --env ./pay.mjs --data-dir run --continue --until steps=1 --eval-every 0 --cores 1 --no-http`
  assert.match(friend.grapevine(joining, 3), /prize\.txt differs from the run's copy/)
  friend.setPrize(1)
  assert.doesNotMatch(friend.grapevine(joining), /differs/)
  friend.grapevine(`${joining} ${ACCEPT}`, 0, { FACTOR: '2' })
  assert.match(friend.grapevine(joining, 0, { FACTOR: '2' }), /accepted at an earlier start/)
  assert.match(friend.grapevine(joining, 2, { FACTOR: '3' }), LAST_SENTENCE)
  await creator.terminate()
})

test('hosts that still run the earlier files are restarted with the edited ones, and need no acceptance of their own', async (context) => {
  const hosts = new FakeHosts(context)
  const home = hosts.add('a', `PATH='${dirname(process.execPath)}':$PATH`)
  const { cwd, setPrize } = project()
  const options = { cwd, dataDir: join(cwd, 'run'), env: { GRAPEVINE_SSH: hosts.ssh }, stepsPerSecond: 200 }
  const start = ['start', '--env', './pay.mjs', '--continue', '--hosts', 'a', '--detach']
  const peerOnHost = () => processesIn(home).find(({ words }) => words.includes('join'))!
  await ended(context, start, options)
  const earlier = peerOnHost()
  setPrize(1)
  const launcher = await ended(context, [...start, ...ACCEPT.split(' ')], options)
  assert.deepEqual(warnings(launcher, 'peer_differs'), [])
  const { pid, words } = peerOnHost()
  assert.notEqual(pid, earlier.pid)
  assert.equal(JSON.parse(readFileSync(words[words.indexOf('--config') + 1]!, 'utf8')).accept, undefined)
})

test('train continues after an accepted edit, and its refusal has the settings of the run', async () => {
  const { cwd, setPrize } = project()
  const options = { dataDir: join(cwd, 'run'), steps: 300, cores: 1, verbose: false, noHttp: true }
  const env = join(cwd, 'pay.mjs')
  const first = await train(env, { ...options, gamma: 0.5, seed: 4, envKwargs: { width: 3 } })
  setPrize(1)
  await assert.rejects(train(env, options), {
    code: 'environment_differs',
    message: /`algo: "ppo", seed: 4, gamma: 0\.5, envKwargs: \{"width": 3\}, initFrom: .*`.* add accept: "environment_differs"\.$/,
  })
  const second = await train(env, { ...options, accept: 'environment_differs' })
  assert.deepEqual([second.facts.run, second.facts.returnMean], [first.facts.run, 1])
  assert.equal((await train(env, options)).facts.run, first.facts.run)
})
