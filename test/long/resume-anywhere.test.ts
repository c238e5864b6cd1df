/** With the default recipes, a learner that is restored at any step goes on bit for bit, also while the screen is holding values back. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { continuous, discrete, readings } from '../../scripts/bench/small/task.ts'
import { packArrays, unpackArrays } from '../../src/envs/contract/memory.ts'
import type { Environment } from '../../src/envs/contract/types.ts'
import { registerEnv } from '../../src/envs/registry.ts'
import { createLearner } from '../../src/learn/learner.ts'
import type { LearnerCore } from '../../src/learn/learner-core.ts'
import { withNewEpisodes } from '../../src/learn/new-episodes.ts'
import type { LearnerState } from '../../src/ports/replica.ts'
import { upgradeState } from '../../src/store/upgrade-checkpoint.ts'
import { seededRandom } from '../../src/util/random.ts'
import { settingsOfFlags } from '../support/machine.ts'

const WITH_REPLAY = { replay: true }
const EPISODE_STEPS = 90
const STOPS = 8

/**
 * Observes a stock, and a random number. In a `growing` environment, the stock of each episode grows faster than that of the one before.
 * Otherwise the stock is constant, except that it runs away in the second half of every third episode, and takes the reward with it.
 * The episodes are counted from `played` on.
 */
registerEnv('Toy/Stock', ({ growing, isContinuous, played }): Environment => {
  const state = Float64Array.of(0, 0, 0, Number(played))
  const [CHANCE, STOCK, STEP, EPISODE] = [0, 1, 2, 3]
  const look = (): Float32Array => {
    state[CHANCE] = (state[CHANCE]! * 75 + 74) % 65_537
    return Float32Array.of(state[STOCK]!, state[CHANCE] / 65_537)
  }
  return {
    observationSpace: readings(2),
    actionSpace: isContinuous ? continuous(1) : discrete(2),
    reset({ seed } = {}) {
      state.set([(seed ?? state[CHANCE]!) % 65_537, 1 + (state[CHANCE]! % 7) / 7, 0, state[EPISODE]! + 1])
      return { observation: look(), info: {} }
    },
    step(action) {
      const runsAway = state[EPISODE]! % 3 === 0 && state[STEP]! > EPISODE_STEPS / 2
      state[STOCK]! *= growing ? 1 + 0.03 * state[EPISODE]! : runsAway ? 1.3 : 1
      const reward = (typeof action === 'number' ? action : action[0]!) - (growing ? 0 : state[STOCK]!)
      return { observation: look(), reward, terminated: false, truncated: ++state[STEP]! === EPISODE_STEPS, info: {} }
    },
    close() {},
    saveState: () => packArrays([state]),
    restoreState: (bytes) => unpackArrays(bytes, [state]),
  }
})

const ROWS = 2
const STEPS = 4 * EPISODE_STEPS * ROWS
const OFF_POLICY = ['learningStarts=100', 'batchSize=16', 'replayCapacity=1000', 'updatesPerStep=0.25']
const SIZES = { ppo: ['rolloutLength=8', 'batchSize=16'], sac: OFF_POLICY, apex: OFF_POLICY }

function learnerOf(algo: keyof typeof SIZES, growing: boolean, played = 0): Promise<LearnerCore> {
  const options = [`env.growing=${growing}`, `env.isContinuous=${algo === 'sac'}`, `env.played=${played}`]
  const set = [...SIZES[algo], `environments=${ROWS}`, 'layers=16', ...options]
  return createLearner(settingsOfFlags({ env: 'Toy/Stock', algo, seed: 1, actors: 0, deterministic: true, until: `steps=${STEPS}`, set }))
}

/** Trains until `steps`, and returns the state that the learner then saves. */
function stateAt(learner: LearnerCore, steps: number): LearnerState {
  while (learner.steps < steps) learner.update()
  return structuredClone(learner.saveState(WITH_REPLAY))
}

for (const algo of ['ppo', 'sac', 'apex'] as const)
  for (const growing of [true, false])
    test(`${algo} resumes bit for bit at drawn steps, where an observed value ${growing ? 'grows' : 'runs away'}`, async () => {
      const random = seededRandom(1, `${algo} ${growing}`)
      const stops = Array.from({ length: STOPS }, (_, i) => Math.floor(((i + random.uniform()) * STEPS) / STOPS))
      const whole = await learnerOf(algo, growing)
      const saved = stops.map((stop) => stateAt(whole, stop))
      const end = stateAt(whole, STEPS)
      if (!growing) assert.match(whole.progress(false, null).absurd!.last, /values of earlier episodes/)
      whole.dispose()
      for (const [i, state] of saved.entries()) {
        const resumed = await learnerOf(algo, growing)
        resumed.restoreState(state)
        const again = stateAt(resumed, STEPS)
        resumed.dispose()
        assert.deepEqual(again.parameters, end.parameters, `other weights after a stop at step ${stops[i]}`)
        assert.deepEqual(again, end)
      }
    })

test('a run whose episodes cannot continue keeps its ranges, so a runaway in its first steps stays out of the statistics', async () => {
  // A learner resets its environments when it is made, and again for the restore, which therefore begins their third episode.
  const [first, resumed] = [await learnerOf('ppo', false), await learnerOf('ppo', false, 1)]
  resumed.restoreState(withNewEpisodes(stateAt(first, 2 * EPISODE_STEPS * ROWS), 1))
  stateAt(resumed, 3 * EPISODE_STEPS * ROWS)
  const [stock] = resumed.normalisers().own.at(-1)!.mean
  assert.ok(stock! < 2, String(stock))
  assert.match(resumed.progress(false, null).absurd!.last, /values of earlier episodes/)
  for (const learner of [first, resumed]) learner.dispose()
})

test('a checkpoint without the fields that earlier releases lack is upgraded, and its episodes continue', async () => {
  const [first, resumed] = [await learnerOf('sac', true), await learnerOf('sac', true)]
  const state = stateAt(first, STEPS / 2)
  const earlier = Object.entries(state).filter(([name]) => !/\/(screen\/|faults\/|recentSlots|largestReward)/.test(name))
  assert.equal(Object.keys(state).length - earlier.length, 8)
  resumed.restoreState(upgradeState(Object.fromEntries(earlier), 1))
  assert.deepEqual(resumed.saveState(WITH_REPLAY)['algorithm/environments'], state['algorithm/environments'])
  assert.notDeepEqual(stateAt(resumed, STEPS).parameters, state.parameters)
  for (const learner of [first, resumed]) learner.dispose()
})

/** Each step costs 1, and action 1 throws in an episode's third step. A new instance is like the old one after a reset. */
registerEnv('Toy/Brittle', (): Environment => {
  const [step, observation] = [new Float64Array(1), new Float32Array(1)]
  return {
    ...{ observationSpace: readings(1), actionSpace: discrete(2), close() {} },
    reset() {
      step[0] = 0
      return { observation, info: {} }
    },
    step(action) {
      if (++step[0]! === 3 && action === 1) throw new Error('an illegal move')
      return { observation, reward: -1, terminated: step[0] === 7, truncated: false, info: {} }
    },
    saveState: () => packArrays([step]),
    restoreState: (bytes) => unpackArrays(bytes, [step]),
  }
})

test('a run resumes bit for bit while faults are penalised', async () => {
  const set = [...SIZES.ppo, `environments=${ROWS}`, 'layers=16']
  const settings = settingsOfFlags({ env: 'Toy/Brittle', algo: 'ppo', seed: 1, actors: 0, deterministic: true, until: 'steps=400', set })
  const [whole, resumed] = [await createLearner(settings), await createLearner(settings)]
  resumed.restoreState(stateAt(whole, 200))
  assert.deepEqual(stateAt(resumed, 400), stateAt(whole, 400))
  for (const learner of [whole, resumed]) learner.dispose()
})
