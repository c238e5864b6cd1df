/** Which runs may have a group. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { cooperationOf } from '../../src/cooperation/manifest.ts'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import { registerEnv } from '../../src/envs/registry.ts'
import { planRun, type RunPlan } from '../../src/peer/joining/create.ts'
import { withTimes } from '../../src/peer/joining/timed.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { seededRandom } from '../../src/util/random.ts'

async function planned(flags: Readonly<Record<string, unknown>>) {
  const asked = resolveSettings({ command: 'start', addresses: [], file: null, randomSeed: 1, flags: { algo: 'ppo', ...flags } })
  const { run } = await withTimes(asked, async () => assert.fail('timed'))
  assert.ok('newRun' in run)
  return planRun(run.newRun, seededRandom(1), 'this peer')
}

const hasGroup = ({ averaging }: RunPlan) => averaging.group

test('a new run may have a group unless its creator chose how peers average, or its iterations are tiny', async () => {
  const lander = { env: 'LunarLander-v3' }
  for (const flags of [lander, { ...lander, 'share-experience': 'none', expect: 8 }, { outer: 'rounds', strategy: 'pairwise' }])
    assert.ok(hasGroup(await planned(flags)), JSON.stringify(flags))
  const chosen = [{ outer: 'none' }, { outer: 'nesterov' }, { strategy: 'broadcast' }, { period: 5 }, { partner: 'ring' }]
  for (const flags of [...chosen, { preset: 'swarm' }, { set: ['shrink=4'] }, { expect: 50 }, { env: 'CartPole-v1' }])
    assert.ok(!hasGroup(await planned({ ...lander, ...flags })), JSON.stringify(flags))
  const a2c = async (env: string) => hasGroup(await planned({ algo: 'a2c', env }))
  // A2C has no preset for LunarLander, so its steps may be slow enough for gradient averaging.
  assert.deepEqual([await a2c('MinAtar/Breakout-v0'), await a2c('CartPole-v1'), await a2c('LunarLander-v3')], [true, false, true])
})

test('its manifest differs only by that permission', async () => {
  const [rounds, plain] = [await planned({ env: 'LunarLander-v3' }), await planned({ env: 'LunarLander-v3', outer: 'none' })]
  assert.deepEqual(rounds, { ...plain, averaging: { ...plain.averaging, group: true } })
})

for (const [algo, way] of [
  ['ppo', 'gradients'],
  ['a2c', 'gradients'],
  ['impala', 'averaging'],
]) {
  test(`${algo}: --share-experience all, adaptive and auto give the manifest of a run without the flag`, async () => {
    const flags = { env: 'MountainCar-v0', algo }
    const usual = await planned(flags)
    assert.equal(cooperationOf(usual).way, way)
    for (const share of ['all', 'adaptive', 'auto']) assert.deepEqual(await planned({ ...flags, 'share-experience': share }), usual)
  })
}

test('--outer rounds says what it does not go with', async () => {
  for (const [flags, message] of [
    [{ algo: 'sac', env: 'Pendulum-v1' }, /with sac, choose --outer none/],
    [{ strategy: 'push-sum' }, /--strategy broadcast or pairwise/],
    [{ algo: 'impala', 'share-experience': 0.2 }, /leave --share-experience out/],
    [{ moments: 'reset' }, /leave --moments out/],
  ] as const)
    await assert.rejects(planned({ outer: 'rounds', ...flags }), { code: 'usage', message })
})

test('a run whose statistics would fill a gossip message sends snapshots directly', async () => {
  registerEnv('Toy/WideVector', ({ values }) => {
    const observation = new Float32Array(Number(values))
    return {
      observationSpace: boxSpace([observation.length], -9, 9),
      actionSpace: { kind: 'discrete', n: 2 },
      reset: () => ({ observation, info: {} }),
      step: () => ({ observation, reward: 0, terminated: true, truncated: false, info: {} }),
      close() {},
    }
  })
  const wide = (values: number) => planned({ env: 'Toy/WideVector', cooperation: 'gossip', set: [`env.values=${values}`, 'layers=1'] })
  assert.equal((await wide(60_000)).averaging.rule, 'changes')
  const full = await wide(256 * 256)
  assert.deepEqual([full.averaging.rule, full.averaging.strategy], ['snapshots', 'pairwise'])
})
