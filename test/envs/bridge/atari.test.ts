/** Atari as the field learns it: what a run is founded with, and what its screens become. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { describe, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { needsTyping } from '../../../src/envs/identity/arguments/arguments.ts'
import { newRunOptions } from '../../../src/envs/python/tasks/atari.ts'
import { makeVectorEnv } from '../../../src/envs/registry.ts'
import { wrapVector } from '../../../src/envs/wrappers/wrap.ts'
import { planOverPreset } from '../../support/task-plan.ts'
import { buffers, withoutGymnasium } from './support.ts'

test('games of Atari are founded with small grey screens, lives and FIRE, unless their founder says otherwise', () => {
  for (const id of ['gym:ALE/Pong-v5', 'gym:PongNoFrameskip-v4']) {
    assert.deepEqual(newRunOptions(id, { difficulty: 1 }), {
      difficulty: 1,
      atariPreprocessing: true,
      episodicLife: true,
      fireReset: true,
    })
    assert.deepEqual(newRunOptions(id, { episodicLife: false }), { atariPreprocessing: true, episodicLife: false, fireReset: true })
    for (const options of [{ atariPreprocessing: true }, { atariPreprocessing: false }, { obs_type: 'ram' }])
      assert.equal(newRunOptions(id, options), options)
  }
  assert.deepEqual(newRunOptions('gym:CartPole-v1', {}), {})
  assert.equal(needsTyping({ atariPreprocessing: true }), false, 'a joiner takes it from the manifest')
})

test('rewards are clipped for the learner, and kept for whoever counts returns', () => {
  const env = wrapVector(makeVectorEnv('MountainCarContinuous-v0', 1), [{ id: 'clipRewards', options: { limit: 0.05 } }])
  const out = buffers(1, 2)
  env.reset(0, out.observations)
  env.step(Float32Array.of(1), out)
  assert.deepEqual([[...out.rewards], [...env.rawRewards!]], [[Math.fround(-0.05)], [Math.fround(-0.1)]])
})

/** Halves of a picture of two brightnesses stay what they are, and a ramp stays a ramp; a step is four frames, and idle frames begin an episode. */
const SCREENS = `
import sys
sys.dont_write_bytecode = True
sys.path.insert(0, sys.argv[1])
import ale_py, gymnasium, json, numpy
from grapevine_bridge import atari
gymnasium.register_envs(ale_py)
ramp = numpy.tile(numpy.arange(160), (210, 1))
halves = numpy.repeat([[10], [200]], 105, axis=0) * numpy.ones((1, 160))
small = [atari.smaller(screen, atari.shares(210), atari.shares(160)) for screen in (ramp, halves)]
env = atari.made(lambda given, limit: gymnasium.make("ALE/Pong-v5", **given), {}, 3)
_, info = env.reset(seed=1)
frames = [info["frame_number"]]
for _ in range(3):
    screen, _, _, truncated, info = env.step(0)
    frames.append(info["frame_number"])
print(json.dumps({"ramp": small[0][5].tolist(), "halves": small[1][:, 7].tolist(), "frames": frames, "truncated": truncated, "shape": screen.shape}))
`

describe('screens of Atari', { skip: withoutGymnasium() }, () => {
  test('are 84 x 84 means of what they cover, every fourth frame', () => {
    const folder = fileURLToPath(new URL('../../../src/envs/python/server', import.meta.url))
    const text = execFileSync('python3', ['-c', SCREENS, folder], { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] })
    const { ramp, halves, frames, truncated, shape } = JSON.parse(text)
    assert.deepEqual(shape, [84, 84])
    // Pixel i covers 160 / 84 columns from i * 160 / 84 on, whose mean is their middle, less half a pixel.
    for (const [i, value] of ramp.entries()) assert.ok(Math.abs(value - ((i + 0.5) * (160 / 84) - 0.5)) <= 1, `${i}: ${value}`)
    assert.deepEqual(halves, [...Array(42).fill(10), ...Array(42).fill(200)])
    assert.ok(frames[0] >= 1 && frames[0] <= 30)
    assert.deepEqual(
      frames.slice(1),
      [4, 8, 12].map((more) => frames[0] + more),
    )
    assert.equal(truncated, true, 'a limit counts steps, not frames')
  })

  test('are stacked in fours, and learned from with clipped rewards', () => {
    const environment = 'gym:ALE/Pong-v5'
    const environmentOptions = newRunOptions(environment, {})
    const { wrappers, network } = planOverPreset({ algorithm: 'ppo', environment, environmentOptions, hyperparameters: {} })
    assert.deepEqual(network.input, [84, 84, 4])
    assert.deepEqual(
      wrappers.map(({ id }) => id),
      ['scalePictures', 'frameStack', 'clipRewards'],
    )
  })
})
