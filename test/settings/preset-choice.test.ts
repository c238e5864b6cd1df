/** A tuned preset is the default only at budgets for which it is no worse than the general defaults. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fewestDifferences } from '../../src/settings/alternatives.ts'
import { resolveSettings } from '../../src/settings/settings.ts'

function proposed(given: Record<string, unknown>) {
  const flags = { env: 'MinAtar/Freeway-v0', ...given }
  const { run } = resolveSettings({ command: 'start', addresses: [], flags, file: null, randomSeed: 7, program: null })
  assert.ok('newRun' in run)
  return run.newRun
}

const SHORT = { until: 'steps=100000' }

test('a short budget selects the general defaults, however it is given', () => {
  for (const flags of [SHORT, { until: 'total=100000' }, { set: { n_timesteps: 100_000 } }, { set: { horizonSteps: 100_000 } }]) {
    const { adapts, horizonSteps } = proposed(flags)
    assert.deepEqual([adapts, horizonSteps], [true, 100_000], JSON.stringify(flags))
  }
})

test('the tuned preset stays for long runs, by name, and where it is better in short ones too', () => {
  for (const flags of [
    {},
    { until: 'steps=1000000' },
    { until: 'plateau,steps=100000' },
    { ...SHORT, set: { horizonSteps: 1_000_000 } },
    { ...SHORT, algo: 'ppo', preset: 'classic' },
    { ...SHORT, env: 'MinAtar/Breakout-v0' },
  ])
    assert.equal(proposed(flags).adapts, undefined, JSON.stringify(flags))
})

test('a stored run continues whichever preset the budget of a later call selects', () => {
  for (const flags of [SHORT, {}])
    for (const stored of [true, undefined])
      assert.deepEqual(
        fewestDifferences(proposed(flags), 'ppo', ({ adapts }) => (adapts === stored ? [] : ['the network'])),
        [],
      )
})
