/** A misspelt name in `envKwargs` is refused, unless code that cannot be seen may read it. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { unreadKwargs } from '../../src/library/environments.ts'

type Options = Record<string, unknown>

class Shop {
  fee: unknown
  constructor(options: Options = {}) {
    this.fee = options.fee ?? options?.price
  }
  reset(seed: number, options: Options) {
    return [seed, options.start]
  }
}

test('a class or function that reads its options itself', () => {
  class Branch extends Shop {
    size: unknown
    constructor(given: Options) {
      super(given)
      const { size } = given
      this.size = size
    }
  }
  const make = ({ fee }: Options) => new Shop({ fee })
  assert.deepEqual(unreadKwargs(Shop, { fees: 2 }), [
    'The code of Shop never names the option "fees", so it has no effect; did you mean "fee"?',
  ])
  for (const env of [Shop, Branch, class extends Shop {}, make, { make }]) {
    assert.equal(unreadKwargs(env, { fees: [2] }).length, 1)
    assert.deepEqual(unreadKwargs(env, { fee: 2, fees: undefined, maxEpisodeSteps: 5 }), [])
  }
})

test('no finding where the options go to other code, which may read them', () => {
  const car = (options: Options) => options.speed
  class Keeping {
    options: Options
    seed = 0
    constructor(options: Options) {
      this.options = options
    }
  }
  const envs = [
    Keeping,
    (options: Options) => ({ seed: 0, car: car(options) }),
    async ($given: Options) => ({ seed: 0, car: car({ ...$given, size: 1 }) }),
    ({ seed, ...rest }: Options) => ({ seed, car: car(rest) }),
    (...all: [Options]) => ({ seed: 0, car: car(...all) }),
    car.bind(null),
    'CartPole-v1',
  ]
  for (const env of envs) assert.deepEqual(unreadKwargs(env, { speed: 2 }), [], String(env))
})
