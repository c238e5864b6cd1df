/** Python processes as lanes, and the timing of their steps. Skipped, and said so, where python3 lacks Gymnasium; never in CI. */
import assert from 'node:assert/strict'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { allocateBuffers } from '../../../src/envs/contract/buffers.ts'
import { chooseTask } from '../../../src/envs/python/tasks/choose.ts'
import { makeVectorEnv } from '../../../src/envs/registry.ts'
import { mostlyWaits } from '../../../src/learn/machine/costs.ts'
import { measuredModule } from '../../../src/platform/node/preflight/preflight.ts'
import { pythonStepCost } from '../../../src/platform/node/threads/task-times.ts'
import { scratchFolder } from '../../support/scratch.ts'
import { buffers, children, withoutGymnasium } from './support.ts'

const idOf = (file: string, options: Readonly<Record<string, unknown>>) => chooseTask(join(import.meta.dirname, file), options).id

/** A module around the simulator of heavy_simulator.py. */
const SIMULATED = `
import { spawn } from 'node:child_process'
import { once } from 'node:events'
const code = ${JSON.stringify(readFileSync(join(import.meta.dirname, 'heavy_simulator.py'), 'utf8').split('"""')[3])}
export async function make() {
  const simulator = spawn('python3', ['-S', '-c', code])
  const step = async () => {
    simulator.stdin.write('\\n')
    await once(simulator.stdout, 'data')
    return { observation: 0, reward: 0, terminated: false, truncated: false }
  }
  const space = { kind: 'discrete', n: 2 }
  return { observationSpace: space, actionSpace: space, reset: step, step, close: () => simulator.kill() && once(simulator, 'exit') }
}`

describe('lanes', { skip: withoutGymnasium() }, () => {
  test('the cost of a step is its computing and its waiting, without the time in the queue for a core', () => {
    const costOf = (stepMs: Readonly<Record<string, number>>) => {
      const cost = pythonStepCost(idOf('timed.py', stepMs), stepMs)!
      return [cost.stepMs.toFixed(3), cost.cpuMs.toFixed(3), mostlyWaits(cost)]
    }
    assert.deepEqual(costOf({ computing: 0.02, queued: 9 }), ['0.020', '0.020', false])
    assert.deepEqual(costOf({ computing: 1, waiting: 4, queued: 9 }), ['5.000', '1.000', true])
  })

  test('a step that sleeps takes at least that long on the real clock, and the memory of its process is measured', () => {
    const options = { step_s: 0.005 }
    const cost = pythonStepCost(idOf('workers.py', options), options)!
    assert.ok(cost.stepMs > 4 && cost.workerBytes > 10e6, JSON.stringify(cost))
  })

  test("the CPU time and memory of a simulator's process count, in Python and in a module", {
    skip: process.platform !== 'linux',
  }, async () => {
    const module = join(scratchFolder(), 'simulated.mjs')
    writeFileSync(module, SIMULATED)
    for (const cost of [pythonStepCost(idOf('heavy_simulator.py', {}), {}), (await measuredModule(module, {})).cost])
      assert.ok(cost!.cpuMs > 10 && cost!.workerBytes > 200e6, JSON.stringify(cost))
  })

  test('an ignored row is not stepped, and the others are', { skip: process.platform === 'win32' }, (context) => {
    const vector = makeVectorEnv('gym:CartPole-v1', 4, { processes: 2 })
    context.after(() => vector.close())
    const [out, flags] = [allocateBuffers(vector), Uint8Array.of(0, 0, 1, 0)]
    vector.ignore!(flags)
    vector.reset(1, out.observations)
    const before = out.observations.slice(8, 12)
    vector.step(new Int32Array(4), out)
    assert.deepEqual([[...out.rewards], out.observations.slice(8, 12)], [[1, 1, 0, 1], before])
    flags[1] = 1
    vector.step(new Int32Array(4), out)
    assert.deepEqual([...out.rewards], [1, 0, 0, 1])
  })

  test('a lane that is held up, or whose process is killed, holds up no other', (context) => {
    const gate = join(scratchFolder(), 'gate')
    const options = { gate, processes: 2 }
    const faults: string[] = []
    const vector = makeVectorEnv(idOf('workers.py', options), 2, options, { first: 0, tell: (fault) => faults.push(fault) })
    context.after(() => vector.close())
    const [lanes, out] = [vector.lanes!, buffers(1, 3)]
    vector.reset(1, new Float32Array(6))
    writeFileSync(gate, '')
    lanes.begin(0, Int32Array.of(1))
    for (let step = 0; step < 20; step++) {
      lanes.begin(1, Int32Array.of(0))
      assert.equal(lanes.next(), 1)
      lanes.finish(1, out)
    }
    for (const pid of children()) process.kill(pid, 'SIGKILL')
    rmSync(gate)
    assert.equal(lanes.next(), 0)
    lanes.finish(0, out)
    assert.deepEqual([out.truncated[0], faults.length], [1, 1])
    // Closing does not wait for a step that is under way.
    writeFileSync(gate, '')
    lanes.begin(0, Int32Array.of(1))
    vector.close()
    assert.deepEqual(children(), [])
  })

  test('lanes give the steps of the whole vector, with masks and agents that enter and leave', (context) => {
    const spans = [
      [0, 3],
      [2, 5],
    ]
    const options = { spans, masks: 'info', cut: true, processes: 2 }
    const vector = makeVectorEnv(idOf('shifts.py', options), 3, options)
    context.after(() => vector.close())
    const out = allocateBuffers(vector)
    const actions = new Int32Array(6).fill(3)
    const played = (step: () => void) => {
      out.finalObservations.fill(0)
      vector.reset(1, out.observations)
      return Array.from({ length: 12 }, () => {
        step()
        return structuredClone({ out, team: vector.team, masks: vector.actionMasks?.observations })
      })
    }
    const rowsOf = (from: number, to: number) => ({
      observations: out.observations.subarray(2 * from, 2 * to),
      finalObservations: out.finalObservations.subarray(2 * from, 2 * to),
      rewards: out.rewards.subarray(from, to),
      terminated: out.terminated.subarray(from, to),
      truncated: out.truncated.subarray(from, to),
    })
    const lanes = vector.lanes!
    assert.deepEqual(lanes.counts, [2, 4])
    const inLanes = () => {
      lanes.begin(1, actions.subarray(2))
      lanes.finish(1, rowsOf(2, 6))
      lanes.begin(0, actions.subarray(0, 2))
      lanes.finish(0, rowsOf(0, 2))
    }
    assert.deepEqual(
      played(inLanes),
      played(() => vector.step(actions, out)),
    )
  })
})
