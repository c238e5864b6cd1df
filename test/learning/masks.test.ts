/** PPO and Ape-X learn with action masks. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createEngine } from '../../src/engines/create.ts'
import { layout } from '../../src/engines/layout/layout.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { policyFacts } from '../../src/policies/policy-facts.ts'
import { loadPolicy } from '../../src/policy.ts'
import { evaluatePolicy } from '../../src/saved/evaluate-policy.ts'
import { sealTensors } from '../../src/store/formats/sealed-tensors.ts'
import { policyTensors } from '../../src/store/policy-file.ts'
import { assertNoThrow } from '../learn/masks-fixtures.ts'
import { parametersOf, toySettings } from '../learn/toy.ts'
import { planOverPreset } from '../support/task-plan.ts'
import * as ticTacToe from '../support/tic-tac-toe.ts'

for (const [algorithm, steps] of [
  ['ppo', 40_000],
  ['apex', 8_000],
] as const) {
  test(`${algorithm} learns tic-tac-toe with its defaults; its exported policy wins, and plays no forbidden move`, async () => {
    const task = { algorithm, environment: ticTacToe.id, environmentOptions: {}, hyperparameters: {}, wrappers: [], horizonSteps: steps }
    const { hyperparameters, network } = planOverPreset(task)
    const learner = await createLearner({
      ...toySettings(ticTacToe.id),
      algorithm: { id: algorithm, hyperparameters, horizonSteps: steps },
      network,
    })
    while (learner.steps < steps) learner.update()
    assertNoThrow(learner)
    const environment = { id: ticTacToe.id, options: {} }
    const origin = { run: '', version: learner.version, steps, returnMean: null, normalisers: [] }
    const facts = policyFacts({ environment, wrappers: [], algorithm, network, ...origin })
    const file = { facts, parameters: parametersOf(learner) }
    learner.dispose()
    const engine = await createEngine('wasm', { deterministic: true })
    assert.ok(evaluatePolicy(file, engine, { episodes: 300, deterministic: true, seed: 1_000 }).mean >= 0.9)

    const policy = await loadPolicy(sealTensors(policyTensors(file, layout(network).slices)))
    const game = ticTacToe.make()
    let sum = 0
    for (let episode = 0; episode < 300; episode++) {
      let { observation, info } = game.reset({ seed: episode })
      for (let over = false; !over;) {
        // Some of the moves are drawn, so that unlikely ones come up.
        const step = game.step(policy.act(observation, { deterministic: episode % 3 > 0, actionMask: info.actionMask as Uint8Array }))
        ;({ observation, info } = step)
        over = step.terminated
        sum += step.reward
      }
    }
    assert.ok(sum / 300 >= 0.85, `${sum / 300}`)
  })
}
