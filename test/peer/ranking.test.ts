/** Which of two policies is better where a time limit cuts the task, with rules in place of networks. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { allocateBuffers } from '../../src/envs/contract/buffers.ts'
import type { Environment } from '../../src/envs/contract/types.ts'
import { makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { Tracer } from '../../src/learn/evaluate/traces.ts'
import { Contest } from '../../src/peer/evaluating/contest.ts'
import { gainsWithContinuation } from '../../src/peer/evaluating/continuation.ts'
import { outranks, type Ranked } from '../../src/peer/evaluating/ranking.ts'
import type { Player } from '../../src/peer/evaluating/referee.ts'
import type { Baseline, Outcome } from '../../src/ports/evaluator.ts'
import { seededRandom } from '../../src/util/random.ts'

type Draw = () => number
type Rule = (state: readonly number[]) => number

interface Task {
  readonly length: number
  begin(draw: Draw): number[]
  /** Changes `state`, and returns the reward. */
  step(state: number[], action: number, draw: Draw): number
  ends?(state: readonly number[]): boolean
}

let tasks = 0

/** The environment truncates its episodes itself, unless the wrapper timeLimit does. */
function register(task: Task, isWrapped: boolean): string {
  const id = `Limited${tasks++}-v0`
  const size = task.begin(() => 0).length
  registerEnv(id, (): Environment => {
    let [state, steps, random] = [[0], 0, seededRandom(0)]
    const draw = () => random.uniform()
    return {
      observationSpace: { kind: 'box', shape: [size], low: new Float32Array(size).fill(-1e3), high: new Float32Array(size).fill(1e3) },
      actionSpace: { kind: 'discrete', n: 101 },
      reset({ seed } = {}) {
        if (seed !== undefined) random = seededRandom(seed)
        ;[state, steps] = [task.begin(draw), 0]
        return { observation: Float32Array.from(state), info: {} }
      },
      step(action) {
        const reward = task.step(state, action as number, draw)
        const [terminated, truncated] = [task.ends?.(state) ?? false, ++steps === task.length && !isWrapped]
        return { observation: Float32Array.from(state), reward, terminated, truncated, info: {} }
      },
      close() {},
    }
  })
  return id
}

function playerOf(task: Task, isWrapped = false): (rule: Rule, seed: number) => Outcome {
  const tracer = new Tracer(makeVectorEnv(register(task, isWrapped), 1))
  const environment = wrapVector(tracer.environment, isWrapped ? [{ id: 'timeLimit', options: { steps: task.length } }] : [])
  const out = allocateBuffers(environment)
  tracer.isOn = true
  return (rule, seed) => {
    environment.reset(seed, out.observations)
    let value = 0
    do {
      environment.step(Int32Array.of(rule([...out.observations])), out)
      value += out.rewards[0]!
    } while (!out.terminated[0] && !out.truncated[0])
    return { value, isCut: false, trace: tracer.traceOf(0)! }
  }
}

/** The winner by returns alone, and by the rule, which must not depend on who challenges whom. */
async function winners(task: Task, earlier: Rule, later: Rule, { gamma = 0.99, seed = 0 } = {}): Promise<string> {
  const play = playerOf(task)
  const [first, second] = [0, 1].map((version) => ({ replica: { version } }) as Ranked) as [Ranked, Ranked]
  const contest = new Contest<Player | Baseline>(
    async (player, round, length) =>
      Array.from({ length }, (_, i) => play(player === first ? earlier : later, 1e4 * seed + 1e3 * round + i)),
    16,
    { now: () => 0 },
  )
  const mayGoOn = ({ state }: { readonly state: string }) => state === 'leads'
  const byReturns = (await contest.wins(first, second, mayGoOn)) ? 'earlier' : 'later'
  const isEarlier = await outranks(contest, first, second, { gamma, isEndless: false }, mayGoOn)
  if (isEarlier) assert.equal(await outranks(contest, second, first, { gamma, isEndless: false }, mayGoOn), false)
  return `${byReturns}, ${isEarlier ? 'earlier' : 'later'}`
}

/** Earns 1 on five working days unless it is worn, and wears on Friday. A service costs 1 on Sunday, and 7 on other days. */
function machine({ wear = 1, noise = 0, idle = 0, weeks = 1 } = {}): Task {
  return {
    length: 7 * weeks,
    begin: (draw) => [0, Number(draw() < 0.5), ...Array.from({ length: idle }, draw)],
    step(state, action, draw) {
      const [day, worn] = state as [number, number]
      const wears = draw() < wear && day === 4
      state.splice(0, state.length, (day + 1) % 7, Number((worn === 1 || wears) && action === 0), ...Array.from({ length: idle }, draw))
      return Number(day < 5 && worn === 0) - action * (day === 6 ? 1 : 7) + noise * (draw() - 0.5)
    },
  }
}
const never: Rule = () => 0
const onSunday: Rule = ([day, worn]) => Number(day === 6 && worn === 1)

/** The action is the percentage of the stock that is caught. The rest grows. */
function fishery(length: number): Task {
  return {
    length,
    begin: (draw) => [0.4 + 0.4 * draw()],
    step(state, action) {
      const left = state[0]! * (1 - action / 100)
      const caught = state[0]! - left
      state[0] = left + (2 / length) * left * (1 - left)
      return caught
    },
  }
}

/** Pays for the way up to the position 10. The action is the speed in hundredths, which the observation shows. */
const ROAD: Task = {
  length: 25,
  begin: (draw) => [draw(), 0],
  step(state, action) {
    const before = state[0]!
    state.splice(0, 2, Math.min(10, before + action / 100), action / 100)
    return state[0]! - before
  },
}

/** Costs the distance from a target. The action pushes a cart with inertia. */
const CART: Task = {
  length: 25,
  begin: (draw) => [2 * draw() - 1, 0],
  step(state, action) {
    state[1]! += 0.2 * (action / 50 - 1 - state[1]!)
    state[0]! += 0.3 * state[1]!
    return -Math.abs(state[0]!)
  },
}
const steering =
  (gain: number, target = 0): Rule =>
  ([x, speed]) =>
    Math.round(50 + 50 * Math.max(-1, Math.min(1, -gain * (x! - target + speed!))))

test('an earlier policy does not win by saving a cost that pays after the time limit', async () => {
  for (const options of [{}, { wear: 0.4, noise: 2 }, { idle: 20, noise: 1 }])
    for (const seed of [1, 2, 3])
      assert.equal(await winners(machine(options), never, onSunday, { seed }), 'earlier, later', JSON.stringify(options))
})

test('an earlier policy does not win by using up a stock', async () => {
  for (const length of [10, 50]) {
    const sparing: Rule = ([stock]) => Math.round(100 * Math.max(0, 1 - 0.5 / stock!))
    assert.equal(await winners(fishery(length), () => 300 / length, sparing), 'earlier, later', `${length} steps`)
  }
})

test('what follows the time limit counts only as much as gamma lets it', async () => {
  const dear: Task = { ...machine(), step: (state, action, draw) => machine().step(state, action, draw) - 2 * action }
  assert.deepEqual(
    [await winners(dear, never, onSunday), await winners(dear, never, onSunday, { gamma: 0.5 })],
    ['earlier, later', 'earlier, earlier'],
  )
})

test('a later policy that has really become worse loses, even if it ends in a better state', async () => {
  assert.equal(await winners(machine(), never, ([day]) => Number(day === 5)), 'earlier, earlier')
  assert.equal(await winners(machine({ weeks: 3 }), onSunday, never), 'earlier, earlier')
  for (const later of [steering(0), steering(0.3), steering(-1), steering(3, 0.3)])
    assert.equal(await winners(CART, steering(3), later), 'earlier, earlier')
})

test('a slow policy does not win by what a faster one has already collected', async () => {
  for (const speed of [0, 1, 4, 16, 30])
    assert.equal(
      await winners(
        ROAD,
        () => 100,
        () => speed,
      ),
      'earlier, earlier',
      `speed ${speed}`,
    )
})

test('the returns decide if the observation has a clock that runs out, or if an episode terminates', async () => {
  const { begin, step } = machine()
  const timed: Task = {
    length: 7,
    begin: (draw) => [...begin(draw), 0],
    step(state, action, draw) {
      const [time, reward] = [state.pop()!, step(state, action, draw)]
      state.push(time + 1)
      return reward
    },
  }
  assert.equal(await winners(timed, never, onSunday), 'earlier, earlier')
  assert.equal(await winners({ ...machine(), ends: ([day]) => day === 0 }, never, onSunday), 'earlier, earlier')
})

test('noise in the value function does not save a policy that is a little worse', async () => {
  const drifting: Task = {
    length: 20,
    begin: (draw) => Array.from({ length: 6 }, draw),
    step(state, action, draw) {
      for (const [i, value] of state.entries()) state[i] = 0.8 * value + 0.2 * draw()
      return state[0]! + 4 * draw() - action / 100
    },
  }
  for (let seed = 0; seed < 20; seed++) assert.equal(await winners(drifting, never, () => 1, { seed }), 'earlier, earlier')
})

test('what follows the time limit does not make up for a broken episode', () => {
  const play = playerOf(machine())
  const [own, rival] = [onSunday, never].map((rule) => Array.from({ length: 16 }, (_, seed) => play(rule, seed))) as [Outcome[], Outcome[]]
  assert.equal(gainsWithContinuation(own, rival, 0.99).length, 16)
  assert.deepEqual(gainsWithContinuation(own.with(3, { value: -1, isCut: false, isBroken: true }), rival, 0.99), [])
})

test('a trace has the first and the final observation and few others, whoever truncates the episode', () => {
  const counter: Task = { length: 100, begin: () => [0], step: (state) => ++state[0]! }
  for (const isWrapped of [false, true]) {
    const { points, isTruncated } = playerOf(counter, isWrapped)(never, 1).trace!
    const expected = Array.from({ length: 26 }, (_, i) => ({ step: 4 * i, earned: 2 * i * (4 * i + 1), features: [4 * i] }))
    assert.deepEqual([points, isTruncated], [expected, true])
  }
})
