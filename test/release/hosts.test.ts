/** `--hosts` over a real sshd in each of three network namespaces, each with an empty home folder (skipped without root or OpenSSH). */

import assert from 'node:assert/strict'
import { execFile, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import type { PeerResult } from '../../src/daemon/results/swarm-choice.ts'
import type { PeerStatus } from '../../src/observe/events.ts'
import { askDaemon } from '../../src/platform/node/control.ts'
import { type HostPeer, type HostStatus, hasEnded } from '../../src/ports/hosts.ts'
import { readInitialWeights } from '../../src/saved/initial-weights.ts'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { TestDaemon } from '../support/daemon.ts'
import { writeShop } from '../support/days.ts'
import { eventually, FakeHosts, peersIn, processesIn } from '../support/hosts.ts'
import { NatNetwork } from '../support/nat.ts'
import { NAMES, SSHD, startServers } from '../support/sshd.ts'
import { writeRequirements } from '../support/wheels.ts'

const DEADLINE_MS = 180_000
const PROGRAM = join(import.meta.dirname, '../../src/cli/grapevine.cjs')
const skip = NatNetwork.missing() ?? (existsSync(SSHD) ? withoutGymnasium() : 'needs the server of OpenSSH')

test('one command each trains courier on three hosts, restarts one, moves all to an edit, stops them, and exports', {
  skip,
}, async (context) => {
  const network = new NatNetwork()
  const hosts = new FakeHosts(context)
  context.after(() => network.remove())
  const env = { GRAPEVINE_SSH: await startServers(context, network, hosts) }
  const office = network.open()
  const laptop = network.behindNat('port')
  const cwd = join(hosts.root, 'project')
  const dataDir = join(cwd, 'run')
  cpSync(join(import.meta.dirname, '../support/courier'), cwd, { recursive: true })
  const start = async ({ before }: typeof office, ...more: readonly string[]) => {
    const args = ['start', '--env', './courier.py', '--set', 'env.processes=1', '--hosts', NAMES.join(), ...more]
    const daemon = TestDaemon.spawn(context, args, { before, cwd, dataDir, env, stepsPerSecond: null })
    const settled = NAMES.map((name) => daemon.event('host', DEADLINE_MS, ({ host, state }) => host === name && state !== 'copying'))
    return { daemon, said: (await Promise.all(settled)).map(({ message }) => message) }
  }
  const grapevine = (...args: readonly string[]) =>
    promisify(execFile)(laptop.before[0]!, [...laptop.before.slice(1), process.execPath, PROGRAM, ...args], {
      cwd,
      env: { ...process.env, ...env },
    })
  const peerOn = (name: string) => peersIn(hosts.home(name))[0]!
  const statusOn = async (name: string) => (await askDaemon(peerOn(name).dataDir, 'status')) as PeerStatus
  const partners = ({ peers }: PeerStatus) =>
    peers.filter(({ state, connected, trusted, steps }) => state === 'alive' && connected && trusted && steps)
  const trainsWithAll = (daemon: TestDaemon) => daemon.status(DEADLINE_MS, (now) => partners(now).length === NAMES.length)

  const first = await start(office)
  for (const said of first.said) assert.match(said, /^copied \d+ files, started 1 peer$/)
  const { run } = await trainsWithAll(first.daemon)
  const key = readFileSync(join(dataDir, 'swarm.key'), 'utf8').slice(-64)
  assert.ok(!JSON.stringify([processesIn(hosts.root), first.daemon.events]).includes(key))

  // The hosts go on together without the launcher.
  await first.daemon.kill()
  const mixesWithB = async () => (await statusOn('a')).peers.find(({ name }) => name === 'b')?.mixes ?? 0
  const before = await mixesWithB()
  await eventually('a averages with b', DEADLINE_MS, async () => (await mixesWithB()) > before)

  // No host can dial the launcher where it comes back.
  process.kill(peerOn('c').pid, 'SIGKILL')
  const second = await start(laptop, '--continue')
  assert.deepEqual(second.said, ['1 peer already running', '1 peer already running', 'started 1 peer'])
  assert.equal((await trainsWithAll(second.daemon)).run, run)

  writeFileSync(join(cwd, 'tariff.py'), readFileSync(join(cwd, 'tariff.py'), 'utf8').replace('0.005', '0.006'))
  const third = await start(laptop, '--init-from', 'run')
  for (const said of third.said) assert.equal(said, 'copied 1 file, started 1 peer, stopped 1 earlier peer')
  const next = await trainsWithAll(third.daemon)
  assert.notEqual(next.run, run)
  for (const name of NAMES) assert.deepEqual([peersIn(hosts.home(name)).length, (await statusOn(name)).run], [1, next.run])
  assert.match(
    third.daemon.all('warning').find(({ code }) => code === 'init_from')!.message,
    /begins with the weights in run, .*tariff\.py/,
  )

  assert.match((await grapevine('stop', '--all', '--data-dir', 'run')).stdout, /and the peers on a, b, c\n$/)
  assert.equal((await third.daemon.ended).code, 0)
  await eventually('no process is left', 10_000, () => processesIn(join(hosts.root, 'homes')).length === 0)

  const exported = await grapevine('export', 'run', '--of', 'swarm', '--env', './courier.py', '--out', 'policy.safetensors')
  for (const name of NAMES) assert.match(exported.stdout + exported.stderr, new RegExp(`^${name} `, 'm'))
  assert.ok(Object.keys((await readInitialWeights(join(cwd, 'policy.safetensors'))).tensors).length > 0)
})

/** The best return is 10, a random one 5. It needs a package, and is slow until the file `morning` is in the folder of all homes. */
const SIGNS = `
import os, time
import gymnasium as gym
from prizes import PRIZE

class Signs(gym.Env):
    observation_space = gym.spaces.Discrete(2)
    action_space = gym.spaces.Discrete(2)

    def reset(self, seed=None, options=None):
        super().reset(seed=seed)
        self.steps, self.sign = 0, 0
        return self.sign, {}

    def step(self, action):
        if "SSH_CONNECTION" in os.environ and not os.path.exists(os.path.expanduser("~/../morning")):
            time.sleep(0.03)
        reward = PRIZE * float(action == self.sign)
        self.steps, self.sign = self.steps + 1, int(self.np_random.integers(2))
        return self.sign, reward, self.steps == 10, False, {}
`

test('a detached run sets up three hosts behind port 22, and its folder answers while they train and afterwards', {
  skip,
}, async (context) => {
  const network = new NatNetwork()
  const hosts = new FakeHosts(context)
  context.after(() => network.remove())
  const { before, host: laptop } = network.open()
  const cwd = join(hosts.root, 'project')
  const site = join(hosts.root, 'site-packages')
  const env = {
    ...process.env,
    SSH_CONNECTION: undefined,
    PYTHONPATH: site,
    GRAPEVINE_SSH: await startServers(context, network, hosts, laptop),
  }
  writeRequirements(cwd, { 'prizes-1.0': { 'prizes.py': 'PRIZE = 1' } })
  execFileSync('python3', ['-m', 'zipfile', '-e', join(cwd, 'wheels/prizes-1.0-py3-none-any.whl'), site])
  writeFileSync(join(cwd, 'signs.py'), SIGNS)
  const grapevine = async (line: string) =>
    (await promisify(execFile)(before[0]!, [...before.slice(1), process.execPath, PROGRAM, ...line.split(' ')], { cwd, env })).stdout
  const peers = async (): Promise<HostPeer[]> => {
    const startMs = performance.now()
    const status = JSON.parse(await grapevine('status --data-dir night --json'))
    context.diagnostic(`status took ${Math.round(performance.now() - startMs)} ms`)
    return status.hosts.flatMap((host: HostStatus) => host.peers)
  }
  const exported = async () => {
    const result = JSON.parse(await grapevine('export night --of swarm --env ./signs.py --out policy.safetensors --json'))
    assert.deepEqual(result.peers.flatMap(({ name, source }: PeerResult) => (source === 'fetched' ? name : [])).sort(), NAMES)
    return { mean: result.evaluation.mean, versions: result.peers.map(({ version }: PeerResult) => version) }
  }

  const task = '--env ./signs.py --set env.processes=1 --seed 1 --until steps=6k'
  const started = await grapevine(`start ${task} --hosts a,b,c --requirements requirements.txt --detach --data-dir night`)
  assert.match(started, /linked through ssh.*\ndetached: 3 peers training\n$/s)
  assert.deepEqual(
    readdirSync(hosts.home('a'), { recursive: true, encoding: 'utf8' }).filter((path) => /copies.*prizes\.py$/.test(path)),
    [],
  )
  assert.doesNotMatch(started, /could not dial/)
  const evening = await peers()
  assert.deepEqual(
    evening.map(({ name, state, steps }) => [name, state, steps > 0]),
    NAMES.map((name) => [name, 'running', true]),
  )
  assert.equal((await grapevine('logs --data-dir night')).match(/^[abc] \| .*: started$/gm)?.length, 3)
  const early = await exported()
  const heard = async () => ((await askDaemon(evening[0]!.folder, 'status')) as PeerStatus).peers.filter(({ state }) => state === 'alive')
  await eventually('a hears b and c', DEADLINE_MS, async () => String((await heard()).map(({ name }) => name).sort()) === 'b,c')

  writeFileSync(hosts.home('morning'), '')
  await eventually('no process is left', DEADLINE_MS, () => processesIn(join(hosts.root, 'homes')).length === 0)
  assert.deepEqual(
    (await peers()).map(({ state, cause }) => `${state}: ${cause}`),
    Array(3).fill('stopped: reached 6000 steps'),
  )
  assert.match(await grapevine('logs b --data-dir night'), /\(reached 6000 steps\)\n$/)
  const late = await exported()
  // The greedy policy of two signs can be perfect after one update, so the versions show that the hosts were asked again.
  assert.ok(late.mean > 8 && Math.max(...late.versions) > Math.max(...early.versions), JSON.stringify([early, late]))
})

test('with a loopback --listen the peers of another machine stay on loopback, and average through ssh', { skip }, async (context) => {
  const network = new NatNetwork()
  const hosts = new FakeHosts(context)
  context.after(() => network.remove())
  const env = { GRAPEVINE_SSH: await startServers(context, network, hosts) }
  const options = { ...network.open(), env, stepsPerSecond: 500 }
  const daemon = TestDaemon.spawn(context, ['start', '--hosts', 'a', '--listen', '127.0.0.1:0'], options)
  const { message } = await daemon.event('host', DEADLINE_MS, ({ state }) => state !== 'copying')
  assert.match(message, /started 1 peer, linked through ssh/)
  await daemon.event('mix', DEADLINE_MS)
  const { addresses } = (await askDaemon(peersIn(hosts.home('a'))[0]!.dataDir, 'status')) as PeerStatus
  assert.deepEqual(
    addresses.map((address) => address.split('/')[2]),
    ['127.0.0.1'],
  )
  daemon.signal('SIGINT')
  assert.equal((await daemon.ended).code, 0)
  assert.deepEqual(peersIn(hosts.home('a')), [])
})

test('a search on hosts ends with the best of the members of all, and leaves no peer', { skip }, async (context) => {
  const network = new NatNetwork()
  const hosts = new FakeHosts(context)
  context.after(() => network.remove())
  const env = { GRAPEVINE_SSH: await startServers(context, network, hosts) }
  const task = ['--env', './my_env.py', '--search', 'learningRate=1e-5..1e-2,epochs=2..10', '--until', 'steps=10k']
  const options = { ...network.open(), env, cwd: join(import.meta.dirname, '../../scripts/examples'), stepsPerSecond: 1_000 }
  const daemon = TestDaemon.spawn(context, ['start', ...task, '--hosts', 'a,b:2', '--wait-for-peers', '3', '--peer-name', 'desk'], options)
  assert.equal((await daemon.ended).code, 0, daemon.log.join('\n'))
  const { policy, peers } = daemon.events.at(-2) as unknown as { policy: string; peers: { name: string; mean: number | null }[] }
  const played = peers.filter(({ mean }) => mean !== null)
  assert.deepEqual([...new Set(played.map(({ name }) => name))].sort(), ['a', 'b-1', 'b-2', 'desk'])
  assert.ok(played[0]!.mean! > 0.9 && played.every(({ mean }) => mean! <= played[0]!.mean!), JSON.stringify(peers))
  assert.ok(existsSync(policy))
  await eventually('no process is left', 10_000, () => processesIn(join(hosts.root, 'homes')).length === 0)
})

test('a night on three hosts: one is killed and restarted, one is given back, and the morning shows the whole run', {
  skip,
}, async (context) => {
  const network = new NatNetwork()
  const hosts = new FakeHosts(context)
  context.after(() => network.remove())
  const cwd = join(hosts.root, 'données')
  const env = { ...process.env, SSH_CONNECTION: undefined, GRAPEVINE_SSH: await startServers(context, network, hosts) }
  const [program, ...words] = [...network.open().before, process.execPath, PROGRAM]
  mkdirSync(join(cwd, 'données'), { recursive: true })
  writeFileSync(join(cwd, 'données/prix.txt'), '1')
  writeFileSync(join(cwd, 'signs.py'), SIGNS.replace('from prizes import PRIZE', 'PRIZE = int(open("données/prix.txt").read())'))
  const grapevine = async (line: string) => (await promisify(execFile)(program!, [...words, ...line.split(' ')], { cwd, env })).stdout

  await grapevine('start --env ./signs.py --set env.processes=1 --seed 1 --until plateau,total=20M --hosts a,b,c --detach --data-dir night')
  process.kill(peersIn(hosts.home('b'))[0]!.pid, 'SIGKILL')
  const [, again] = /^To restart the failed peers, in .*, run: .*?(start --.*)$/m.exec(await grapevine('status --data-dir night')) ?? []
  assert.match(await grapevine(again!), /host b: started 1 peer.*detached: 3 peers training\n$/s)
  await assert.rejects(grapevine('stop --host d --data-dir night'), /has no host d; its hosts are a, b and c/)
  assert.equal(await grapevine('stop --host c --data-dir night'), 'stopped the peers on c; its results are here\n')
  writeFileSync(hosts.home('morning'), '')
  await eventually('no process is left', DEADLINE_MS, () => processesIn(join(hosts.root, 'homes')).length === 0)

  const stored = () => execFileSync('find', ['night', '-type', 'f', '-printf', '%p %s %T@\\n'], { cwd, encoding: 'utf8' })
  const before = stored()
  const dashboard = spawn(program!, [...words, 'dashboard', 'night', '--json'], { cwd, env })
  context.after(() => void dashboard.kill())
  const { url } = JSON.parse(String(await once(dashboard.stdout, 'data')))
  const reading = [...words.slice(0, -1), '-e', `fetch('${url}api/status').then((answer) => answer.text()).then(console.log)`]
  const { contributions, summary, swarm }: PeerStatus = JSON.parse(execFileSync(program!, reading, { encoding: 'utf8' }))
  assert.deepEqual(
    contributions!.map(({ name, state, steps }) => [name, state, steps > 0]).sort(),
    NAMES.map((name) => [name, 'finished', true]),
  )
  assert.deepEqual([summary!.reason, summary!.learned, summary!.steps, stored()], ['plateau', true, swarm!.steps, before])
  const morning = await grapevine('status --data-dir night')
  assert.match(morning, /^summary +The policy has learned.*^a +stopped \(plateau\).*^b +stopped \(plateau\)/ms)
  assert.match(await grapevine('stop --all --data-dir night'), /^nothing that .* launched is running\n$/)
  const [, exporting] = /Next: export the best policy: .*?(export .*)$/m.exec(morning)!
  await promisify(execFile)('sh', ['-c', `"$@" ${exporting}`, 'sh', program!, ...words], { cwd, env })
  assert.equal(JSON.parse(await grapevine('eval policy.safetensors --env ./signs.py --deterministic --json')).mean, 10)
})

/** Longer than the silence after which a peer counts as gone. */
const OUTAGE_MS = 60_000

test('three hosts learn every day of a listed folder, through an outage of a minute', { skip }, async (context) => {
  const network = new NatNetwork()
  const hosts = new FakeHosts(context)
  context.after(() => network.remove())
  const env = { ...process.env, GRAPEVINE_SSH: await startServers(context, network, hosts) }
  const { before } = network.open()
  const [cwd, outage] = [join(hosts.root, 'project'), join(hosts.root, 'outage')]
  writeShop(cwd, outage)
  const grapevine = async (...args: readonly string[]) =>
    (await promisify(execFile)(before[0]!, [...before.slice(1), process.execPath, PROGRAM, ...args], { cwd, env })).stdout
  const peers = async (): Promise<HostPeer[]> =>
    JSON.parse(await grapevine('status', '--data-dir', 'run', '--json')).hosts.flatMap((host: HostStatus) => host.peers)
  const settings = ['--cores', '1', '--set', 'maxStepsPerSecond=250', '--until', 'total=24k', '--data-dir', 'run']
  const started = await grapevine('start', '--env', './shop.py', '--hosts', NAMES.join(), '--detach', ...settings)
  assert.doesNotMatch(started, /warning|compared/)

  writeFileSync(outage, '')
  await sleep(OUTAGE_MS)
  const waiting = await peers()
  assert.deepEqual(
    waiting.map(({ state }) => state),
    ['running', 'running', 'running'],
  )
  rmSync(outage)
  await eventually('the run ends', 2 * DEADLINE_MS, async () => (await peers()).every(hasEnded))
  const ended = await peers()
  assert.deepEqual(
    ended.map(({ state }) => state),
    ['stopped', 'stopped', 'stopped'],
  )
  assert.ok(waiting.reduce((sum, { steps }) => sum + steps, 0) < 12_000, 'most of the run came after the outage')
  assert.match(await grapevine('eval', 'run', '--env', './shop.py', '--deterministic', '--episodes', '80'), /mean return 10\.0 /)
})
