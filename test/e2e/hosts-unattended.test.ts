/** A run on hosts without its launcher, on hosts that are folders of this machine. With a real sshd and `--detach`: test/release/hosts.test.ts. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { run } from '../../src/cli/main.ts'
import { viewRun } from '../../src/cli/pages/run-view.ts'
import type { ReturnPoint } from '../../src/observe/dashboard/history.ts'
import type { PeerEvent, PeerStatus } from '../../src/observe/events.ts'
import { askDaemon } from '../../src/platform/node/control.ts'
import { folderStorage } from '../../src/platform/node/storage.ts'
import { readInitialWeights } from '../../src/saved/initial-weights.ts'
import { loadCheckpoint } from '../../src/store/checkpoints.ts'
import { loadDeadline, saveDeadline } from '../../src/store/deadline.ts'
import { systemClock } from '../../src/util/system-clock.ts'
import { fakeIo } from '../cli/fake.ts'
import { TestDaemon } from '../support/daemon.ts'
import { eventually, FakeHosts, peersIn } from '../support/hosts.ts'

const DEADLINE_MS = 180_000
const PROGRAM = join(import.meta.dirname, '../../src/cli/grapevine.cjs')
const DOWN = 'echo "ssh: connect to host a port 22: No route to host" >&2; exit 255'
const skip = process.platform === 'linux' ? false : 'finds processes in /proc'

/** The example's corridor. On a host it raises now and then, and prints control sequences. */
const WALK = readFileSync(join(import.meta.dirname, '../../scripts/examples/my-env.ts'), 'utf8').replace(
  'step(action: number) {',
  `step(action: number) {
      if (process.env.HOME.includes('/homes/') && random() < 0.002) {
        console.log('\\u001b[31mred\\u001b[0m \\u001b]0;title\\u0007')
        throw new RangeError('no tariff ' + cell)
      }`,
)

test('the data folder speaks for hosts that train on and finish after the launcher was killed', { skip }, async (context) => {
  const hosts = new FakeHosts(context)
  const [home, cwd, env] = [hosts.add('a'), join(hosts.root, 'project'), { GRAPEVINE_SSH: hosts.ssh }]
  const [dataDir, walk] = [join(cwd, 'night'), join(cwd, 'walk.ts')]
  mkdirSync(cwd)
  writeFileSync(walk, WALK)
  const start = (...args: readonly string[]) =>
    TestDaemon.spawn(context, ['start', '--env', './walk.ts', '--listen', '127.0.0.1:0', ...args], {
      dataDir,
      cwd,
      env,
      stepsPerSecond: 3_000,
    })
  const grapevine = async (...args: readonly string[]) => {
    const io = fakeIo({ env })
    return { code: await run(args, io), ...io.written }
  }
  const json = async (...args: readonly string[]) => JSON.parse((await grapevine(...args, '--json')).out)
  const here = ['--data-dir', dataDir]
  const evaluate = (...args: readonly string[]) => json('eval', dataDir, '--env', walk, '--episodes', '20', ...args)

  const command = ['--hosts', 'a,gone', '--until', 'steps=20k', '--seed', '1', '--strategy', 'none']
  const launcher = start(...command)
  await launcher.event('listening', DEADLINE_MS)
  await askDaemon(dataDir, 'pause')
  const raised = await launcher.event('warning', DEADLINE_MS, ({ code }) => code === 'host_exception')
  const there = peersIn(home)[0]!.dataDir
  await askDaemon(there, 'pause')

  await context.test('an exception comes with its traceback, and a failed host stays visible', async () => {
    assert.match(raised.message, /^Peer a: .*no tariff \d.* grapevine logs a --data-dir /)
    assert.match(raised.traceback!, /^RangeError: no tariff \d\n +at .*walk\.ts:\d+/)
    assert.match((await grapevine('status', ...here)).out, /^host gone failed: unreachable/m)
    assert.match((await json('status', ...here)).launched[1].cause, /^unreachable/)
  })

  await context.test('a command that is refused leaves the launcher running', async () => {
    writeFileSync(walk, WALK.replace('CELLS = 9', 'CELLS = 11'))
    const refused = [start(...command, '--continue'), start(...command, '--init-from', 'nowhere')]
    const errors = await Promise.all(refused.map((daemon) => daemon.event('error', DEADLINE_MS)))
    writeFileSync(walk, WALK)
    assert.deepEqual(
      errors.map(({ code }) => code),
      ['environment_differs', 'init_from'],
    )
    const other = createServer().listen(0, '127.0.0.1')
    await once(other, 'listening')
    const taken = `127.0.0.1:${(other.address() as AddressInfo).port}`
    const flags = ['start', '--env', walk, ...command, '--continue', ...here]
    assert.match((await grapevine(...flags, '--listen', taken)).err, /is in use by another program/)
    assert.match((await grapevine(...flags, '--listen', '127.0.0.1:0', '--http', taken)).err, /another program listens there/)
    other.close()
    const own = Number(/tcp\/(\d+)/.exec(launcher.all('listening')[0]!.addresses[0]!)![1])
    assert.ok(((await askDaemon(dataDir, 'ports')) as number[]).includes(own))
    assert.deepEqual(launcher.all('stopped'), [])
    assert.equal(launcher.all('warning').filter(({ code }) => code === 'host_exception').length, 1)
  })
  await launcher.kill()

  await context.test('while the host trains, the run is running and its folder in use', async () => {
    assert.match((await grapevine('status', ...here)).out, /its hosts are training.*\na +paused +[1-9].*\ngone +failed/s)
    assert.equal((await json('runs', dataDir)).runs[0].running, true)
    assert.match((await grapevine('stop', ...here)).err, /No launcher runs .* stop --all/)
    for (const more of [[], ['--hosts', 'a']]) assert.match((await grapevine('start', ...here, ...more)).err, /in use by its peers on a;/)
    assert.equal((await evaluate('--of', 'swarm')).peers.find(({ name }: { name: string }) => name === 'a').source, 'fetched')
    assert.match((await grapevine('logs', 'b', ...here)).err, /no peer "b"; it has a and gone/)
  })

  await context.test('a frozen peer is called so, and keeps its steps', async (inner) => {
    const [{ pid }, { swarm }] = [peersIn(home)[0]!, await json('status', ...here)]
    process.kill(pid, 'SIGSTOP')
    inner.after(() => void process.kill(pid, 'SIGCONT'))
    const [text, status, runs] = await Promise.all([grapevine('status', ...here), json('status', ...here), grapevine('runs', dataDir)])
    assert.match(text.out, /no peer answers.*\na +frozen .*\npeer a is frozen: /s)
    assert.deepEqual([status.state, status.swarm], ['frozen', swarm])
    assert.match(runs.out, / frozen /)
  })

  await context.test('logs follows a peer to its end, as plain text', async () => {
    const [{ out }] = await Promise.all([grapevine('logs', 'a', '--follow', ...here), askDaemon(there, 'resume')])
    assert.match(out, /started\n.*RangeError: no tariff.*stopped after 2\d,\d+ steps \(reached 20000 steps\)\n$/s)
    assert.match(out, /red/)
    assert.doesNotMatch(out, /[^\P{Cc}\n]/u)
    assert.deepEqual(peersIn(home), [])
  })

  await context.test('a result without a host says so in its last line and its JSON', async () => {
    hosts.add('a', DOWN)
    const out = (name: string) => ['--env', walk, '--out', join(cwd, name)]
    const commands = [
      ['status', ...here],
      ['logs', ...here],
      ['runs', dataDir],
      ['report', dataDir, ...out('r.html')],
      ['export', dataDir, '--of', 'swarm', ...out('p.safetensors')],
    ]
    for (const words of commands) {
      const text = await grapevine(...words)
      assert.match(text.err, /host a: unreachable/)
      assert.match(text.out, /\nIncomplete: host a could not be asked, and what is here of it is .+ old\.\n$/)
      assert.match((await grapevine(...words, '--json')).out, /"missingHosts":\[\{"host":"a","problem":"unreachable.*"ageSeconds":\d+/)
    }
  })
  hosts.add('a')

  await context.test('a folder of release 0.2.0 finds its finished hosts by hosts.json alone', async () => {
    const old = join(cwd, 'old')
    cpSync(join(dataDir, 'checkpoints'), join(old, 'checkpoints'), { recursive: true })
    const { id } = JSON.parse(readFileSync(join(dataDir, 'hosts.json'), 'utf8'))
    writeFileSync(join(old, 'hosts.json'), JSON.stringify({ id, hosts: [{ name: 'a', peers: 1 }] }))
    assert.match((await grapevine('stop', '--all', '--data-dir', old)).out, /^nothing that .* launched is running\n$/)
    assert.deepEqual((await readInitialWeights(old)).tensors, (await readInitialWeights(there)).tensors)
  })

  await context.test('a resumed peer has the weights and the curve of the whole night', async () => {
    const ownMean = async (): Promise<number> => {
      const { name } = await loadCheckpoint(folderStorage(dataDir), dataDir)
      return (await json('eval', join(dataDir, name), '--env', walk, '--episodes', '20')).mean
    }
    assert.ok((await ownMean()) < 0.7)
    const viewer = start('--resume', '--observe')
    const { http } = await viewer.event('listening', DEADLINE_MS)
    const { id } = (await json('status', ...here)).hosts[0].peers[0]
    const curve = ((await (await fetch(`${http}api/returns`)).json()) as Record<string, ReturnPoint[]>)[id]!
    assert.ok(curve[0]![1] < 5_000 && curve.at(-1)![1] > 18_000 && curve.at(-1)![2] > 0.8, String(curve))
    assert.ok((await evaluate('--of', 'self')).mean > 0.8)
    await viewer.terminate()
    assert.ok((await ownMean()) > 0.8)
  })

  await context.test('final results need no host any more', async () => {
    rmSync(home, { recursive: true })
    const { peers, missingHosts } = await evaluate('--of', 'swarm')
    assert.ok(peers.find(({ name }: { name: string }) => name === 'a').mean > 0.8)
    assert.equal(missingHosts, undefined)
    assert.equal((await evaluate()).from, 'peer a')
    assert.match((await grapevine('status', ...here)).out, /^a +stopped \(reached 20000 steps\) +2\d,\d+/m)
    assert.ok((await json('report', dataDir, '--out', join(cwd, 'r.html'))).steps >= 20_000)
  })
})

test('two starts at once get two folders; an observer ends with its host, and a host that came too late is named', {
  skip,
}, async (context) => {
  const hosts = new FakeHosts(context)
  hosts.add('a')
  const env = { ...process.env, HOME: hosts.add('laptop'), GRAPEVINE_SSH: hosts.ssh }
  const start = (...more: readonly string[]) =>
    promisify(execFile)(process.execPath, [PROGRAM, 'start', '--hosts', 'a', '--listen', '127.0.0.1:0', '--until', 'steps=1', ...more], {
      env,
    })
  const [observer, trainer] = await Promise.all([start('--seed', '1', '--observe'), start('--seed', '2')])
  assert.deepEqual(
    readdirSync(join(env.HOME, '.grapevine')).filter((name) => name.startsWith('default')),
    ['default', 'default-2'],
  )
  assert.match(observer.stdout, /stopped after 0 steps \(reached 1 steps\)/)
  assert.doesNotMatch(observer.stdout, /No steps came/)
  assert.match(trainer.stdout, /warning: No steps came from a:/)
  await eventually('no peer is left', 10_000, () => peersIn(hosts.root).length === 0)
})

test('where schedules count steps, a host that is restarted later still ends at the first deadline', { skip }, async (context) => {
  const hosts = new FakeHosts(context)
  const [home, cwd] = [hosts.add('a'), hosts.add('laptop')]
  const env = { ...process.env, HOME: cwd, GRAPEVINE_SSH: hosts.ssh }
  const line =
    'start --hosts a --listen 127.0.0.1:0 --preset classic --set maxStepsPerSecond=200 --until minutes=60 --detach --data-dir night'
  const start = (...more: readonly string[]) => promisify(execFile)(process.execPath, [PROGRAM, ...line.split(' '), ...more], { cwd, env })
  await start()
  const [{ pid, dataDir }] = peersIn(home) as [ReturnType<typeof peersIn>[number]]
  const { run: id } = (await askDaemon(dataDir, 'status')) as PeerStatus
  const storage = folderStorage(join(cwd, 'night'))
  assert.ok((await loadDeadline(storage, id, systemClock))!.leftMs > 50 * 60_000)
  const grapevine = async (...words: readonly string[]) => {
    const io = fakeIo({ env })
    await run([...words, '--data-dir', join(cwd, 'night')], io)
    return io.written.out + io.written.err
  }

  await context.test("the dashboard's curves follow the host", { timeout: DEADLINE_MS }, async ({ signal }) => {
    const view = await viewRun(join(cwd, 'night'), 'night', fakeIo({ env }), signal)
    const before = view.status().swarm!.steps
    const event = await new Promise<PeerEvent>((resolve) => view.on(resolve))
    assert.ok(event.event === 'stats' && event.steps > before && event.returnMean !== null, JSON.stringify(event))
    assert.ok(view.status().wholeRun!.stepsPerSecond! > 0)
    assert.match(await grapevine('peers'), /^a +running +[1-9]/m)
  })

  process.kill(pid, 'SIGKILL')
  await eventually('the peer is gone', DEADLINE_MS, () => peersIn(home).length === 0)
  assert.match(await grapevine('status'), /because it failed.*it was killed.*To restart/s)
  assert.match(await grapevine('runs'), / failed /)
  const { past } = await viewRun(join(cwd, 'night'), 'night', fakeIo({ env }), context.signal)
  assert.match(JSON.stringify(past!.events), /Peer a started.*Peer a failed: .*it was killed/)
  assert.match(await grapevine('stop', '--host', 'a,n[1-2]'), /has no host n1;/)
  await grapevine('stop', '--host', 'a')
  assert.doesNotMatch(await grapevine('status'), /To restart/)
  // Most of the hour passes. The rest must outlast the restart, because a run that continues after its deadline gets a new hour.
  await saveDeadline(storage, id, systemClock, { minutes: 60, leftMs: 60_000 })
  await start('--continue')
  await eventually('no peer is left', DEADLINE_MS, () => peersIn(home).length === 0)
  assert.match(await grapevine('status'), /^a +stopped \(reached 60 minutes\)/m)
})
