/** The size of a simulation is limited by the memory that it uses. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import { simulate } from '../../src/index.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { requireSwarmFits } from '../../src/sim/memory.ts'
import { resolveSimulation } from '../../src/sim/options.ts'
import { settingsOfFlags } from '../support/machine.ts'

const PPO = { env: 'Pendulum-v1', algo: 'ppo', preset: 'modern' }

test("64 peers train with PPO's defaults, and each learns from the steps of all", async () => {
  let learned: number[] = []
  const { curves } = await simulate(
    { ...PPO, nodes: 64, steps: 120 },
    {
      onEnd(nodes) {
        learned = nodes.map(({ peer }) => peer!.learned().steps)
      },
    },
  )
  assert.ok(curves.steps.at(-1)! >= 64 * 120)
  assert.deepEqual(learned, Array(64).fill(curves.steps.at(-1)))
})

test("a learner without a budget reserves what its present sizes need, also for the critic's replay", async () => {
  const engine = createWasmEngine({ deterministic: true })
  const core = await createLearner(settingsOfFlags(PPO), engine)
  core.update()
  core.setDivision({ peers: 8, leastSteps: 0 })
  core.update()
  assert.ok(engine.memory.buffer.byteLength < 2_000_000, `${engine.memory.buffer.byteLength} bytes`)
})

test('a swarm that cannot fit is refused before it trains, with the number of peers that would', async () => {
  const onSwarm = () => assert.fail('it began')
  await assert.rejects(simulate({ ...PPO, nodes: 4_096, layers: [4_096, 4_096] }, { onSwarm }), {
    code: 'too_much_memory',
    message:
      /^A simulated swarm of 4096 needs about .* of memory, and this process has room for .*\. (At most \d+|Not even one peer) would fit; /,
  })
  const fitting = (nodes: number, room: { bytes: number; heapBytes: number }) => {
    try {
      requireSwarmFits(resolveSimulation({ ...PPO, nodes }), room)
      return nodes
    } catch (error) {
      return Object(error).data.nodes
    }
  }
  assert.equal(fitting(256, { bytes: 4e9, heapBytes: 2e9 }), 256)
  for (const room of [
    { bytes: 5e8, heapBytes: 2e9 },
    { bytes: 4e9, heapBytes: 1e8 },
  ]) {
    const most = fitting(1_000, room)
    assert.ok(most > 50 && most < 256, `${most} peers`)
    assert.deepEqual([fitting(most, room), fitting(most + 1, room)], [most, most])
  }
})
