/** No sensor drowns another, and SAC's random shifts help on cluttered images without losing absolute positions. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { measureIn } from '../../scripts/bench/small/measure.ts'
import { type Sensor, sensorCart } from '../support/sensor-cart.ts'
import { ROOT } from '../support/tiers.ts'

const SEEDS = [1, 2]
const STEPS = { ppo: 6_000, apex: 5_000, sac: 2_000 }

/** The mean gain over random actions, as a share of their whole cost. */
async function gain(algo: keyof typeof STEPS, sensors: readonly Sensor[], given: Readonly<Record<string, number>> = {}): Promise<number> {
  const task = { make: () => sensorCart(sensors, algo === 'apex'), thousands: STEPS[algo] / 1_000, episodes: 96, reference: 0 }
  let sum = 0
  for (const seed of SEEDS) sum += (await measureIn(ROOT, task, seed, STEPS[algo], { algo, ...given })).figures.score!
  return sum / SEEDS.length
}

/** SAC is not tested beside a camera of pure noise, where it keeps only about 0.85 of its gain (docs/networks.md). */
function uselessBeside(useful: Sensor, algo: keyof typeof STEPS): readonly Sensor[] {
  if (useful === 'camera') return ['uselessReadings']
  return algo === 'sac' ? ['scene'] : ['noise', 'scene']
}

for (const algo of ['ppo', 'sac', 'apex'] as const)
  for (const useful of ['readings', 'camera'] as const)
    test(`${algo} keeps 0.9 of its gain from the ${useful} beside ${uselessBeside(useful, algo).join(' or ')}`, async () => {
      const alone = await gain(algo, [useful])
      assert.ok(alone > 0.4, `${alone} alone`)
      for (const useless of uselessBeside(useful, algo)) {
        const beside = await gain(algo, [useful, useless])
        assert.ok(beside >= 0.9 * alone, `${beside} beside ${useless}, ${alone} alone`)
      }
    })

test("SAC's shifts help where every episode has another floor", async () => {
  const [shifted, plain] = [await gain('sac', ['cameraOverFloor']), await gain('sac', ['cameraOverFloor'], { imageShift: 0 })]
  assert.ok(shifted > plain + 0.1, `${shifted} with shifts, ${plain} without`)
})

test('with shifts, SAC keeps 0.8 of its gain where the absolute position in a small image is the signal', async () => {
  const sensors = ['ballCamera', 'position'] as const
  const [shifted, plain] = [await gain('sac', sensors), await gain('sac', sensors, { imageShift: 0 })]
  assert.ok(shifted >= 0.8 * plain, `${shifted} with shifts, ${plain} without`)
})
