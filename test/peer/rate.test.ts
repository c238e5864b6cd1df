import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RATE_MEMORY_ROUNDS } from '../../src/peer/gossip/limits.ts'
import { Scaler } from '../../src/peer/gossip/snapshots/scaler.ts'
import { resolveSimulation } from '../../src/sim/options.ts'
import { runSimulation } from '../../src/sim/simulate.ts'

const rate = { rule: 'sqrt', from: 1, cap: 4 } as const
const manifest = {
  averaging: {
    rule: 'snapshots' as const,
    group: false,
    strategy: 'broadcast',
    period: 1,
    codec: 'f32',
    partner: 'all',
    robust: 'clip',
    rate,
    shrink: 4,
  },
}

function fixture() {
  const told: number[] = []
  const shrunk: number[] = []
  const gone = new Set<string>()
  const swarm = { together: true, period: 1 }
  let rounds = 0
  const scaler = new Scaler({
    manifest,
    learner: {
      async setRateFactor(factor) {
        told.push(factor)
      },
      async setShrink(times) {
        shrunk.push(times)
      },
    },
    rounds: () => rounds,
    isThere: (sender) => !gone.has(sender),
    consensus: swarm,
    collectsAlone: () => false,
  })
  const round = (senders: readonly string[], within = false) => {
    if (!within) rounds++
    return scaler.mixed(senders, within)
  }
  return { told, shrunk, gone, swarm, scaler, round }
}

test('counts whom it mixed in the last rounds, each once, and tells the learner of changes only', async () => {
  const { told, round } = fixture()
  for (let i = 0; i < 20; i++) await round(['a', 'b', 'c'])
  assert.equal(told.at(-1), 2)
  assert.equal(told.length, 4)
  // One partner after another counts as all of them.
  for (let i = 0; i < 20; i++) await round([['a', 'b', 'c'][i % 3]!])
  assert.equal(told.at(-1), 2)
  assert.equal(told.length, 4)
  for (let i = 0; i < RATE_MEMORY_ROUNDS + 3; i++) await round(['a'])
  assert.equal(told.at(-1), Math.SQRT2)
})

test('rollouts and batches shrink as peers come, by powers of two, and grow again at once', async () => {
  const { shrunk, gone, round } = fixture()
  await round(['a', 'b', 'c', 'd'], true)
  assert.deepEqual(shrunk, [])
  await round(['a', 'b', 'c', 'd'])
  for (const sender of ['a', 'b', 'c', 'd']) gone.add(sender)
  await round([], true)
  assert.deepEqual(shrunk, [4, 1])
  const joined = fixture()
  await joined.scaler.begin(3)
  assert.deepEqual(joined.shrunk, [2])
})

test('rises from round to round, and falls at any time', async () => {
  const { told, gone, round } = fixture()
  await round(['a'])
  for (let i = 0; i < 20; i++) await round(['a', 'b', 'c'], true)
  assert.equal(told.at(-1), 1.25)
  await round([])
  assert.equal(told.at(-1), 1.5625)
  gone.add('a').add('b').add('c')
  await round([], true)
  assert.equal(told.at(-1), 1)
})

test('who has left, fallen silent or been muted counts no more, at once', async () => {
  const { told, gone, round } = fixture()
  for (let i = 0; i < 20; i++) await round(['a', 'b', 'c'])
  gone.add('a').add('b').add('c')
  await round([])
  assert.equal(told.at(-1), 1)
})

test('replicas that drift apart are no swarm', async () => {
  const { told, swarm, round } = fixture()
  for (let i = 0; i < 20; i++) await round(['a', 'b', 'c'])
  swarm.together = false
  await round(['a', 'b', 'c'])
  assert.equal(told.at(-1), 1)
  swarm.together = true
  for (let i = 0; i < 4; i++) await round(['a', 'b', 'c'])
  assert.equal(told.at(-1), 2)
})

test('the learning rate of a simulated swarm rises with its peers, of a peer alone it does not', async () => {
  const rates = async (nodes: number, set: readonly string[]) => {
    let rate = 0
    const settings = resolveSimulation({ nodes, rounds: 12, period: 1, seed: 1, set })
    await runSimulation(settings, {
      between: {
        updates: () => 1,
        look: ([first]) => {
          rate = first!.core!.progress(false, null).statistics['train/learning_rate']!
        },
      },
    })
    return rate
  }
  const constant = ['learningRate=0.004', 'finalLearningRate=0.004']
  assert.equal(await rates(4, [...constant, 'rateRule=sqrt', 'rateFrom=1', 'rateCap=3']), 0.008)
  assert.equal(await rates(4, [...constant, 'rateRule=none']), 0.004)
  assert.equal(await rates(1, [...constant, 'rateRule=sqrt']), 0.004)
})

test('rollouts are short from the first one where the others are there, and as long as ever where nobody averages', async () => {
  const set = ['shrink=4', 'environments=4', 'rolloutLength=32', 'batchSize=32']
  const steps = async (strategy: string) => {
    const settings = resolveSimulation({ nodes: 4, rounds: 1, period: 1, algo: 'ppo', env: 'Acrobot-v1', strategy, set })
    return (await runSimulation(settings)).curves.steps.at(-1)
  }
  assert.deepEqual([await steps('broadcast'), await steps('none')], [4 * 32, 4 * 128])
})
