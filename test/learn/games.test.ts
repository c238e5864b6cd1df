/** Games in turns: the signs of returns and advantages against values worked by hand, and what a run of one is made of. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withSurvey } from '../../src/daemon/surveyed.ts'
import { layout } from '../../src/engines/layout/layout.ts'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import { registerModule } from '../../src/envs/loading/register.ts'
import { makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { type WrapperUse, wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { Episodes } from '../../src/learn/collect/episodes.ts'
import { Rollout } from '../../src/learn/collect/rollout.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { createPolicyHead } from '../../src/learn/networks/policy-head.ts'
import { checkCompatible } from '../../src/peer/joining/compatible.ts'
import { planRun } from '../../src/peer/joining/create.ts'
import type { NetworkSpec } from '../../src/ports/model.ts'
import type { PeerId } from '../../src/ports/network.ts'
import { type PeerSettings, resolveSettings } from '../../src/settings/settings.ts'
import { seededRandom } from '../../src/util/random.ts'
import * as boxes from '../support/boxes.ts'
import { parametersOf, toySettings } from './toy.ts'

registerModule('boxes.ts', boxes, '1')

/** Player 1 scores and moves again; player 0 then wins 2. Each position is observed as its value to the player who moves there. */
const SCRIPT = [
  { player: 0, value: 0.5, rewards: [0, 0] },
  { player: 1, value: 0.25, rewards: [-1, 1] },
  { player: 1, value: -0.5, rewards: [0, 0] },
  { player: 0, value: 1, rewards: [2, -2] },
]

registerEnv('Script-v0', () => {
  let at = 0
  const view = () => ({ observation: [SCRIPT[at]?.value ?? 0], info: { player: SCRIPT[at]?.player } })
  return {
    players: 2,
    observationSpace: { kind: 'box', shape: [1], low: -1, high: 1 },
    actionSpace: { kind: 'discrete', n: 2 },
    reset() {
      at = 0
      return view()
    },
    step: () => ({ reward: SCRIPT[at++]!.rewards, ...view(), terminated: at === SCRIPT.length, truncated: false }),
  }
})

/** Of the script, with gamma 0.5 and a critic whose value is the observation. */
function acting(length: number, options = {}, wrappers: readonly WrapperUse[] = []) {
  const head = (name: string, size: number) => ({ name, layers: [], size, gain: 1 })
  const spec: NetworkSpec = { input: [1], torso: [], heads: [head('logits', 2), head('value', 1)], vectors: [] }
  const network = createWasmEngine({ deterministic: true }).build(spec, length)
  const weights = new Float32Array(layout(spec).parameterCount)
  weights[weights.length - 2] = 1
  const parameters = network.allocate()
  network.write(parameters, weights)
  const environment = wrapVector(makeVectorEnv('Script-v0', 1, options), wrappers)
  const policy = createPolicyHead(network, environment.actionSpace)
  const rest = { episodes: new Episodes(1, null), random: seededRandom(1), gamma: 0.5, seed: 0 }
  return { environment, network, parameters, policy, length, ...rest }
}

/** With lambda 0.5. */
function estimated(source: Rollout, { parameters }: ReturnType<typeof acting>) {
  source.collect(parameters)
  const [advantages, returns] = [new Float32Array(source.rows), new Float32Array(source.rows)]
  source.estimate(0.5, advantages, returns)
  return { advantages: [...advantages], returns: [...returns] }
}

// A_t = r_t + d V_t+1 - V_t + 0.5 d A_t+1, where d is 0.5 before the same player's move and -0.5 before the other's:
//   A_3 = 2 - 1                             =  1
//   A_2 = 0 - 0.5 + 0.5 - 0.25 * 1          = -0.25
//   A_1 = 1 - 0.25 - 0.25 + 0.25 * -0.25    =  0.4375
//   A_0 = 0 - 0.125 - 0.5 - 0.25 * 0.4375   = -0.734375
const WHOLE = { advantages: [-0.734375, 0.4375, -0.25, 1], returns: [-0.234375, 0.6875, -0.75, 2] }
// Cut after two moves, where player 1 would move again although player 0 begins the next game:
//   A_1 = 1 - 0.25 - 0.25 = 0.5, A_0 = -0.625 - 0.25 * 0.5 = -0.75
const CUT = { advantages: [-0.75, 0.5, -0.75, 0.5], returns: [-0.25, 0.75, -0.25, 0.75] }

test('returns and advantages turn their sign with the mover, and keep it over a double move', () => {
  const of = (...how: Parameters<typeof acting>) => {
    const options = acting(...how)
    return estimated(new Rollout(options), options)
  }
  assert.deepEqual(of(4), WHOLE)
  assert.deepEqual(of(4, { maxEpisodeSteps: 2 }), CUT)
  assert.deepEqual(of(4, {}, [{ id: 'timeLimit', options: { steps: 2 } }]), CUT)
  assert.deepEqual(of(1), { advantages: [-0.625], returns: [-0.125] }, 'a rollout that ends before the move of the other player')
  assert.deepEqual(of(64).advantages, Array(16).fill(WHOLE.advantages).flat(), 'a rollout that is collected in pieces')
})

function settingsOf(flags: Record<string, unknown>): PeerSettings {
  return resolveSettings({ command: 'start', addresses: [], flags, file: null, randomSeed: 1 })
}

function planOf({ run }: PeerSettings) {
  assert.ok('newRun' in run)
  return planRun(run.newRun, seededRandom(1), 'self' as PeerId)
}

test('a resumed game goes on bit for bit, whoever was to move', async () => {
  const { network } = planOf(settingsOf({ env: 'Boxes-v0', set: { layers: 8 } }))
  const algorithm = { id: 'ppo', hyperparameters: { environments: 8, rolloutLength: 5, epochs: 1 }, horizonSteps: 1_000 }
  const settings = toySettings('Boxes-v0', {}, { algorithm, network })
  const [first, second] = [await createLearner(settings), await createLearner(settings)]
  first.update()
  second.restoreState(first.saveState({ replay: false }))
  for (const learner of [first, second]) for (let i = 0; i < 3; i++) learner.update()
  assert.deepEqual(parametersOf(second), parametersOf(first))
})

function registerBoard(id: string, shape: readonly number[], low = 0, high = 1): string {
  const view = { observation: Array(shape.reduce((size, side) => size * side)).fill(0), info: { player: 0 } }
  registerEnv(id, () => ({
    ...{ players: 2, observationSpace: { kind: 'box', shape, low, high }, actionSpace: { kind: 'discrete', n: 2 } },
    reset: () => view,
    step: () => ({ ...view, reward: 0, terminated: true, truncated: false }),
  }))
  return id
}

test('a game without a preset gets many environments, more entropy, raw rewards, and a convolution for a board', async () => {
  const { environment, algorithm, wrappers, network } = planOf(settingsOf({ env: 'Boxes-v0' }))
  assert.deepEqual([environment.players, wrappers, network.torso], [2, [], []])
  assert.deepEqual([algorithm.id, algorithm.hyperparameters.environments, algorithm.hyperparameters.entropyCoefficient], ['ppo', 64, 0.2])
  const board = (...how: [shape: number[], low?: number, high?: number]) => {
    const plan = planOf(settingsOf({ env: registerBoard('Board-v0', ...how) }))
    const [first] = plan.network.torso
    return [first?.kind === 'conv' ? `${first.filters}x${first.kernel}` : null, ...plan.wrappers.map(({ id }) => id)]
  }
  assert.deepEqual(board([3, 3, 2]), ['128x3'])
  assert.deepEqual(board([6, 7, 1], -1), ['64x4'])
  assert.deepEqual(board([8, 8, 3], 0, 255), ['32x4', 'scalePictures'])
  assert.deepEqual(board([2, 6, 7]), [null])
  assert.deepEqual(board([3], 0, 7), [null, 'normaliseObservations'])
  const sizes = async (set: object) => {
    const { hyperparameters } = planOf(await withSurvey(settingsOf({ env: 'Boxes-v0', set }))).algorithm
    return [hyperparameters.environments, hyperparameters.rolloutLength]
  }
  assert.deepEqual(await sizes({ 'env.port': '{index+5000}' }), [8, 256])
  assert.deepEqual(await sizes({ 'env.port': '{index+5000}', environments: 64 }), [64, 32])
  assert.deepEqual(await sizes({ 'env.port': '{index+5000}', environments: 8 }), [8, 256])
  assert.deepEqual(await sizes({ 'env.port': '{index+5000}', rolloutLength: 256 }), [8, 256])
})

test('what cannot play a game is refused, with what can', () => {
  for (const [flags, message] of [
    ...['a2c', 'a3c', 'impala', 'apex', 'sac'].map((algo) => [{ algo }, /^Games in turns are for ppo, and \w+ cannot/] as const),
    [{ set: { memory: 16 } }, /^A recurrent layer .* cannot play a game/],
    [{ set: { frameStack: 2 } }, /^Leave frameStack/],
    [{ set: { actionHistory: 2 } }, /^Leave actionHistory/],
    [{ set: { wrappers: 'normaliseRewards,stickyActions' } }, /^Leave normaliseRewards.*\nLeave stickyActions/],
    [{ actors: 2 }, /^Actor threads/],
  ] as const)
    assert.throws(() => settingsOf({ env: 'Boxes-v0', ...flags }), { code: 'usage', message })
  const settings = settingsOf({ env: 'Boxes-v0', actors: 0, set: { frameStack: 1 } })
  const manifest = { ...planOf(settings), initialDigest: '' }
  checkCompatible(manifest, settings)
  const stacked = { ...manifest, wrappers: [{ id: 'frameStack', options: { frames: 2 } }] }
  assert.throws(() => checkCompatible(stacked, settings), { code: 'cannot_join', message: /frameStack/ })
})
