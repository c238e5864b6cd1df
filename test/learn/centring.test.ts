/** The end of reward centring in a gossip swarm, where one peer sees the first termination and the others hear of it. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import { ValueNormaliser } from '../../src/envs/wrappers/values/normaliser.ts'
import { PopArt } from '../../src/learn/algorithms/ppo/pop-art.ts'
import { ARRIVALS, alone, type Reducing } from '../../src/learn/algorithms/reducing.ts'
import { differenceOf, withCritics } from '../../src/peer/gossip/statistics.ts'
import { settingsOfFlags } from '../support/machine.ts'
import { assertClose } from './helpers.ts'

/** The statistics of one step that costs 1, and of values with this mean and a deviation of 2. */
const statistics = (lengthsVary: number, mean: number) => [
  { count: 1, mean: Float64Array.of(-1, lengthsVary, 0), m2: new Float64Array(3) },
  { count: 1, mean: Float64Array.of(mean, 0), m2: Float64Array.of(4, 0) },
]
const [CENTRED, WHOLE] = [statistics(0, 5), statistics(1, -100)]
const SETTINGS = settingsOfFlags({ env: 'Pendulum-v1', algo: 'ppo', preset: 'modern', set: ['layers=8'] })

function peerWith(own: typeof CENTRED) {
  const network = createWasmEngine({ deterministic: true }).build(SETTINGS.network, 1)
  const normaliser = new ValueNormaliser({ gamma: 0.99, popArt: true }, [], 1)
  for (const [i, each] of own.entries()) normaliser.moments[i]!.setOwn(each)
  const parameters = network.allocate()
  const popArt = new PopArt(normaliser, network, parameters)
  /** Returns the centre, the deviation and the critic's value after the merge. */
  const hear = (others: typeof CENTRED) => {
    popArt.keepValues(() => {
      for (const [i, each] of others.entries()) normaliser.moments[i]!.setOthers([each])
    })
    network.forward(parameters, new Float32Array(3), 1)
    const { centre, mean, deviation } = normaliser.units()
    return [centre, deviation, deviation * network.output('value')[0]! + mean]
  }
  return { normaliser, popArt, hear }
}

test('a peer that hears of the first termination moves its values to the level of whole rewards, and stays there', () => {
  const { hear } = peerWith(CENTRED)
  assertClose(hear(CENTRED), [-1, 2, 5])
  assertClose(hear(WHOLE), [0, 2, -100])
  assertClose(hear(CENTRED), [0, 2, -100])
})

test('the values of a rollout move to the level of whole rewards once, whoever saw the first termination', () => {
  const meanAfter = (isOwn: boolean) => {
    const { normaliser, popArt, hear } = peerWith(CENTRED)
    popArt.remember(0.99)
    if (isOwn) normaliser.moments[0].add(Float64Array.of(-1, 1, 1), 1)
    function* merging(): Reducing<void> {
      yield ARRIVALS
      hear(isOwn ? CENTRED : WHOLE)
    }
    alone(popArt.follow(merging()))
    return popArt.units.mean
  }
  assertClose([meanAfter(true), meanAfter(false)], [5 - 1 / (1 - 0.99), -100])
})

test('centred and whole values are neither pooled nor compared by their level', () => {
  const model = { criticNormaliser: 0, slices: [{ name: 'value/bias', offset: 0, length: 1, shape: [1] }] }
  const pooledWith = (isGuest: boolean) =>
    withCritics(model, CENTRED, CENTRED, [
      { normalisers: CENTRED, isGuest: false },
      { normalisers: WHOLE, isGuest },
    ])[1]!.mean[0]
  assert.deepEqual([pooledWith(false), pooledWith(true)], [-100, 5])
  const [theirs, mine] = [WHOLE, CENTRED].map((normalisers) => ({ parameters: Float32Array.of(1), normalisers }))
  assert.deepEqual(differenceOf(model, theirs!, mine!), Float32Array.of(0))
})
