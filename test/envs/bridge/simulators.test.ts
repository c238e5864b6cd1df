/** Python environments that wrap simulators, or would learn something else without a word. */

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { copyFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { chooseTask } from '../../../src/envs/python/tasks/choose.ts'
import { makeVectorEnv } from '../../../src/envs/registry.ts'
import { examine } from '../../../src/platform/node/preflight/trying.ts'
import { rehearsed } from '../../support/rehearsal.ts'
import { scratchFolder } from '../../support/scratch.ts'
import { assertAllEnded, freePort, livesIn, running, simulator } from '../../support/simulators.ts'
import { buffers, children, withoutGymnasium } from './support.ts'

// All instances note their lives in one log, which must not be put back after a check.
process.env.GRAPEVINE_PROTECT_LOGS = '0'

const skip = withoutGymnasium()

type Options = Record<string, unknown>

function begun(context: TestContext, name: string, count: number, options: Options, seed = 1) {
  const env = makeVectorEnv(chooseTask(simulator(name), options).id, count, options, { first: 0, tell: (message) => told.push(message) })
  const told: string[] = []
  context.after(() => env.close())
  const out = buffers(count, 1)
  env.reset(seed, out.observations)
  return { env, out, told, step: () => env.step(new Int32Array(count).fill(1), out) }
}

function checked(name: string, options: Options = {}, instances = 8) {
  const path = simulator(name)
  const { problems, advice = [] } = examine(
    chooseTask(path, options).id,
    { path, options, enter: () => undefined, nowMs: () => performance.now() },
    instances,
  )
  return { problems, said: [...problems, ...advice].join('\n') }
}

test('every instance is closed, the describing one too, each with time to finish', { skip }, (context) => {
  const log = join(scratchFolder(), 'life.log')
  begun(context, 'simulator_child.py', 3, { log, close_seconds: 0.4 }).env.close()
  assert.equal(livesIn(log).made.length, 4)
  assertAllEnded(log)
})

test('the simulators of a Python process that crashed are gone before the next one starts', { skip }, (context) => {
  const log = join(scratchFolder(), 'life.log')
  const { env, step, told } = begun(context, 'simulator_child.py', 2, { log })
  const before = running(livesIn(log).made)
  assert.equal(before.length, 2)
  process.kill(children()[0]!, 'SIGKILL')
  step()
  assert.match(told.join(), /was killed by SIGKILL/)
  assert.deepEqual(running(before), [])
  env.close()
})

test('a step that hangs is interrupted so that the instances are closed', { skip }, (context) => {
  const log = join(scratchFolder(), 'life.log')
  const { env } = begun(context, 'simulator_child.py', 2, { log, step_seconds: 1_000 })
  env.begin!(Int32Array.of(0, 0))
  env.close()
  assertAllEnded(log)
})

test('each reset has the whole deadline, also within a step', { skip }, (context) => {
  const { step, out, told } = begun(context, 'slow_reset.py', 8, { seconds: 0.4, stepTimeoutMs: 2_500 })
  step()
  step()
  assert.deepEqual([told, [...out.terminated]], [[], Array(8).fill(1)])
})

test('one port: the refusal names the ways out, and both work', { skip }, async (context) => {
  const port = await freePort()
  assert.match(checked('fixed_port.py', { port }).problems.join(), /Address already in use.*--set environments=1.*\{index\+5000\}/)
  assert.deepEqual(checked('fixed_port.py', { port }, 1).problems, [])
  const log = join(scratchFolder(), 'life-{index+10}.log')
  const { env } = begun(context, 'simulator_child.py', 3, { log, processes: 2 })
  const open = [10, 11, 12].map((index) => running(livesIn(log.replace('{index+10}', String(index))).made).length)
  env.close()
  assert.deepEqual(open, [1, 1, 1])
})

test('instances that share a world are found', { skip }, async () => {
  assert.equal((await rehearsed(chooseTask(simulator('shared_simulator.py'), {}).id)).sharing, 'shared')
})

test('the global generators follow the seed, and instances that draw from them share a process', { skip }, async (context) => {
  const [first, again, other] = [1, 1, 5].map((seed) => {
    const { out, step } = begun(context, 'global_random.py', 1, {}, seed)
    const start = out.observations[0]
    step()
    return [start, out.rewards[0]]
  })
  // numpy.random.seed(1); numpy.random.rand(), and random.seed(1); random.random()
  assert.deepEqual(first, [0.417022004702574, 0.13436424411240122].map(Math.fround))
  assert.deepEqual(again, first)
  assert.notDeepEqual(other, first)
  assert.deepEqual(checked('global_random.py').problems, [])
  const { sharing, randomness } = await rehearsed(chooseTask(simulator('global_random.py'), {}).id)
  assert.deepEqual([sharing, randomness], ['independent', 'global'])
})

test('a file sees none of our arguments', { skip }, () => {
  assert.deepEqual(checked('with_flags.py', {}, 1).problems, [])
})

test('long episodes get no advice that would cut them', { skip }, () => {
  assert.doesNotMatch(checked('long_episodes.py', {}, 1).said, /nothing limits|maxEpisodeSteps=\d/)
})

test('an environment of the old package gym is named as such', { skip }, () => {
  const path = scratchFolder()
  copyFileSync(simulator('old_gym.py'), join(path, 'old_gym.py'))
  writeFileSync(join(path, 'gym.py'), 'from gymnasium import spaces\nclass Env: pass\n')
  assert.throws(() => chooseTask(join(path, 'old_gym.py'), {}), { message: /old package gym; port it: import gymnasium as gym/ })
})

test('Atari with frameskip=1 shows the current screen', { skip }, () => {
  const env = { ...process.env, PYTHONDONTWRITEBYTECODE: '1', PYTHONPATH: join(import.meta.dirname, '../../../src/envs/python/server') }
  assert.match(execFileSync('python3', [simulator('atari_frameskip_1.py')], { env, encoding: 'utf8', stdio: 'pipe' }), /^0 pixels/)
})
