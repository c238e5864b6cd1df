/** The instances of a module in worker threads, against the same instances in one thread. */

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { allocateActions, allocateBuffers } from '../../../src/envs/contract/buffers.ts'
import type { VectorEnvironment } from '../../../src/envs/contract/types.ts'
import { loadOwnModule } from '../../../src/envs/loading/own-module.ts'
import { makeVectorEnv, stepsInThreads } from '../../../src/envs/registry.ts'
import { passPrintsOn } from '../../../src/util/prints.ts'
import { scratchFolder } from '../../support/scratch.ts'
import { assertAllEnded, livesIn, running, simulator, until } from '../../support/simulators.ts'

const folder = scratchFolder()
const printed: string[] = []
passPrintsOn((text) => printed.push(text))
const { id: market } = await loadOwnModule(simulator('market.ts'))
const NAMED = { name: '{index}' }

function actionsOf({ actionSpace, count }: VectorEnvironment, step: number) {
  return allocateActions(actionSpace, count).map((_, i) => (i % 2 === 0 ? 0 : Math.sin(i + step)))
}

/** Everything that can be seen of five instances while they step, restart, and go back to a saved state. */
function played(agents: number, workers: number) {
  const faults: string[] = []
  const seen: unknown[] = []
  let stepped = 0
  const teller = { first: 10, tell: (fault: string) => faults.push(fault), stepped: () => stepped++ }
  const vector = makeVectorEnv(market, 5, { ...NAMED, agents, fragile: true }, teller, workers)
  const out = allocateBuffers(vector)
  const { actionMasks, team } = vector
  const see = () => {
    const finals = out.finalObservations.filter((_, i) => out.terminated[i >> 1]! | out.truncated[i >> 1]!)
    seen.push(structuredClone({ ...out, finalObservations: finals, actionMasks, team }))
  }
  vector.reset(3, out.observations)
  see()
  const saved = vector.saveState!()
  for (let step = 0; step < 60; step++) {
    if (step % 2 === 0) vector.begin?.(actionsOf(vector, step))
    vector.step(actionsOf(vector, step), out)
    see()
    if (step === 20) vector.restart!(new Uint8Array(vector.count).fill(1, agents, 4 * agents), out.observations)
    if (step === 40) vector.restoreState!(saved)
    see()
  }
  seen.push(saved, vector.saveState!(), vector.render!(4 * agents))
  assert.throws(() => vector.restoreState!(saved.subarray(1)), { code: 'state' })
  assert.equal(vector.lanes?.counts.length ?? 1, workers)
  vector.close()
  return { seen, faults, stepped, printed: printed.splice(0) }
}

test('steps, masks, agents, indices, faults, saved states, pictures and prints are those of one thread', () => {
  assert.deepEqual([stepsInThreads(market), stepsInThreads('CartPole-v1')], [true, false])
  for (const agents of [1, 3]) {
    const alone = played(agents, 1)
    assert.ok(alone.faults.includes('Environment 14 of market-v0 threw "the market crashed"; it was recreated and its episode was cut.'))
    assert.deepEqual(alone.printed, ['drawing 4\n'])
    assert.deepEqual(played(agents, agents === 1 ? 3 : 2), alone)
  }
})

test('the movers of a game are those of one thread, also where its time is up', async () => {
  const { id } = await loadOwnModule(join(import.meta.dirname, '../../support/boxes.ts'))
  const [alone, shared] = [1, 2].map((workers) => {
    const vector = makeVectorEnv(id, 5, { maxEpisodeSteps: 9 }, undefined, workers)
    const out = allocateBuffers(vector)
    vector.reset(1, out.observations)
    const seen = Array.from({ length: 20 }, (_, step) => {
      vector.step(new Int32Array(5).fill(step % 9), out)
      return structuredClone({ ...vector.movers!, rewards: out.rewards })
    })
    vector.close()
    return seen
  })
  assert.deepEqual(shared, alone)
  assert.deepEqual(new Set(alone!.at(-1)!.finalObservations), new Set([0, 1]))
})

test('lanes step at their own pace while one of them waits, and give what the whole vector gives', () => {
  const whole = makeVectorEnv(market, 3, NAMED)
  const expected = allocateBuffers(whole)
  whole.reset(1, expected.observations)
  const observed = [0, 1, 2].map(() => {
    whole.step(new Float32Array(6), expected)
    return expected.observations.slice()
  })
  whole.close()
  const gate = new Int32Array(new SharedArrayBuffer(4))
  const vector = makeVectorEnv(market, 3, { ...NAMED, waits: 0, gate }, undefined, 2)
  const lanes = vector.lanes!
  assert.deepEqual(lanes.counts, [1, 2])
  vector.reset(1, new Float32Array(6))
  const [first, second] = lanes.counts.map((count) => allocateBuffers({ ...whole, observationSpace: vector.observationSpace, count }))
  lanes.begin(0, new Float32Array(2))
  for (const observations of observed) {
    lanes.begin(1, new Float32Array(4))
    assert.equal(lanes.next(), 1)
    lanes.finish(1, second!)
    assert.deepEqual(second!.observations, observations.subarray(2))
  }
  Atomics.store(gate, 0, 1)
  Atomics.notify(gate, 0)
  assert.equal(lanes.next(), 0)
  lanes.finish(0, first!)
  assert.deepEqual(first!.observations, observed[0]!.subarray(0, 2))
  vector.close()
  assert.throws(() => vector.reset(1, new Float32Array(6)), { code: 'closed' })
})

test('an instance that cannot be created beside others, or ends its thread, is named', () => {
  assert.throws(() => makeVectorEnv(market, 2, { ...NAMED, refuses: 0 }, undefined, 2), {
    code: 'environment_failed',
    message: /could be created once, but another instance threw "EADDRINUSE"/,
  })
  const vector = makeVectorEnv(market, 2, { ...NAMED, exits: 1 }, undefined, 2)
  const out = allocateBuffers(vector)
  vector.reset(1, out.observations)
  assert.throws(() => vector.step(actionsOf(vector, 0), out), { code: 'environment_failed', message: /Leave out process\.exit\(\)/ })
  vector.close()
})

test('closing in the middle of a step closes every instance, and ends the processes that they forget', async () => {
  const { id } = await loadOwnModule(simulator('simulator.ts'), {}, { masked: false })
  const log = join(folder, 'lives')
  const vector = makeVectorEnv(id, 4, { log, name: '{index+7}', stepMs: 50, closeMs: 50, forgets: true }, undefined, 2)
  vector.reset(1, new Float32Array(4))
  vector.begin!(new Int32Array(4))
  vector.close()
  const { made, closed, peak } = livesIn(log)
  assert.deepEqual([closed.length, peak.toSorted()], [4, ['10', '7', '8', '9']])
  await until(() => running(made).length === 0)
  assertAllEnded(log)
})

test('the asynchronous instances of a worker wait side by side', async () => {
  const { id } = await loadOwnModule(simulator('meeting.ts'), {}, { masked: false, isRemote: true })
  const vector = makeVectorEnv(id, 4, {}, undefined, 2)
  const out = allocateBuffers(vector)
  vector.reset(1, out.observations)
  vector.step(new Int32Array(4), out)
  vector.close()
  assert.deepEqual([...out.rewards], [2, 2, 2, 2])
})
