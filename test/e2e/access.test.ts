/** Who gets into a run of real daemons on loopback: a closed run stays closed, and only the same user is trusted without the token. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { chmodSync, chownSync, existsSync, mkdtempSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { said } from '../cli/fake.ts'
import { BUILT_LAUNCHER } from '../support/built.ts'
import { TestDaemon } from '../support/daemon.ts'
import { examplePeerId } from '../support/peer-ids.ts'
import { scratchFolder } from '../support/scratch.ts'

const DEADLINE_MS = 60_000
const NOBODY = 65_534
const GENTLE = ['--cores', '1', '--no-http', '--eval-every', '0']

type Options = NonNullable<Parameters<typeof TestDaemon.spawn>[2]>

function spawned(context: TestContext, words: readonly string[], options: Options = {}): TestDaemon {
  return TestDaemon.spawn(context, [...words, ...GENTLE], { stepsPerSecond: 500, ...options })
}

async function up(context: TestContext, words: readonly string[], options: Options = {}) {
  const daemon = spawned(context, words, options)
  const { addresses, peer } = await daemon.event('listening', DEADLINE_MS)
  return { daemon, dataDir: daemon.dataDir, address: addresses[0]!, id: peer }
}

/** What a command that must fail says. */
async function refusal(context: TestContext, words: readonly string[], options: Options = {}): Promise<string> {
  const daemon = spawned(context, words, options)
  assert.notEqual((await daemon.ended).code, 0)
  assert.deepEqual(daemon.all('listening'), [])
  return [...daemon.all('error').map(({ message }) => message), ...daemon.log].join('\n')
}

async function tokenOf(dataDir: string, ...flags: string[]): Promise<string> {
  return (await said(['invite', '--data-dir', dataDir, ...flags])).out.trim()
}

test('a swarm key is remembered, from a file or a token, until the run is opened on purpose', async (context) => {
  const key = join(scratchFolder(), 'swarm.key')
  await said(['keygen', key])
  const first = await up(context, ['start', '--swarm-key', key])
  const { dataDir } = first
  const friend = await up(context, ['join', await tokenOf(dataDir, '--with-key')])
  await Promise.all([first.daemon.terminate(), friend.daemon.terminate()])
  // As if the friend had been stopped before its first checkpoint.
  rmSync(join(friend.dataDir, 'checkpoints'), { recursive: true, force: true })

  const resumed = await up(context, ['start', '--resume'], { dataDir })
  assert.match(await refusal(context, ['join', resumed.address]), /swarm.key/)
  const again = await up(context, ['join', resumed.address], { dataDir: friend.dataDir })
  await Promise.all([resumed.daemon.terminate(), again.daemon.terminate()])

  renameSync(key, `${key}.moved`)
  const message = await refusal(context, ['start', '--continue'], { dataDir })
  assert.ok(message.includes(key) && message.includes('--open-swarm'), message)
  await (await up(context, ['start', '--resume', '--open-swarm'], { dataDir })).daemon.terminate()
  const open = await up(context, ['start', '--resume'], { dataDir })
  assert.match(await refusal(context, ['join', open.address], { dataDir: friend.dataDir }), /--open-swarm/)
  await up(context, ['join', open.address, '--open-swarm'], { dataDir: friend.dataDir })
})

test('a launcher and its hosts keep the key when they continue, and drop it together', async (context) => {
  const [dataDir, key] = [scratchFolder(), join(scratchFolder(), 'swarm.key')]
  await said(['keygen', key])
  /** Whether the run refuses a peer without the key. A host's peer runs only if it agrees with its launcher on the key. */
  const isClosed = async (...flags: string[]) => {
    const { daemon, address } = await up(context, ['start', '--hosts', 'localhost', ...flags], { dataDir })
    try {
      await daemon.event('host', DEADLINE_MS, ({ state }) => state === 'running')
      const keyless = spawned(context, ['join', address, '--until', 'steps=1'])
      await keyless.ended
      return keyless.all('joined').length === 0
    } finally {
      await said(['stop', '--all', '--data-dir', dataDir])
      await daemon.ended
    }
  }
  assert.deepEqual(
    [await isClosed('--swarm-key', key), await isClosed('--continue'), await isClosed('--continue', '--open-swarm')],
    [true, true, false],
  )
})

test('an allow-list is remembered by a creator that continues, and by a peer that joins again', async (context) => {
  const list = join(scratchFolder(), 'peers.txt')
  const creator = await up(context, ['start'])
  writeFileSync(list, `${creator.id}\n`)
  const friend = await up(context, ['join', creator.address, '--allow', list])
  await friend.daemon.terminate()
  const again = await up(context, ['join', creator.address], { dataDir: friend.dataDir })
  assert.match(await refusal(context, ['join', again.address]), /allow/)
  await again.daemon.event('mix', DEADLINE_MS)
  await Promise.all([creator.daemon.terminate(), again.daemon.terminate()])

  writeFileSync(list, `${examplePeerId(1)}\n`)
  const continued = await up(context, ['start', '--continue'], { dataDir: friend.dataDir })
  assert.match(await refusal(context, ['join', continued.address]), /allow/)
})

test("the same user's peer is trusted by address, whatever its home, and nothing private is open to others", async (context) => {
  const dataDir = scratchFolder()
  chmodSync(dataDir, 0o755)
  const creator = await up(context, ['start', '--checkpoint-replay', '--algo', 'apex'], { dataDir, env: { HOME: scratchFolder() } })
  const second = await up(context, ['join', creator.address], { env: { HOME: '/dev/null/missing', TMPDIR: scratchFolder() } })
  for (const { daemon } of [creator, second]) await daemon.status(DEADLINE_MS, ({ peers }) => peers.some(({ trusted }) => trusted))
  const isOpen = (name: string) => (statSync(join(dataDir, name)).mode & 0o077) !== 0
  assert.deepEqual(['checkpoints', 'secrets', 'identity.key', 'control.sock'].filter(isOpen), [])
})

const asNobody = ['setpriv', `--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups']

/** Why no second account can run this build, or false if one can. */
function lacksAccount(): string | false {
  try {
    execFileSync(asNobody[0]!, [...asNobody.slice(1), process.execPath, '-e', `fs.readFileSync(${JSON.stringify(BUILT_LAUNCHER)})`], {
      stdio: 'ignore',
    })
    return false
  } catch {
    return 'a second account needs root, setpriv, and a build and a Node that others can read'
  }
}

test('a second account is a guest, and is trusted with the token', { skip: lacksAccount() }, async (context) => {
  const home = mkdtempSync('/tmp/second-account-')
  chownSync(home, NOBODY, NOBODY)
  const other = { before: asNobody, cwd: home, dataDir: join(home, 'run'), env: { HOME: home, TMPDIR: home, NODE_COMPILE_CACHE: home } }
  const creator = await up(context, ['start'])
  const trustOf = async (id: string) => (await creator.daemon.status(DEADLINE_MS)).peers.find((peer) => peer.id === id)?.trusted
  try {
    const guest = await up(context, ['join', creator.address], other)
    await creator.daemon.event('mix', DEADLINE_MS)
    await guest.daemon.event('note', DEADLINE_MS, ({ code }) => code === 'guest')
    assert.deepEqual([await trustOf(guest.id), existsSync(join(guest.dataDir, 'secrets'))], [false, false])
    await guest.daemon.terminate()

    const invited = await up(context, ['join', await tokenOf(creator.dataDir)], other)
    await creator.daemon.status(DEADLINE_MS, ({ peers }) => peers.some(({ id, trusted }) => id === invited.id && trusted))
    assert.equal(readdirSync(join(invited.dataDir, 'secrets')).length, 1)
    await invited.daemon.terminate()
  } finally {
    rmSync(home, { recursive: true, force: true })
  }
})
