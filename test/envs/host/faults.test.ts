/** What each kind of fault costs, over every channel and in both languages. Instance 1 fails, and shares its worker with instance 0. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, type TestContext, test } from 'node:test'
import { allocateBuffers } from '../../../src/envs/contract/buffers.ts'
import { hasFaultMark } from '../../../src/envs/contract/infos/fault-mark.ts'
import { instanceSeed, seedAfter } from '../../../src/envs/contract/seeds.ts'
import { Outage } from '../../../src/envs/host/outage/outage.ts'
import type { Supervision } from '../../../src/envs/host/supervisor.ts'
import { endTemplate } from '../../../src/envs/python/life/template.ts'
import { scratchFolder } from '../../support/scratch.ts'
import { SOURCE_NODE } from '../../support/source-node.ts'
import { children, withoutGymnasium } from '../bridge/support.ts'
import { CHANNELS, type ChannelName, openerOf } from './channels.ts'
import { ACTIONS } from './fragile.ts'

/** A healthy step takes under a millisecond, and on the busiest machine less than this. */
const HANG_MS = 2_000

/** What the instance with this seed observes of the seed that it gets after its first fault. */
const tagAfter = (seed: number) => instanceSeed(seedAfter(seed, 1)) % 1_000_000

function openIn(folder: string): number {
  const words = readFileSync(join(folder, 'log'), 'utf8').split('\n')
  return words.filter((word) => word === 'made').length - words.filter((word) => word === 'closed').length
}

for (const name of Object.keys(CHANNELS) as ChannelName[]) {
  const { file, workers } = CHANNELS[name]
  describe(`the channel "${name}"`, { skip: file.endsWith('.py') && withoutGymnasium() }, () => {
    // Python describes an environment once for each set of options.
    const folder = scratchFolder()
    let open: Awaited<ReturnType<typeof openerOf>>
    before(async () => {
      open = await openerOf(name)
    })
    after(endTemplate)

    /** Four instances with the seeds 10 to 13, after one good step. `step` gives `action` to instance 1. */
    function begun(context: TestContext, more: Partial<Supervision> | null = {}, options = {}) {
      writeFileSync(join(folder, 'log'), '')
      const told: string[] = []
      const vector = open({ folder, ...options }, more === null ? undefined : { first: 20, tell: (text) => told.push(text), ...more })
      context.after(() => vector.close())
      const out = allocateBuffers(vector)
      const step = (action = ACTIONS.go) => {
        vector.step(Int32Array.of(0, action, 0, 0), out)
        const ended = [0, 1, 2, 3].filter((row) => out.terminated[row]! | out.truncated[row]!)
        return {
          rewards: [...out.rewards],
          truncated: [...out.truncated],
          observations: [...out.observations],
          finals: ended.flatMap((row) => [...out.finalObservations.subarray(2 * row, 2 * row + 2)]),
          marked: ended.filter((row) => hasFaultMark(vector.finalInfo!(row))),
        }
      }
      vector.reset(10, out.observations)
      step()
      return { vector, told, step }
    }

    for (const [fault, cause] of [
      ['throw', /(threw|raised) .*the door is stuck/],
      ['nan', /element 1 .*is nan/i],
    ] as const)
      test(`${fault}: that one episode is truncated where it was last seen, and its instance begins again with another seed`, (context) => {
        const { told, step } = begun(context)
        const observations = [2, 10, 0, tagAfter(11), 2, 12, 2, 13]
        assert.deepEqual(step(ACTIONS[fault]), {
          rewards: [1, 0, 1, 1],
          truncated: [0, 1, 0, 0],
          observations,
          finals: [1, 11],
          marked: [1],
        })
        assert.deepEqual([step().observations, openIn(folder)], [[3, 10, 1, tagAfter(11), 3, 12, 3, 13], 4])
        assert.match(told.join('\n'), /^Environment 21 of \S+ .*; it was recreated and its episode was cut\.$/)
        assert.match(told[0]!, cause)
      })

    test('throw in the reset after an episode: that episode stays as it ended', (context) => {
      const { told, step } = begun(context)
      const observations = [2, 10, 0, tagAfter(11), 2, 12, 2, 13]
      assert.deepEqual(step(ACTIONS.throwInReset), {
        rewards: [1, 1, 1, 1],
        truncated: [0, 0, 0, 0],
        observations,
        finals: [2, 11],
        marked: [],
      })
      assert.match(told.join('\n'), /^Environment 21 of \S+ (threw|raised) .*no start.*; it was recreated\.$/)
    })

    test('throw at every step: the sixth fault gives the environment up, and closes every instance', (context) => {
      const { told, step } = begun(context)
      for (let fault = 1; fault <= 5; fault++) step(ACTIONS.throw)
      const message =
        /^Environment 21 of \S+ is given up because it failed 6 times in a row, at last because it .*the door is stuck.*; correct it/
      for (const action of [ACTIONS.throw, ACTIONS.go]) assert.throws(() => step(action), { code: 'environment_failed', message })
      assert.deepEqual([told.length, openIn(folder)], [5, 0])
    })

    test('throw without a supervision: the caller gets the error', (context) => {
      const { step } = begun(context, null)
      assert.throws(() => step(ACTIONS.throw), /the door is stuck/)
    })

    // A call in the caller's own thread takes that thread with it, which test/e2e/threads/learner.test.ts follows.
    for (const [fault, cause] of workers === 1
      ? []
      : ([
          ['exit', /ended/],
          ['hang', /gave no answer for 2000 ms/],
        ] as const))
      test(`${fault}: the episodes of that worker are truncated, another takes its place, and the second worker goes on`, (context) => {
        const { told, step } = begun(context, fault === 'hang' ? { hangMs: HANG_MS } : {})
        const observations = [0, tagAfter(10), 0, tagAfter(11), 2, 12, 2, 13]
        const finals = [1, 10, 1, 11]
        assert.deepEqual(step(ACTIONS[fault]), { rewards: [0, 0, 1, 1], truncated: [1, 1, 0, 0], observations, finals, marked: [] })
        assert.deepEqual(step().observations, [1, tagAfter(10), 1, tagAfter(11), 3, 12, 3, 13])
        assert.match(told.join('\n'), /^The (thread|Python process) \d+ of \S+ \(environments 20 to 21\) .*; it is started again[^\n]*$/)
        assert.match(told[0]!, cause)
      })

    test('outage: all instances are closed meanwhile, and each episode is truncated once', (context) => {
      const log = { nowMs: 0, told: [] as (string | null)[], open: [] as number[] }
      const outage = new Outage('Fragile', {
        worked: new Int32Array(1),
        now: () => log.nowMs,
        sleep(ms) {
          log.nowMs += ms
          log.open.push(openIn(folder))
          if (log.nowMs >= 2_000) rmSync(join(folder, 'away'))
        },
        tell: (cause) => log.told.push(cause),
      })
      const { step } = begun(context, { outage })
      writeFileSync(join(folder, 'away'), '')
      const { observations, ...cut } = step()
      assert.deepEqual(cut, { rewards: [0, 0, 0, 0], truncated: [1, 1, 1, 1], finals: [1, 10, 1, 11, 1, 12, 1, 13], marked: [] })
      assert.deepEqual([log.open, log.told.length, log.told[1]], [[0, 0], 2, null])
      assert.match(log.told[0]!, /^it (threw|raised) .*no licence/)
      assert.deepEqual(
        step().observations,
        observations.map((value, i) => (i % 2 === 0 ? 1 : value)),
      )
    })

    test('slow close: every instance may finish, also during a step', (context) => {
      const { vector, step } = begun(context, {}, { closeMs: 300 })
      vector.begin?.(new Int32Array(4))
      vector.close()
      assert.equal(openIn(folder), 0)
      assert.throws(step, { code: 'closed' })
      if (name === 'process') assert.deepEqual(children(), [])
    })

    test('Ctrl-C: every instance is closed before the program ends', async () => {
      const own = scratchFolder()
      const words = [...SOURCE_NODE, join(import.meta.dirname, 'channels.ts'), name, own]
      const program = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'inherit'], detached: true })
      await once(program.stdout, 'data')
      assert.equal(openIn(own), 4)
      process.kill(-program.pid!, 'SIGINT')
      assert.deepEqual([(await once(program, 'exit'))[0], openIn(own)], [130, 0])
    })
  })
}
