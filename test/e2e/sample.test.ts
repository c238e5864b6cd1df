/** Real peers compare their environments by the run's sample: hosts, friends, and a run that is resumed. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { BUILT_LAUNCHER } from '../support/built.ts'
import { TestDaemon } from '../support/daemon.ts'
import { writeShop } from '../support/days.ts'
import { FakeHosts, processesIn } from '../support/hosts.ts'
import { DEADLINE_MS, ended, LOCAL, MARKET, market, warnings } from '../support/market.ts'
import { scratchFolder } from '../support/scratch.ts'

const skip = withoutGymnasium()
/** The error of a daemon that must exit with code 2 before it listens. */
async function refused(context: TestContext, args: readonly string[], options: Parameters<typeof TestDaemon.spawn>[2]): Promise<string> {
  const daemon = TestDaemon.spawn(context, [...args, ...LOCAL], options)
  const { code } = await daemon.ended
  const said = [...daemon.all('error').map(({ message }) => message), ...daemon.log].join('\n')
  assert.deepEqual([code, daemon.all('listening')], [2, []], said)
  return said
}

const filesIn = (folder: string) => readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name))
const contentsOf = (folder: string) =>
  Object.fromEntries(filesIn(folder).flatMap((path) => (statSync(path).isFile() ? [[path, readFileSync(path, 'base64')]] : [])))

test('a host gets a listed folder, and a variable is named or forwarded', { skip }, async (context) => {
  const hosts = new FakeHosts(context)
  const home = hosts.add('a', `unset SHOP_FEE; PATH='${dirname(process.execPath)}':$PATH`)
  const cwd = join(hosts.root, 'project')
  writeShop(cwd)
  const fee = '0.250000007654321'
  const options = { cwd, dataDir: join(cwd, 'run'), env: { GRAPEVINE_SSH: hosts.ssh, SHOP_FEE: fee }, stepsPerSecond: 200 }
  const start = ['start', '--env', './shop.py', '--hosts', 'a']

  const first = TestDaemon.spawn(context, [...start, ...LOCAL], options)
  const { message } = await first.event('warning', DEADLINE_MS, ({ code }) => code === 'peer_differs')
  assert.match(message, /on peer a .* reward in step 1 of episode 1 is [01] there and (-0.25|0.75) where .* \(its source names SHOP_FEE\)/)
  assert.match(warnings(first, 'host_variables').join(), /^Host a .* SHOP_FEE is set only here\. .* --env-vars SHOP_FEE\.$/)
  assert.equal(filesIn(home).filter((path) => /days.\d\.txt$/.test(path)).length, 8)
  first.signal('SIGINT')
  await first.ended

  const second = await ended(context, [...start, '--continue', '--env-vars', 'SHOP_FEE', '--detach'], options)
  assert.deepEqual([...warnings(second, 'peer_differs'), ...warnings(second, 'host_variables')], [])
  const peer = processesIn(home).find(({ words }) => words.includes('join'))!
  assert.ok(readFileSync(`/proc/${peer.pid}/environ`, 'utf8').includes(`SHOP_FEE=${fee}`))
  const stored = filesIn(hosts.root).filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile())
  assert.deepEqual(
    stored.filter((path) => readFileSync(path, 'latin1').includes(fee)),
    [],
  )
  assert.ok(!JSON.stringify([processesIn(hosts.root), first.events, second.events, second.log]).includes(fee))
})

test('a friend whose module differs leaves and is named, and a resume that differs changes no file', async (context) => {
  const [cwd, elsewhere] = [market(), market()]
  const options = { cwd, dataDir: join(cwd, 'run'), stepsPerSecond: 200 }
  const env = { MARKET_FEE: '0.5' }
  const start = ['start', '--env', './market.mjs']
  const creator = TestDaemon.spawn(context, [...start, '--wait-for-peers', '1', ...LOCAL], { ...options, env })
  const { addresses } = await creator.event('listening', DEADLINE_MS)
  const joining = ['join', addresses[0]!, '--env', './market.mjs', '--until', 'steps=1']

  assert.match(
    await refused(context, [...joining, '--peer-name', 'ada'], { cwd: elsewhere }),
    /on this peer .* reward in step 1 of episode 1 is 1 here and 0.5 where.* add --accept environment_differs\.$/m,
  )
  // The creator waits for no peer that has left, and has given this one no weights.
  await creator.status(DEADLINE_MS, ({ steps }) => steps > 0)
  assert.deepEqual(creator.all('served'), [])
  const friend = { cwd: elsewhere, dataDir: join(elsewhere, 'run') }
  assert.deepEqual(warnings(await ended(context, joining, { ...friend, env }), 'environment_differs'), [])
  const ofFriend = contentsOf(friend.dataDir)
  await refused(context, [...joining, '--continue', '--peer-name', 'bob'], friend)
  assert.deepEqual(contentsOf(friend.dataDir), ofFriend)
  const meant = await ended(context, [...joining, '--peer-name', 'cy', '--accept', 'environment_differs'], { cwd: elsewhere })
  assert.equal(warnings(meant, 'environment_differs').length, 1)
  // No reset opens this file, so only its digest shows the change.
  writeFileSync(join(elsewhere, 'days/7.txt'), '1')
  assert.match(
    await refused(context, [...joining, '--peer-name', 'di'], { cwd: elsewhere, env }),
    /days\/7.txt differs from the run's copy/,
  )
  await creator.terminate()
  const told = warnings(creator, 'peer_differs')
  assert.equal(told.length, 4)
  assert.match(told[0]!, /on peer ada .* reward in step 1 of episode 1 is 1 there and 0.5 where.* takes no part/)
  assert.match(told[2]!, /on peer cy .* takes part, as was accepted/)
  assert.match(told[3]!, /on peer di .* differ in 1 file/)
  assert.deepEqual(warnings(creator, 'join_failed'), [])
  assert.deepEqual(creator.all('summary')[0]!.leftOut, ['ada', 'bob', 'di'])

  const before = contentsOf(options.dataDir)
  for (const how of [['--resume'], ['--continue'], ['--resume', '--hosts', 'localhost']]) {
    assert.match(await refused(context, [...start, ...how], options), /is 1 here and 0.5 when the run was created.*--init-from.*--accept/)
    assert.deepEqual(contentsOf(options.dataDir), before, how.join(' '))
  }
  const resumed = await ended(context, [...start, '--resume', '--until', 'steps=1'], { ...options, env })
  assert.deepEqual(warnings(resumed, 'environment_differs'), [])
  const [sample] = readdirSync(join(cwd, 'run/samples'))
  if (process.platform !== 'win32') assert.equal(statSync(join(cwd, 'run/samples', sample!)).mode & 0o777, 0o600)
})

test('a launcher goes on without a host that differs, and keeps it once that difference was accepted', async (context) => {
  const hosts = new FakeHosts(context)
  const home = hosts.add('a', `unset MARKET_FEE MARKET_KEY; PATH='${dirname(process.execPath)}':$PATH`)
  const cwd = market()
  writeFileSync(join(cwd, 'market.mjs'), `${MARKET}\nexport const key = process.env.MARKET_KEY`)
  const env = { GRAPEVINE_SSH: hosts.ssh, MARKET_FEE: '0.5', MARKET_KEY: 'k' }
  const options = { cwd, dataDir: join(cwd, 'run'), env, stepsPerSecond: 200 }
  const alone = ['start', '--env', './market.mjs', '--continue']
  const start = [...alone, '--hosts', 'a', '--env-vars', 'MARKET_KEY', ...LOCAL]
  const launcher = TestDaemon.spawn(context, start, options)
  const { message } = await launcher.event('host', DEADLINE_MS, ({ state }) => state === 'failed')
  // A forwarded variable is no suspect, and stays in the advice.
  assert.match(
    message,
    /^1 peer left the run: .*\(its source names MARKET_FEE\).* --env-vars MARKET_KEY,MARKET_FEE\. .*environment_differs\.$/,
  )
  assert.match(
    warnings(launcher, 'peer_differs').join(),
    /on peer a .*\(its source names MARKET_FEE\).* --env-vars MARKET_KEY,MARKET_FEE\.$/,
  )
  assert.match(warnings(launcher, 'host_variables').join(), / --env-vars MARKET_KEY,MARKET_FEE\.$/)
  const { steps } = await launcher.status(DEADLINE_MS)
  await launcher.status(DEADLINE_MS, (later) => later.steps > steps)
  launcher.signal('SIGINT')
  assert.equal((await launcher.ended).code, 0)
  assert.match(launcher.all('summary')[0]!.lines.join(' '), /Peer a was left out, because its environment differs/)
  assert.deepEqual([launcher.all('served'), filesIn(home).filter((path) => /-1.checkpoints/.test(path))], [[], []])

  for (const accepting of [['--accept', 'environment_differs'], []]) {
    const keeping = TestDaemon.spawn(context, [...start, ...accepting], options)
    await keeping.event('warning', DEADLINE_MS, (event) => event.code === 'peer_differs' && event.message.includes('takes part'))
    await keeping.status(DEADLINE_MS, ({ peers }) => peers.some(({ state }) => state === 'alive'))
    keeping.signal('SIGINT')
    await keeping.ended
  }
})

test('with one environment, no peer has two instances open at a time', async (context) => {
  const cwd = scratchFolder()
  const source = `import { appendFileSync } from 'node:fs'
export default class {
  observationSpace = { kind: 'discrete', n: 2 }
  actionSpace = { kind: 'discrete', n: 2 }
  constructor() { appendFileSync(process.env.INSTANCES, '(') }
  reset() { return { observation: 0 } }
  step(action) { return { observation: 0, reward: action, terminated: true, truncated: false } }
  close() { appendFileSync(process.env.INSTANCES, ')') }
}`
  writeFileSync(join(cwd, 'robot.mjs'), source)
  const as = (name: string) => ({ cwd, dataDir: join(cwd, name), env: { INSTANCES: join(cwd, `${name}.txt`) }, stepsPerSecond: 200 })
  const creator = TestDaemon.spawn(context, ['start', '--env', './robot.mjs', '--set', 'environments=1', ...LOCAL], as('creator'))
  const { addresses } = await creator.event('listening', DEADLINE_MS)
  const briefly = ['--env', './robot.mjs', '--until', 'steps=1']
  await ended(context, ['join', addresses[0]!, ...briefly], as('joiner'))
  await creator.terminate()
  await ended(context, ['start', '--resume', ...briefly], as('joiner'))
  for (const name of ['creator', 'joiner']) assert.match(readFileSync(join(cwd, `${name}.txt`), 'utf8'), /^(\(\))+$/, name)
})

test('an environment that may be a real system gets no instance for the sample, and the launcher says so', async (context) => {
  const cwd = market()
  const start = ['start', '--env', './market.mjs', '--set', 'environments=1', '--hosts', 'localhost', ...LOCAL]
  const launcher = TestDaemon.spawn(context, start, { cwd, stepsPerSecond: 200 })
  const { message } = await launcher.event('note', DEADLINE_MS, ({ code }) => code === 'not_compared')
  assert.match(message, /^Peers cannot compare .* may be a real system, so it gets no actions/)
  launcher.signal('SIGINT')
  await launcher.ended
  assert.ok(!readdirSync(launcher.dataDir).includes('samples'))
})

test('the check and the start name the order of a set, unless the user has fixed it or sorts it', { skip }, async (context) => {
  const cwd = scratchFolder()
  const depot = (order: string) => `import gymnasium as gym
PARTS = ${order}({"bolt", "nut", "washer", "screw", "rivet", "pin"})
class Depot(gym.Env):
    observation_space = action_space = gym.spaces.Discrete(6)
    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        return PARTS.index(sorted(PARTS)[self.np_random.integers(6)]), {}
    def step(self, action):
        return 0, 0.0, True, False, {}
`
  writeFileSync(join(cwd, 'depot.py'), depot('list'))
  writeFileSync(join(cwd, 'tidy.py'), depot('sorted'))
  const checked = (file: string, PYTHONHASHSEED?: string) =>
    spawnSync(process.execPath, [BUILT_LAUNCHER, 'envs', '--check', file], {
      cwd,
      env: { ...process.env, PYTHONHASHSEED },
      encoding: 'utf8',
    })
  assert.match(checked('./depot.py').stdout, /order of a set .* first observation\[\d\] in episode \d .* PYTHONHASHSEED/)
  for (const { status, stdout } of [checked('./tidy.py'), checked('./depot.py', '5')])
    assert.deepEqual([status, /hash/i.test(stdout)], [0, false])
  const daemon = TestDaemon.spawn(context, ['start', '--env', './depot.py', ...LOCAL], { cwd, env: { PYTHONHASHSEED: undefined } })
  await daemon.event('warning', DEADLINE_MS, ({ code }) => code === 'hash_seed')
})
