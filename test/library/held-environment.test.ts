/** A rule that holds an environment gets the instance that it plays, and one with a planning model keeps that. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { registerRule, ruled } from '../../src/envs/javascript/wrappers/ruled.ts'
import { boundController } from '../../src/envs/loading/rules/bound.ts'
import { Market, Plant } from '../support/price-env.ts'

/** The same task with its state in a private field, and in a closure. */
class Sealed {
  readonly actionSpace = { kind: 'discrete', n: 2 }
  #hours = 0
  get best() {
    return this.#hours % 2
  }
  reset() {
    this.#set(1)
    return { observation: [0] }
  }
  step(action: number) {
    const reward = Number(action === this.best)
    this.#set(this.#hours + 1)
    return { observation: [0], reward, terminated: false, truncated: false }
  }
  #set(hours: number) {
    this.#hours = hours
  }
}

function closed() {
  let hours = 0
  return {
    actionSpace: { kind: 'discrete', n: 2 },
    best: () => hours % 2,
    reset() {
      hours = 1
      return { observation: [0] }
    },
    step: (action: number) => ({ observation: [0], reward: Number(action === hours++ % 2), terminated: false, truncated: false }),
  }
}

/** The returns of two episodes. */
function played(rule: unknown, env: Pick<Market, 'reset' | 'step'> = new Market()): number[] {
  registerRule('rule.ts', () => boundController('rule.ts', rule))
  const playing = ruled(env, 'rule.ts')
  return [1, 2].map((seed) => {
    playing.reset({ seed })
    return Array.from({ length: 10 }, () => playing.step(0).reward).reduce((sum, reward) => sum + reward)
  })
}

class Controller {
  readonly #env: Market
  constructor(env: Market) {
    this.#env = env
  }
  act() {
    return this.#env.best()
  }
}

const argmax = (reward: (action: number) => number) => Number(reward(1) > reward(0))
const copyOf = (env: Market) => Object.assign(new Market(), env, { plant: new Plant() })

const HOLDERS: Readonly<Record<string, (env: Market) => unknown>> = {
  'a private field': (env) => new Controller(env),
  'a property': (env) => ({
    all: [env],
    act(this: { all: Market[] }) {
      return Number(this.all[0]!.price > 0.5)
    },
  }),
  'a closure': (env) => () => env.best(),
  'a bound method': (env) => env.best.bind(env),
  'a bound argument': (env) => ((own: Market) => own.best()).bind(null, env),
  'a part':
    ({ plant }) =>
    () =>
      Number(plant.readings[0]! > 0.5),
  'a constructor': () => Controller,
  copies: (env) => () => argmax((action) => copyOf(env).step(action).reward),
  'a late read': (env) => {
    let calls = 0
    return ([price]: number[]) => (calls++ < 2 ? Number(price! > 0.5) : env.best())
  },
}

for (const [name, holder] of Object.entries(HOLDERS))
  test(`a rule that holds its environment through ${name} is optimal`, () => {
    const [env, separate] = [new Market(), new Market()]
    assert.deepEqual(played(holder(env), env), [10, 10])
    assert.deepEqual(played(holder(separate)), [10, 10])
    assert.deepEqual(Object.getOwnPropertyDescriptors(separate), Object.getOwnPropertyDescriptors(new Market()))
  })

test('state in a private field or a closure is read from the played instance', () => {
  const [sealed, open] = [new Sealed(), closed()]
  assert.deepEqual(
    played(() => sealed.best, new Sealed()),
    [10, 10],
  )
  assert.deepEqual(
    played(() => open.best(), closed()),
    [10, 10],
  )
})

test("a planning model stays the rule's own", () => {
  const planning =
    (prepare: (model: Market) => Market) =>
    (model: Market) =>
    ([price]: number[]) =>
      argmax((action) => Object.assign(prepare(model), { price }).step(action).reward)
  const constants =
    (model: Market) =>
    ([price]: number[]) =>
      Number(price! > model.level)
  const zero = played(() => 0)
  assert.ok(Math.max(...zero) < 10)
  // With this model, 0 is always the best action.
  for (const planner of [planning((model) => model), planning(copyOf), constants])
    assert.deepEqual(played(planner(new Market({ level: 2 }))), zero)
})

test('a rule that reads the state of another class is refused', () => {
  const other = {
    actionSpace: {},
    price: 0,
    reset() {
      this.price = 1
    },
    step() {},
  }
  assert.throws(() => played(() => other.price), /reads `price` of an instance that is not the environment that it plays/)
})
