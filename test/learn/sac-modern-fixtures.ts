import { registerEnv } from '../../src/envs/registry.ts'
import type { LearnerCore } from '../../src/learn/learner-core.ts'
import type { LearnerSettings } from '../../src/ports/learner-settings.ts'
import { planOverPreset } from '../support/task-plan.ts'
import { toySettings } from './toy.ts'

const UNIT = { kind: 'box', shape: [1], low: Float32Array.of(-1), high: Float32Array.of(1) } as const

/** A point that is to be pushed to 0 within five steps; its squared distance costs `scale` a step. Doing nothing returns -3.2 of that, the best -0.09. */
registerEnv('Toy/Centre', ({ scale }) => {
  let episodes = 0
  let steps = 0
  let place = 0
  return {
    observationSpace: UNIT,
    actionSpace: UNIT,
    reset() {
      ;[steps, place] = [0, episodes++ % 2 === 0 ? 0.8 : -0.8]
      return { observation: Float32Array.of(place), info: {} }
    },
    step(action) {
      place = Math.max(-1, Math.min(1, place + 0.5 * (action as Float32Array)[0]!))
      const reward = -Number(scale) * place * place
      return { observation: Float32Array.of(place), reward, terminated: false, truncated: ++steps === 5, info: {} }
    },
    close() {},
  }
})

export function settings(id: string, options = {}, name = 'modern'): LearnerSettings {
  const { wrappers, network, hyperparameters } = planOverPreset({
    algorithm: 'sac',
    environment: id,
    environmentOptions: options,
    preset: name,
    layers: [24, 24],
    hyperparameters: { learningStarts: 100, batchSize: 32, replayCapacity: 2_000, learningRate: 0.003 },
  })
  const algorithm = { id: 'sac', hyperparameters, horizonSteps: 10_000 }
  return toySettings(id, {}, { environment: { id, options }, wrappers, network, algorithm })
}

export function advance(learner: LearnerCore, steps: number): LearnerCore {
  while (learner.steps < steps) learner.update()
  return learner
}
