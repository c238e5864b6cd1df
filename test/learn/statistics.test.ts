import assert from 'node:assert/strict'
import { test } from 'node:test'
import { registerOwnModule } from '../../src/envs/loading/own-module.ts'
import { ALGORITHMS, algorithmNamed, algorithmsWith } from '../../src/learn/algorithms/registry.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { duelingNetwork, softActorCriticNetwork } from '../../src/learn/networks/networks.ts'
import { STATISTICS } from '../../src/learn/statistics.ts'
import { actorThreads } from '../../src/platform/node/learner/actor-threads.ts'
import type { LearnerSettings } from '../../src/ports/learner-settings.ts'
import { faultyModule, faultySettings } from '../support/faulty.ts'
import { toySettings } from './toy.ts'

await registerOwnModule(faultyModule)

const BOUND = Float32Array.of(1, 1)
const DUELING = duelingNetwork({ torso: [], head: [] }, { kind: 'box', shape: [2], low: BOUND, high: BOUND }, { kind: 'discrete', n: 3 })

const SOFT = softActorCriticNetwork(
  { torso: [], head: [] },
  { kind: 'box', shape: [2], low: BOUND, high: BOUND },
  { kind: 'box', shape: [1], low: Float32Array.of(-1), high: Float32Array.of(1) },
)

/** Names of all that a learner with these settings reports after a few updates. */
async function reported(settings: LearnerSettings): Promise<readonly string[]> {
  const learner = await createLearner(settings, undefined, actorThreads(settings.actors))
  while (learner.updates < 5 || learner.progress(false, null).returnMean === null) learner.update()
  const names = Object.keys(learner.progress(false, null).statistics)
  learner.dispose()
  return names
}

const ADAPTIVE_PPO = { rolloutLength: 16, adaptiveKl: 0.01, explorationSteps: 500, endlessLambda: 0.8, noveltyBonus: 1 }

function settings(algorithm: string, environment: string, actors: number): LearnerSettings {
  if (environment === 'Test/Faulty-v0') return faultySettings(algorithm, {}, actors)
  const base = toySettings(environment)
  if (algorithm === 'sac') {
    const hyperparameters = { learningStarts: 40, batchSize: 20 }
    return { ...base, network: SOFT, algorithm: { id: algorithm, hyperparameters, horizonSteps: 1_000 } }
  }
  const hyperparameters = algorithm === 'apex' ? { learningStarts: 40, batchSize: 16 } : algorithm === 'ppo' ? ADAPTIVE_PPO : {}
  const network = algorithm === 'apex' ? { network: DUELING } : {}
  return { ...base, ...network, algorithm: { id: algorithm, hyperparameters, horizonSteps: 1_000 } }
}

function sharing(algorithm: string): LearnerSettings {
  const base = settings(algorithm, algorithm === 'sac' ? 'Toy/Target' : 'Toy/Choice', 0)
  const hyperparameters = { ...base.algorithm.hyperparameters, ...(algorithm === 'apex' ? { batchSize: 20 } : {}) }
  return { ...base, algorithm: { ...base.algorithm, hyperparameters }, experienceShare: 0.1 }
}

/** No Python runs here, nothing is evaluated, no environment has an info (infos.test.ts), and none is a game (opponents.test.ts). */
const ELSEWHERE = [
  'eval/mean_reward',
  'eval/success_rate',
  'environment/restarts',
  'environment/absurd_values',
  'rollout/success_rate',
  'game/elo',
  'game/exploitability',
  'game/snapshot_share',
]

test('every algorithm reports exactly what the table says of it', { timeout: 60_000 }, async () => {
  for (const algorithm of ALGORITHMS) {
    const hasChoices = algorithm !== 'sac'
    const names = new Set(hasChoices ? await reported(settings(algorithm, 'Toy/Choice', 0)) : [])
    if (algorithm !== 'apex') for (const name of await reported(settings(algorithm, 'Toy/Target', 0))) names.add(name)
    if (hasChoices) for (const name of await reported(settings(algorithm, 'Test/Faulty-v0', 1))) names.add(name)
    if (algorithmNamed(algorithm).sharing?.sampled) for (const name of await reported(sharing(algorithm))) names.add(name)
    const ofAll = (name: string) => algorithmsWith(({ statistics }) => statistics?.includes(name)).length === 0
    const expected = [...Object.keys(STATISTICS).filter(ofAll), ...algorithmNamed(algorithm).statistics!]
    for (const name of expected) assert.ok(name in STATISTICS, name)
    assert.deepEqual([...names].sort(), expected.filter((name) => !ELSEWHERE.includes(name)).sort(), algorithm)
  }
})
