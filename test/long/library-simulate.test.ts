/** The library's `simulate` with what `train` takes. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { type GrapevineError, listEnvironments, loadPolicy, type SimulationHooks, simulate } from '../../src/index.ts'
import { Coin, make } from '../support/coins.ts'
import { scratchFolder } from '../support/scratch.ts'

const SMALL = { nodes: 2, rounds: 2, layers: [8], cooperation: 'gossip' } as const

function paying(pay: () => number) {
  return class Pay extends Coin {
    override step(action: number) {
      return { ...super.step(action), reward: pay() }
    }
  }
}

test('two classes of one name stay apart in concurrent calls, repeat, and leave no entry behind', async () => {
  const known = listEnvironments()
  const [one, two, again] = await Promise.all([1, 2, 1].map((pay) => simulate({ ...SMALL, env: paying(() => pay) })))
  assert.deepEqual([...one!.returns, ...two!.returns], [1, 1, 2, 2])
  assert.deepEqual(again, one)
  assert.deepEqual(listEnvironments(), known)
})

test('steps, envKwargs and hyperparameters reach the run, whose policy acts, is evaluated and is saved', async () => {
  const onSwarm: SimulationHooks['onSwarm'] = ([creator]) => {
    const { horizonSteps, hyperparameters } = creator!.run!.manifest.algorithm!
    assert.deepEqual([horizonSteps, hyperparameters.epochs, hyperparameters.gamma], [600, 3, 0.5])
  }
  const choices = { nodes: 2, steps: 600, envKwargs: { prize: 3 }, nEpochs: 3, set: { gamma: 0.5 } }
  const { policy, curves } = await simulate({ env: Coin, ...choices }, { onSwarm })
  assert.ok(curves.steps.at(-2)! < 1_200 && curves.steps.at(-1)! >= 1_200)
  const action: number = policy.act({ side: 1 }, { deterministic: true })
  const { mean, differences } = await policy.evaluate({ episodes: 10 })
  assert.deepEqual([action, mean, differences], [6, 3, undefined])
  const path = join(scratchFolder(), 'coin.safetensors')
  await policy.save(path)
  assert.equal((await loadPolicy<Coin>(path)).act({ side: 0 }, { deterministic: true }), 5)
})

test('a file is simulated, and the program keeps its console', async () => {
  const [env, before] = [join(scratchFolder(), 'pay.mjs'), { ...console }]
  writeFileSync(env, `${Coin}\nconst pay = () => 4\nexport default ${paying(() => 0)}`)
  assert.deepEqual((await simulate({ ...SMALL, env })).returns, [4, 4])
  assert.deepEqual({ ...console }, before)
})

test('what cannot be simulated is refused by name', async () => {
  for (const [choices, message] of [
    [{ hosts: 'a', initFrom: 'b' }, /^hosts is an option of train\(\) that cannot be simulated; give nodes\.\ninitFrom is/],
    [{ learningRat: 1 }, /"learningRat"; did you mean .*learningRate\?/],
    [{ env: make }, /^make returns promises/],
    [{ steps: 10, learning: 'off' }, /no environment makes steps/],
  ] as const)
    await assert.rejects(simulate(choices as never), { code: 'usage', message })
  const still = await simulate({ nodes: 2, rounds: 1, learning: 'off' })
  assert.throws(() => still.policy, /trains no policy/)
})

test('an environment that keeps throwing ends the simulation with its error as the cause', async () => {
  const error = new Error('no \u001b[2J')
  const env = paying(() => {
    throw error
  })
  for (const mode of ['lockstep', 'free'] as const)
    await assert.rejects(
      simulate({ ...SMALL, env, mode }),
      ({ code, cause, message, stack }: GrapevineError) =>
        code === 'environment_failed' && cause === error && !`${message}${stack}`.includes('\u001b'),
    )
})
