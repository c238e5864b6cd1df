import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer, type Socket } from 'node:net'
import { test } from 'node:test'
import { meetAtRendezvous } from '../../src/daemon/process/rendezvous.ts'
import { planRun } from '../../src/peer/joining/create.ts'
import { requireProposed } from '../../src/peer/joining/proposed.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { seededRandom } from '../../src/util/random.ts'
import { decodeManifest, encodeManifest } from '../../src/wire/manifest.ts'
import { freePort } from '../support/free-port.ts'

const given = (flags: object, variables = {}, randomSeed = 1) =>
  resolveSettings({ command: 'start', addresses: [], flags: { ...flags }, file: null, variables, randomSeed })

test("auto takes the job's first machine from its scheduler", () => {
  const auto = (variables: object) => given({ rendezvous: 'auto', 'swarm-key': 'k' }, variables).rendezvous?.address
  assert.equal(auto({ MASTER_ADDR: 'head', MASTER_PORT: '29500', SLURM_JOB_NODELIST: 'other' }), '/dns/head/tcp/29501')
  assert.equal(auto({ MASTER_ADDR: 'localhost', MASTER_PORT: '29500' }), '/ip4/127.0.0.1/tcp/29501')
  assert.equal(auto({ SLURM_JOB_NODELIST: 'gpu[03-05,7],cpu1', SLURM_JOB_ID: '1234567' }), '/dns/gpu03/tcp/24567')
  assert.equal(auto({ SLURM_JOB_NODELIST: 'a,b', SLURM_STEP_NODELIST: 'r[1-2]n[4,6]', SLURM_JOB_ID: '7' }), '/dns/r1n4/tcp/20007')
  assert.equal(auto({ JOB_COMPLETION_INDEX: '2', HOSTNAME: 'my-job-2' }), '/dns/my-job-0.my-job/tcp/20000')
  assert.throws(() => auto({ HOSTNAME: 'desk-1' }), { code: 'usage', message: /auto found no scheduler/ })
})

test('peers listen on the network only for an address on it, which needs a key', () => {
  assert.deepEqual(given({ rendezvous: 'localhost:4001' }).listen, ['/ip4/127.0.0.1/tcp/0'])
  const { listen, mdns } = given({ rendezvous: 'head:4001', 'swarm-key': 'k' })
  assert.deepEqual([listen, mdns], [['/ip4/0.0.0.0/tcp/0', '/ip6/::/tcp/0'], false])
  assert.throws(() => given({ rendezvous: 'head:4001' }), { code: 'usage', message: /add --swarm-key FILE/ })
  for (const rendezvous of ['head', 'head:0', '']) assert.throws(() => given({ rendezvous }), { message: /needs HOST:PORT or auto/ })
})

test('a joiner names the settings that differ, and a seed only where it was given one', () => {
  const proposal = (flags: object, randomSeed: number) => {
    const settings = given({ rendezvous: 'localhost:4001', ...flags }, {}, randomSeed)
    assert.ok('newRun' in settings.run)
    return { settings, run: settings.run }
  }
  const refusal = (theirs: object, ours: object) => {
    const plan = planRun(proposal(theirs, 1).run.newRun, seededRandom(1, 'nonce'), '12D3KooWcreator')
    const { settings, run } = proposal(ours, 2)
    try {
      requireProposed(decodeManifest(encodeManifest({ ...plan, initialDigest: 'ab'.repeat(32) })), run, settings)
      return null
    } catch (error) {
      return /settings: (.*)\. Start/.exec((error as Error).message)?.[1]
    }
  }
  for (const same of [{}, { algo: 'ppo', env: 'Pendulum-v1', seed: 5 }, { algo: 'sac', env: 'Pendulum-v1' }, { strategy: 'server' }])
    assert.equal(refusal(same, same), null)
  // Release 0.2.0 gave these commands other manifests, and its stored runs are continued.
  const ppo = { algo: 'ppo', env: 'MountainCar-v0', expect: 4 }
  assert.equal(refusal({ ...ppo, outer: 'none' }, { ...ppo, codec: 'f32' }), null)
  assert.equal(refusal({ outer: 'rounds' }, { outer: 'auto' }), null)
  assert.match(refusal({ outer: 'rounds' }, { outer: 'none' })!, /^averaging.group is/)
  assert.match(refusal({ outer: 'nesterov' }, {})!, /^averaging.outer is/)
  assert.match(refusal({ algo: 'apex', 'share-experience': 'all' }, { algo: 'apex' })!, /--share-experience is/)
  assert.equal(refusal({ seed: 5 }, { seed: 6 }), '--seed is 5 there and 6 here')
  assert.equal(refusal({ set: ['gamma=0.9'] }, { set: ['gamma=0.8'] }), 'gamma is 0.9 there and 0.8 here')
  assert.equal(refusal({ set: ['env.length=1'] }, {}), 'env.length is 1 there and not set here')
  assert.equal(refusal({}, { set: ['layers=32,32'] }), 'the network differs')
  assert.equal(refusal({ algo: 'a2c' }, { env: 'Acrobot-v1' }), '--env is CartPole-v1 there and Acrobot-v1 here')
})

test('a peer says that it waits, and gives up where nobody ever listens', async (context) => {
  const port = await freePort()
  const holder = createSocket('udp4')
  await new Promise<void>((resolve) => holder.bind(port, '127.0.0.1', resolve))
  context.after(() => void holder.close())
  let nowMs = 0
  const clock = {
    now: () => nowMs,
    sleep: async () => {
      nowMs += 100_000
    },
  }
  const warned: string[] = []
  const meeting = {
    clock,
    closers: { push: () => assert.fail('it took the address') },
    warn: (code: string) => void warned.push(code),
    signal: new AbortController().signal,
  }
  await assert.rejects(meetAtRendezvous(given({ rendezvous: `localhost:${port}` }), meeting), {
    code: 'timeout',
    message: /after 15 minutes/,
  })
  assert.deepEqual(warned, ['rendezvous_waits'])
})

test('a foreign listener is named within 10 s; a silent one that may be a busy creator only in a warning', async (context) => {
  const port = await freePort()
  let answer = (socket: Socket) => socket.end('HTTP/1.1 400 Bad Request\r\n')
  const server = createServer((socket) => answer(socket.on('error', () => undefined).resume())).listen(port, '127.0.0.1')
  context.after(() => void server.close())
  await once(server, 'listening')
  const warned: string[] = []
  const meet = () => {
    let nowMs = 0
    const sleep = async (ms: number) => {
      nowMs += ms
      assert.ok(nowMs < 10_000)
    }
    return meetAtRendezvous(given({ rendezvous: `localhost:${port}` }), {
      clock: { now: () => nowMs, sleep },
      closers: { push: () => assert.fail('it took the address') },
      warn: (_, message) => void warned.push(message),
      signal: new AbortController().signal,
    })
  }
  const refusal = { code: 'cannot_join', message: new RegExp(`^Another program listens at the rendezvous 127.0.0.1:${port},.* free port`) }
  await assert.rejects(meet(), refusal)
  answer = (socket) => socket.end()
  await assert.rejects(meet(), refusal)
  const claim = createSocket('udp4').bind(port, '127.0.0.1')
  context.after(() => void claim.close())
  await once(claim, 'listening')
  assert.ok('join' in (await meet()).run)
  assert.match(String(warned), /^A program listens at .* keeps trying/)
})

test('the ranks on a node divide its cores, once', () => {
  const cores = (available: number, variables: Record<string, string>, flags = {}) =>
    resolveSettings({ command: 'start', addresses: [], flags, file: null, variables, randomSeed: 1, cores: available }).cores
  assert.deepEqual(
    ['8', '64', '1', '0', 'x'].map((LOCAL_WORLD_SIZE) => cores(32, { LOCAL_WORLD_SIZE })),
    [4, 1, 32, 32, 32],
  )
  assert.equal(cores(32, { LOCAL_WORLD_SIZE: '8' }, { cores: 6 }), 6)
  const step = { SLURM_STEP_TASKS_PER_NODE: '4(x2),2', SLURM_CPUS_ON_NODE: '16' }
  assert.deepEqual(
    ['0', '1', '2'].map((SLURM_NODEID) => cores(32, { ...step, SLURM_NODEID })),
    [4, 4, 8],
  )
  assert.equal(cores(4, { ...step, LOCAL_WORLD_SIZE: '4' }), 4, 'bound to its share already')
  assert.equal(cores(32, { SLURM_STEP_TASKS_PER_NODE: '1(x4)', SLURM_CPUS_PER_TASK: '8', LOCAL_WORLD_SIZE: '4' }), 2)
})
