/** Waiting for an environment that has worked, on virtual time. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createEngine } from '../../../src/engines/create.ts'
import { allocateBuffers } from '../../../src/envs/contract/buffers.ts'
import { OUTAGE_MS } from '../../../src/envs/contract/limits.ts'
import type { Environment } from '../../../src/envs/contract/types.ts'
import { Outage } from '../../../src/envs/host/outage/outage.ts'
import { nextPauseMs } from '../../../src/envs/host/outage/schedule.ts'
import type { Channel, Channels } from '../../../src/envs/host/protocol.ts'
import { supervisedVector } from '../../../src/envs/host/supervisor.ts'
import { makeVectorEnv, registerEnv } from '../../../src/envs/registry.ts'
import { InnerEvaluator, type LearnerParts } from '../../../src/learn/inner-evaluation.ts'
import { initialParameters } from '../../../src/learn/networks/initialise.ts'
import { GrapevineError } from '../../../src/util/errors.ts'
import { toySettings } from '../../learn/toy.ts'

const ID = 'Test/Licensed-v0'
const CAUSE = 'it threw "no licence"'
const withoutSeeds = (told: readonly (string | null)[]) => told.map((one) => one?.replace(/ in reset with the seed \d+$/, '') ?? null)
const SPACES = {
  observationSpace: { kind: 'box', shape: [1], low: Float32Array.of(0), high: Float32Array.of(100) },
  actionSpace: { kind: 'discrete', n: 2 },
} as const

/** A virtual clock, an `Outage` on it, and what that did. */
function virtualOutage() {
  const log = { nowMs: 0, pauses: [] as number[], told: [] as (string | null)[] }
  const outage = new Outage(ID, {
    worked: new Int32Array(1),
    now: () => log.nowMs,
    sleep(ms) {
      log.pauses.push(ms)
      log.nowMs += ms
    },
    tell: (cause) => log.told.push(cause),
  })
  return { log, outage }
}

/** Two instances that observe the step of their episode, which has four. `fails` says whether a call throws. */
function licensed(fails: (call: string, nowMs: number, at: number, action?: number) => boolean) {
  const { log, outage } = virtualOutage()
  const instances = { open: 0 }
  registerEnv(ID, (): Environment => {
    let at = 0
    const call = (name: string, action?: number): void => {
      if (fails(name, log.nowMs, at, action)) throw new Error('no licence')
    }
    call('make')
    instances.open++
    return {
      ...SPACES,
      reset() {
        call('reset')
        at = 0
        return { observation: Float32Array.of(at), info: {} }
      },
      step(action) {
        call('step', action as number)
        return { observation: Float32Array.of(++at), reward: -1, terminated: at === 4, truncated: false, info: {} }
      },
      close: () => instances.open--,
    }
  })
  const create = () => makeVectorEnv(ID, 2, {}, { first: 0, tell: () => undefined, outage })
  const vector = create()
  const out = allocateBuffers(vector)
  const episodes = { ended: 0 }
  const step = (times = 1, action = 0): void => {
    for (let i = 0; i < times; i++) {
      vector.step(Int32Array.of(action, action), out)
      episodes.ended += out.terminated[0]! | out.truncated[0]!
    }
  }
  vector.reset(1, out.observations)
  return { log, outage, instances, episodes, vector, create, out, step }
}

test('the pauses grow from a second to a minute, and end after a quarter of an hour', () => {
  const waited = [0, 4_000, 20_000, 240_000, 600_000, 870_000, 899_990, 900_000]
  assert.deepEqual(waited.map(nextPauseMs), [1_000, 1_000, 5_000, 60_000, 60_000, 30_000, 1_000, null])
})

for (const failing of [['reset'], ['step'], ['make', 'step']])
  test(`an outage of ten minutes in ${failing.join(' and ')} is told once, and costs only a few episodes`, () => {
    let isAway = false
    const { log, instances, episodes, vector, out, step } = licensed((call, nowMs) => isAway && nowMs < 600_000 && failing.includes(call))
    step(3)
    isAway = true
    while (log.pauses.length === 0) step()
    assert.deepEqual(withoutSeeds(log.told), [CAUSE, null])
    assert.equal(/ in reset with the seed \d+$/.test(log.told[0]!), failing[0] === 'reset')
    assert.ok(log.nowMs >= 600_000 && log.nowMs <= 660_000, `back after ${log.nowMs} ms`)
    assert.deepEqual([...out.truncated, ...out.terminated, ...out.rewards, ...out.observations], [1, 1, 0, 0, 0, 0, 0, 0])
    assert.deepEqual([...out.finalObservations], failing[0] === 'step' ? [0, 0] : [3, 3])
    assert.equal(episodes.ended, failing[0] === 'step' ? 6 : 1)
    step()
    assert.deepEqual(
      [withoutSeeds(log.told), [...out.observations], [...out.rewards]],
      [
        [CAUSE, null],
        [1, 1],
        [-1, -1],
      ],
    )
    vector.close()
    assert.equal(instances.open, 0)
  })

test('after a quarter of an hour the error says how long was waited', () => {
  let isAway = false
  const { log, instances, step } = licensed((call) => isAway && call === 'step')
  step()
  isAway = true
  assert.throws(() => step(10), {
    code: 'environment_failed',
    message: `${ID} is given up because it still fails after 15 minutes of waiting, at last because ${CAUSE}; restore what it needs, or correct it, and then resume the run.`,
  })
  assert.deepEqual([log.nowMs, log.told, instances.open], [OUTAGE_MS, [CAUSE], 0])
})

test('an environment that never worked, or that steps but finishes no episode, fails at once', () => {
  const never = licensed((call) => call === 'step')
  assert.throws(() => never.step(10), { message: /failed 6 times in a row/ })
  const unfinished = licensed((call, _, at) => call === 'step' && at === 2)
  assert.throws(() => unfinished.step(1_000), { message: /failed 101 times in a row/ })
  assert.deepEqual([never.log.pauses, unfinished.log.pauses], [[], []])
})

test('illegal moves cost no pause, and an illegal last action does not prolong an outage', () => {
  let isAway = false
  const isIllegal = (at: number, action?: number) => at === 0 && action === 1
  const { log, step } = licensed((call, nowMs, at, action) => isIllegal(at, action) || (isAway && call === 'reset' && nowMs < 1_000))
  for (let i = 0; i < 100; i++) for (const action of [1, 0, 0, 0, 0]) step(1, action)
  assert.deepEqual([log.pauses, log.told], [[], []])
  step(3)
  isAway = true
  step(1, 1)
  assert.deepEqual(log.pauses, [1_000])
})

test('an environment that works for a moment after each pause is given up too, and separate outages do not add up', () => {
  let worksAtMs = -1
  let goodSteps = 0
  const flapping = licensed((call, nowMs) => {
    if (nowMs !== worksAtMs) [worksAtMs, goodSteps] = [nowMs, 0]
    return call === 'step' && ++goodSteps > 10
  })
  assert.throws(() => flapping.step(10_000), { message: /after 15 minutes of waiting/ })

  let untilMs = 0
  const { log, step } = licensed((call, nowMs) => call === 'reset' && nowMs < untilMs)
  for (let outage = 0; outage < 3; outage++) {
    step(8)
    log.nowMs += 60_000
    untilMs = log.nowMs + 600_000
  }
  step(8)
  assert.deepEqual(withoutSeeds(log.told), [CAUSE, null, CAUSE, null, CAUSE, null])
})

test('a further vector that is created during an outage is waited for', () => {
  let isAway = false
  const { log, create, step } = licensed((call, nowMs) => isAway && call === 'make' && nowMs < 2_500)
  step()
  isAway = true
  assert.equal(create().count, 2)
  assert.deepEqual(log.pauses, [1_000, 1_000, 1_000])
})

test('when one lane fails, every lane truncates its episodes in its own next step, with its own last mask', () => {
  const { log, outage } = virtualOutage()
  let made = 0
  let isBroken = false
  /** Each row observes 10 times the number of its vector, plus its steps. The first vector forbids action 1, and the others action 0. */
  const open = (): Channels => {
    const number = ++made
    const channel = (): Channel => {
      const masks = Uint8Array.from(number === 1 ? [1, 0] : [0, 1])
      const actionMasks = { observations: masks, finalObservations: masks }
      const rows = { ...allocateBuffers({ ...SPACES, count: 1 }), actions: new Int32Array(1), actionMasks }
      return {
        rows,
        send(method) {
          if (method === 'step') assert.equal(masks[rows.actions[0]!], 1)
          rows.observations[0] = method === 'step' ? rows.observations[0]! + 1 : 10 * number
        },
        isAnswered: () => true,
        answer() {
          if (isBroken && number === 1) throw new GrapevineError('environment_failed', 'local', 'It is given up.')
        },
      }
    }
    const offer = { ...SPACES, saves: false, draws: false, restarts: true }
    return { offer, all: [channel(), channel()], overlap: true, wait: (isOver) => assert.ok(isOver()), close: () => undefined }
  }
  const vector = supervisedVector({ id: ID, isIndexed: false, open }, { first: 0, tell: () => undefined, outage })
  const { lanes, actionMasks } = vector
  const out = allocateBuffers({ ...vector, count: 1 })
  const finish = (lane: number) => {
    lanes!.finish(lane, out)
    return [out.truncated[0], out.observations[0], ...(out.truncated[0] === 1 ? out.finalObservations : [])]
  }
  const step = (lane: number) => {
    lanes!.begin(lane, Int32Array.of(0))
    return finish(lane)
  }
  vector.reset(0, new Float32Array(2))
  assert.deepEqual(
    [step(0), step(1), step(1)],
    [
      [0, 11],
      [0, 11],
      [0, 12],
    ],
  )
  isBroken = true
  lanes!.begin(1, Int32Array.of(0))
  assert.deepEqual(step(0), [1, 20, 11])
  assert.deepEqual([...actionMasks!.observations], [0, 1, 1, 0])
  assert.deepEqual([lanes!.next(), finish(1)], [1, [1, 20, 12]])
  assert.deepEqual([...actionMasks!.observations, ...actionMasks!.finalObservations], [0, 1, 0, 1, 1, 0, 1, 0])
  assert.deepEqual(log.told, ['it failed with "It is given up"', null])
})

test("an evaluation in the learner's thread is played again after an outage, and scores no broken episode", async () => {
  let isAway = false
  const { log, outage, step } = licensed((call, nowMs) => isAway && nowMs < 3_000 && call !== 'reset')
  step()
  const { network } = toySettings(ID)
  const heads = network.heads.map((head) => ({ ...head, size: Math.min(head.size, 2) }))
  const settings = toySettings(ID, {}, { network: { ...network, input: [1], heads } })
  const engine = await createEngine('wasm', { deterministic: true, threads: 1 })
  const evaluator = new InnerEvaluator({ settings, engine, outage, tell: () => undefined } as unknown as LearnerParts)
  const replica = { parameters: initialParameters(settings.network, 1), normalisers: [] }
  const play = () => evaluator.use((inner) => inner.evaluate(replica, { episodes: 40, seed: 1, deterministic: true })).returns
  assert.deepEqual([...play()], Array(40).fill(-4))
  isAway = true
  assert.deepEqual([...play()], Array(40).fill(-4))
  assert.deepEqual([log.nowMs, log.told], [3_000, [CAUSE, null]])
  evaluator.dispose()
})
