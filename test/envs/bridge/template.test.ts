/** Workers that are forks of the template behave as those that were started by themselves. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, type TestContext, test } from 'node:test'
import { FIRST_ENVIRONMENT } from '../../../src/envs/contract/options/internal.ts'
import { endTemplate, startTemplate } from '../../../src/envs/python/life/template.ts'
import { chooseTask } from '../../../src/envs/python/tasks/choose.ts'
import { makeVectorEnv } from '../../../src/envs/registry.ts'
import { scratchFolder } from '../../support/scratch.ts'
import { assertAllEnded, livesIn, running, simulator } from '../../support/simulators.ts'
import { buffers, children, imports, withoutGymnasium } from './support.ts'

// All instances note their lives in one log, which must not be put back after a check.
process.env.GRAPEVINE_PROTECT_LOGS = '0'

/** Two instances, by default each in a worker. */
function begun(context: TestContext, name: string, width: number, given: Record<string, unknown> = {}) {
  const options = { processes: 2, ...given }
  const told: string[] = []
  const env = makeVectorEnv(chooseTask(simulator(name), options).id, 2, options, { first: 0, tell: (message) => told.push(message) })
  context.after(() => env.close())
  const out = buffers(2, width)
  env.reset(1, out.observations)
  return { env, out, told, step: () => env.step(Int32Array.of(1, 1), out) }
}

/** Of own_workers.py. */
function processesIn({ observations }: { readonly observations: Float32Array }) {
  const column = (at: number) => [observations[at]!, observations[at + 3]!]
  return { workers: column(0), parents: column(1), forks: column(2) }
}

describe('forked workers', { skip: process.platform === 'linux' ? withoutGymnasium() : 'only Linux forks' }, () => {
  let template = 0
  before(() => {
    startTemplate()
    template = children()[0]!
  })
  after(async () => {
    await endTemplate()
    assert.deepEqual(children(), [])
  })

  test('a thread of the import runs in each, and one that is killed is forked again without what it started', (context) => {
    const { env, out, told, step } = begun(context, 'own_workers.py', 3)
    step()
    const first = processesIn(out)
    assert.deepEqual([first.parents, [...out.rewards]], [Array(2).fill(template), [1, 1]])
    process.kill(first.workers[0]!, 'SIGKILL')
    step()
    assert.match(told.join(), new RegExp(`^The Python process ${first.workers[0]} .* was killed by SIGKILL`))
    assert.deepEqual(running(first.forks), [first.forks[1]])
    const second = processesIn(out)
    assert.deepEqual(second.parents, [template, template])
    env.close()
    assert.deepEqual(running([...second.workers, ...second.forks]), [])
  })

  test("a shard's only worker is forked", (context) => {
    const { out } = begun(context, 'own_workers.py', 3, { processes: 1, [FIRST_ENVIRONMENT]: 0 })
    assert.deepEqual(processesIn(out).parents, [template, template])
  })

  test('the global generators follow the seed', (context) => {
    // numpy.random.seed(1); numpy.random.rand(), and the same of 2.
    assert.deepEqual([...begun(context, 'global_random.py', 1).out.observations], [0.417022004702574, 0.43599490214200376].map(Math.fround))
  })

  test('a step that hangs is interrupted so that the instances are closed', (context) => {
    const log = join(scratchFolder(), 'life.log')
    const { env } = begun(context, 'simulator_child.py', 1, { log, step_seconds: 1_000 })
    env.begin!(Int32Array.of(0, 0))
    env.close()
    assert.equal(livesIn(log).made.length, 3)
    assertAllEnded(log)
  })

  test('a fork describes the environment, and its crash or delay is reported', () => {
    const described = (code: string, options = {}) => {
      const file = join(scratchFolder(), 'described.py')
      writeFileSync(file, `import os, time\n${code}\n`)
      return () => chooseTask(file, options)
    }
    assert.throws(described('raise ValueError(f"parent {os.getppid()}")'), new RegExp(`parent ${template}\\b`))
    assert.throws(described('print("x" * 500_000); print("last words"); os._exit(7)'), /7.*last words/s)
    assert.throws(described('time.sleep(60)', { startTimeoutMs: 1_000 }), /startTimeoutMs/)
  })

  test('where the template is killed, workers are started as usual', (context) => {
    const { out, step } = begun(context, 'own_workers.py', 3)
    const first = processesIn(out)
    process.kill(template, 'SIGKILL')
    while (processesIn(out).parents.some((parent) => parent !== process.pid)) step()
    assert.deepEqual(running([...first.workers, ...first.forks]), [])
  })
})

test("the template imports MuJoCo for Gymnasium's robots, but not for a user's file with such a name", {
  skip: process.platform === 'linux' ? withoutGymnasium() || (!imports('mujoco') && 'python3 cannot import mujoco') : 'only Linux forks',
}, async () => {
  for (const isRobot of [true, false]) {
    const file = join(scratchFolder(), 'Hopper-v5.py')
    writeFileSync(file, 'import sys\nraise ValueError("imported" if "mujoco" in sys.modules else "absent")\n')
    startTemplate(undefined, isRobot ? 'gym:Hopper-v5' : file)
    assert.throws(() => chooseTask(file, {}), isRobot ? /ValueError: imported/ : /ValueError: absent/)
    await endTemplate()
  }
})
