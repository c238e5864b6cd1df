/** Daemons on native TensorFlow. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TestDaemon } from '../../support/daemon.ts'
import { WITH_TENSORFLOW } from '../../support/tensorflow.ts'

const DEADLINE_MS = 90_000
const NATIVE = ['--engine', 'tfjs', '--backend', 'tensorflow']

test('two daemons on native TensorFlow average with one on the default engine', WITH_TENSORFLOW, async (context) => {
  const spawn = (...args: string[]) =>
    TestDaemon.spawn(context, [...args, '--no-http', '--set', 'averageGradients=false'], { stepsPerSecond: 500 })
  const creator = spawn('start', '--algo', 'a2c', '--seed', '1', '--strategy', 'broadcast', '--outer', 'none', '--period', '2')
  const [address] = (await creator.event('listening', DEADLINE_MS)).addresses
  const daemons = [creator, spawn('join', address!, ...NATIVE), spawn('join', address!, '--engine', 'tfjs')]
  await Promise.all(daemons.map((daemon) => daemon.event('mix', DEADLINE_MS)))
  const statuses = await Promise.all(daemons.map((daemon) => daemon.status(DEADLINE_MS, ({ updates }) => updates > 0)))
  assert.match(statuses.map(({ engine }) => engine).join(), /^wasm[^,]*(,tfjs tensorflow( gpu)?){2}$/)
  for (const [i, daemon] of daemons.entries())
    for (const { peer } of statuses.toSpliced(i, 1))
      await daemon.event('mix', DEADLINE_MS, (mix) => mix.with === peer && mix.distance !== null && mix.distance > 0)
  for (const daemon of daemons) assert.equal(await daemon.terminate(), 0)
})

test(
  'a native backend that cannot be loaded is refused where it was asked for, and reported otherwise',
  WITH_TENSORFLOW,
  async (context) => {
    const spawn = (...args: string[]) =>
      TestDaemon.spawn(context, ['start', '--no-http', ...args], { env: { NODE_OPTIONS: '--no-addons' } })
    const [asked, automatic] = [spawn(...NATIVE), spawn('--engine', 'tfjs')]
    const { code, message } = await asked.event('error', DEADLINE_MS)
    assert.equal(code, 'engine_unavailable')
    assert.match(message, /^--backend tensorflow cannot be used here: .*tfjs-node cannot be loaded \(.*addon.*\)\. Install it again/)
    assert.notEqual((await asked.ended).code, 0)
    const warning = await automatic.event('warning', DEADLINE_MS, (event) => event.code === 'backend_broken')
    assert.match(warning.message, /tfjs-node cannot be loaded \(.*addon.*\)\. TensorFlow\.js uses the backend wasm instead/)
  },
)
