import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createEngine } from '../../src/engines/create.ts'
import { makeVectorEnv } from '../../src/envs/registry.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { initialParameters } from '../../src/learn/networks/initialise.ts'
import { actorCriticNetwork, duelingNetwork, softActorCriticNetwork } from '../../src/learn/networks/networks.ts'
import { Player } from '../../src/policies/player.ts'
import { seededRandom } from '../../src/util/random.ts'
import { assertClose } from './helpers.ts'

const plan = { torso: [{ kind: 'dense', units: 8, activation: 'tanh' }], head: [] } as const

async function playerOf(id: string, build: typeof actorCriticNetwork): Promise<Player> {
  const environment = wrapVector(makeVectorEnv(id, 1), [])
  const network = build(plan, environment.observationSpace, environment.actionSpace)
  const engine = await createEngine('wasm', { deterministic: true })
  const player = new Player(environment, network, engine, seededRandom(1, 'play'))
  player.load({ parameters: initialParameters(network, 3), normalisers: [] }, 7)
  return player
}

test('a policy over choices shows its probabilities, its value, and whole episodes', async () => {
  const player = await playerOf('CartPole-v1', actorCriticNetwork)
  let frame = player.step()
  assert.deepEqual([frame.step, frame.episode, frame.episodeReturn, frame.version], [0, 0, 0, 7])
  assert.equal(typeof frame.value, 'number')
  for (let step = 0; step < 200; step++) {
    const { probabilities, picture, action, episodeReturn } = frame
    assert.ok(Math.abs(probabilities!.reduce((sum, share) => sum + share, 0) - 1) < 1e-6)
    assert.ok(action === 0 || action === 1)
    assert.ok(picture !== null && structuredClone(picture) !== null)
    // One point for every step.
    assert.equal(episodeReturn, frame.step)
    frame = player.step()
  }
  assert.ok(frame.episode > 2, 'an untrained pole falls within 100 steps')
  player.dispose()
})

test('a continuous policy shows mean and deviation; a new one has deviation 1', async () => {
  const player = await playerOf('Pendulum-v1', actorCriticNetwork)
  const { gaussian, action, probabilities } = player.step()
  assert.deepEqual([gaussian?.deviation, probabilities], [[1], null])
  assert.equal((action as readonly number[]).length, 1)
  player.dispose()
})

test('a squashed policy shows the action that it takes, within its bounds, and how far samples would scatter there', async () => {
  const player = await playerOf('Pendulum-v1', softActorCriticNetwork)
  const { gaussian, action } = player.step()
  assertClose(action as readonly number[], gaussian!.mean)
  const [torque, deviation] = [gaussian!.mean[0]!, gaussian!.deviation[0]!]
  assert.ok(Math.abs(torque) < 2 && torque !== 0)
  // A new network's deviation is about 1, of torques from -2 to 2.
  assert.ok(Math.abs(deviation / (2 * (1 - (torque / 2) ** 2)) - 1) < 0.1, `deviation ${deviation}`)
  player.dispose()
})

test('a value-based policy shows what each choice is worth and takes the best', async () => {
  const player = await playerOf('Acrobot-v1', duelingNetwork)
  const { actionValues, action, value } = player.step()
  const known = actionValues!.filter((each) => each !== null)
  assert.equal(known.length, 3)
  assert.equal(known[action as number], Math.max(...known))
  assert.equal(value, Math.max(...known))
  player.dispose()
})

test("values are shown in the environment's units, not in those in which the critic has learned", async () => {
  const wrappers = [{ id: 'normaliseRewards', options: { epsilon: 0 } }]
  // Returns with a standard deviation of 7.
  const normalisers = [{ count: 10, mean: Float64Array.of(0), m2: Float64Array.of(490) }]
  for (const build of [actorCriticNetwork, duelingNetwork]) {
    const [learned, shown] = [await playerOf('CartPole-v1', build), await playerOf('CartPole-v1', build)]
    const { observationSpace, actionSpace } = makeVectorEnv('CartPole-v1', 1)
    shown.load({ parameters: initialParameters(build(plan, observationSpace, actionSpace), 3), normalisers }, 7, wrappers)
    const [raw, scaled] = [learned, shown]
      .map((player) => player.step())
      .map(({ value, actionValues }) => [value, ...(actionValues ?? [])] as number[])
    assert.notEqual(raw![0], 0)
    assertClose(
      scaled!,
      raw!.map((value) => 7 * value),
    )
  }
})
