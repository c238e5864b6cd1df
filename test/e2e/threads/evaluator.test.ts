import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import type { Worker } from 'node:worker_threads'
import { registerOwnModule } from '../../../src/envs/loading/own-module.ts'
import { InlineEvaluator } from '../../../src/learn/evaluate/replica-evaluation.ts'
import { initialParameters } from '../../../src/learn/networks/initialise.ts'
import { ThreadEvaluator } from '../../../src/platform/node/threads/evaluator-thread.ts'
import { systemClock } from '../../../src/util/system-clock.ts'
import { faultyModule, faultySettings } from '../../support/faulty.ts'

await registerOwnModule(faultyModule)

const started: Worker[] = []
const remember = (worker: Worker) => started.push(worker)
process.on('worker', remember)
after(() => process.off('worker', remember))

const settings = faultySettings('a2c')
const replica = { parameters: initialParameters(settings.network, 1), normalisers: [] }

/** Each of the 4 instances makes 40 steps in an evaluation, and the first adds up to 20 to look for other episodes. So this is in the second. */
const FAULTY_STEP = 70

function faults(count: number): Int32Array {
  return new Int32Array(new SharedArrayBuffer(4)).fill(count)
}

test('a thread plays what the same seed plays inline, and stopping it leaves none behind', async () => {
  const inline = new InlineEvaluator(settings, systemClock)
  const expected = await inline.evaluate(replica, 7)
  await inline.stop()
  // Episodes of four steps pay 1 for each action 2 of three.
  assert.ok(expected.stochastic! > 0.5 && expected.stochastic! < 2.2, `${expected.stochastic}`)
  assert.equal(expected.episodes, 20)
  const evaluator = new ThreadEvaluator(settings)
  assert.deepEqual({ ...(await evaluator.evaluate(replica, 7)), startMs: expected.startMs }, expected)
  assert.notDeepEqual({ ...(await evaluator.evaluate(replica, 8)), startMs: expected.startMs }, expected)
  await evaluator.stop()
  assert.equal(started.at(-1)!.threadId, -1)
  await assert.rejects(evaluator.evaluate(replica, 9), { code: 'evaluation_failed' })
})

test('an environment that crashes costs one episode, which is marked and named with its cause', async () => {
  const evaluator = new ThreadEvaluator(faultySettings('a2c', { faults: faults(1), at: 3 }))
  const { outcomes, warnings } = await evaluator.evaluate(replica, 6)
  await evaluator.stop()
  assert.equal(outcomes.filter((outcome) => outcome?.isBroken).length, 1)
  assert.match(warnings![0]!.message, /failed in 1 of 20 episodes.*the door is stuck/)
})

test('an environment that hangs costs one evaluation, and the next starts anew', async () => {
  const evaluator = new ThreadEvaluator(faultySettings('a2c', { faults: faults(1), at: FAULTY_STEP, hangs: true }), 4_000)
  await evaluator.evaluate(replica, 6)
  await assert.rejects(evaluator.evaluate(replica, 7), { message: /its step\(\) did not return within 4 s/ })
  assert.equal((await evaluator.evaluate(replica, 7)).episodes, 20)
  await evaluator.stop()
})

test('stopping ends an evaluation that would never end', async () => {
  const evaluator = new ThreadEvaluator(faultySettings('a2c', { faults: faults(1), at: FAULTY_STEP, hangs: true }))
  await evaluator.evaluate(replica, 6)
  const rejected = assert.rejects(evaluator.evaluate(replica, 7), { code: 'evaluation_failed', message: /this peer is stopping/ })
  await evaluator.stop()
  await rejected
})
