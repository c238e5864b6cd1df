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
import { FakeHosts, peersIn, processesIn } from '../support/hosts.ts'
import { scratchFolder } from '../support/scratch.ts'

const DEADLINE_MS = 120_000
const skip = withoutGymnasium()
const LOCAL = ['--listen', '127.0.0.1:0', '--no-http', '--cores', '1']

const warnings = (daemon: TestDaemon, code: string) => daemon.all('warning').flatMap((event) => (event.code === code ? event.message : []))

async function ended(context: TestContext, args: readonly string[], options: Parameters<typeof TestDaemon.spawn>[2]) {
  const daemon = TestDaemon.spawn(context, [...args, ...LOCAL], options)
  assert.equal((await daemon.ended).code, 0, daemon.log.join('\n'))
  return daemon
}

test('a host gets a listed folder, and a variable is named or forwarded', { skip }, async (context) => {
  const hosts = new FakeHosts(context)
  const home = hosts.add('a', `unset SHOP_FEE; PATH='${dirname(process.execPath)}':$PATH`)
  const cwd = join(hosts.root, 'project')
  writeShop(cwd)
  const fee = '0.250000007654321'
  const options = { cwd, dataDir: join(cwd, 'run'), env: { GRAPEVINE_SSH: hosts.ssh, SHOP_FEE: fee }, stepsPerSecond: 200 }
  const start = ['start', '--env', './shop.py', '--hosts', 'a']

  const first = TestDaemon.spawn(context, [...start, ...LOCAL], options)
  const { message } = await first.event('warning', DEADLINE_MS, ({ code }) => code === 'environment_differs')
  assert.match(message, /on peer a .* reward in step 1 of episode 1 is [01] there and (-0.25|0.75) where .* \(its source names SHOP_FEE\)/)
  assert.match(warnings(first, 'host_variables').join(), /^Host a .* SHOP_FEE is set only here\. .* --env-vars SHOP_FEE\.$/)
  const filesIn = (folder: string) => readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name))
  assert.equal(filesIn(home).filter((path) => /days.\d\.txt$/.test(path)).length, 8)
  first.signal('SIGINT')
  await first.ended

  const second = await ended(context, [...start, '--continue', '--env-vars', 'SHOP_FEE', '--detach'], options)
  assert.deepEqual([...warnings(second, 'environment_differs'), ...warnings(second, 'host_variables')], [])
  const peer = processesIn(home).find(({ words }) => words.includes('join'))!
  assert.ok(readFileSync(`/proc/${peer.pid}/environ`, 'utf8').includes(`SHOP_FEE=${fee}`))
  const stored = filesIn(hosts.root).filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile())
  assert.deepEqual(
    stored.filter((path) => readFileSync(path, 'latin1').includes(fee)),
    [],
  )
  assert.ok(!JSON.stringify([processesIn(hosts.root), first.events, second.events, second.log]).includes(fee))
})

const MARKET = `import { readdirSync, readFileSync } from 'node:fs'
export default class Market {
  observationSpace = { kind: 'discrete', n: 2 }
  actionSpace = { kind: 'discrete', n: 2 }
  reset() { return { observation: Number(readFileSync(new URL('days/' + readdirSync(new URL('days', import.meta.url))[0], import.meta.url))) } }
  step() { return { observation: 0, reward: 1 - Number(process.env.MARKET_FEE ?? 0), terminated: true, truncated: false } }
}`

function market(): string {
  const cwd = scratchFolder()
  writeShop(cwd)
  writeFileSync(join(cwd, 'market.mjs'), MARKET)
  return cwd
}

test('a friend and a resumed run are told how their module differs, and so is the creator', async (context) => {
  const [cwd, elsewhere] = [market(), market()]
  const options = { cwd, dataDir: join(cwd, 'run'), stepsPerSecond: 200 }
  const creator = TestDaemon.spawn(context, ['start', '--env', './market.mjs', ...LOCAL], { ...options, env: { MARKET_FEE: '0.5' } })
  const { addresses } = await creator.event('listening', DEADLINE_MS)
  const joining = ['join', addresses[0]!, '--env', './market.mjs', '--until', 'steps=1']

  const same = await ended(context, joining, { cwd: elsewhere, env: { MARKET_FEE: '0.5' } })
  assert.deepEqual(warnings(same, 'environment_differs'), [])
  const feeless = await ended(context, [...joining, '--peer-name', 'ada'], { cwd: elsewhere })
  assert.match(
    warnings(feeless, 'environment_differs').join(),
    /on this peer \(ada\) .* reward in step 1 of episode 1 is 1 here and 0.5 where/,
  )
  // No reset opens this file, so only its digest shows the change.
  writeFileSync(join(elsewhere, 'days/7.txt'), '1')
  const edited = await ended(context, joining, { cwd: elsewhere, env: { MARKET_FEE: '0.5' } })
  assert.match(warnings(edited, 'environment_differs').join(), /days\/7.txt differs from the run's copy/)
  await creator.event('warning', DEADLINE_MS, ({ message }) => message.includes('differ in 1 file'))
  const [ofFee, ...others] = warnings(creator, 'environment_differs')
  assert.match(ofFee!, /on peer ada .* reward in step 1 of episode 1 is 1 there and 0.5 where/)
  assert.equal(others.length, 1)
  await creator.terminate()

  const resumed = await ended(context, ['start', '--resume', '--env', './market.mjs', '--until', 'steps=1'], options)
  assert.match(warnings(resumed, 'environment_differs').join(), /is 1 here and 0.5 when the run was created.*--init-from/)
  const [sample] = readdirSync(join(cwd, 'run/samples'))
  if (process.platform !== 'win32') assert.equal(statSync(join(cwd, 'run/samples', sample!)).mode & 0o777, 0o600)
})

test('a forwarded variable is no suspect on a host, and stays in the advice', async (context) => {
  const hosts = new FakeHosts(context)
  const home = hosts.add('a', `unset MARKET_FEE MARKET_KEY; PATH='${dirname(process.execPath)}':$PATH`)
  const cwd = market()
  writeFileSync(join(cwd, 'market.mjs'), `${MARKET}\nexport const key = process.env.MARKET_KEY`)
  const options = { cwd, env: { GRAPEVINE_SSH: hosts.ssh, MARKET_FEE: '0.5', MARKET_KEY: 'k' }, stepsPerSecond: 200 }
  const start = ['start', '--env', './market.mjs', '--hosts', 'a', '--env-vars', 'MARKET_KEY', ...LOCAL]
  const launcher = TestDaemon.spawn(context, start, options)
  const { message } = await launcher.event('warning', DEADLINE_MS, ({ code }) => code === 'environment_differs')
  assert.match(message, /\(its source names MARKET_FEE\)/)
  assert.match(warnings(launcher, 'host_variables').join(), / --env-vars MARKET_KEY,MARKET_FEE\.$/)
  const { dataDir } = peersIn(home)[0]!
  const logs = readdirSync(dataDir).flatMap((name) => (name.includes('log') ? readFileSync(join(dataDir, name), 'utf8') : []))
  assert.match(logs.join(), /differs on this peer .* \(its source names MARKET_FEE\)/)
  launcher.signal('SIGINT')
  await launcher.ended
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
