/** Every kind of space, masks, pictures and several agents, by hand. Skipped, and said so, where python3 lacks Gymnasium; never in CI. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import { BY_OWN_FAULT } from '../../../src/envs/contract/infos/fault-mark.ts'
import { chooseTask } from '../../../src/envs/python/tasks/choose.ts'
import { findEnvironment, makeEnv, makeVectorEnv } from '../../../src/envs/registry.ts'
import { scratchFolder } from '../../support/scratch.ts'
import { buffers, withoutGymnasium } from './support.ts'

// Where Python finds everything.py.
process.env.PYTHONPATH = import.meta.dirname

/** Agents leave one after the other, the last one after its third step. */
const TEAM = `
import numpy as np
from gymnasium.spaces import Box, Dict, Discrete, MultiBinary
from pettingzoo import ParallelEnv

class Team(ParallelEnv):
    metadata = {"name": "team"}
    possible_agents = ["a", "b", "c"]
    def observation_space(self, agent): return Dict(action_mask=MultiBinary(2), observation=Box(0, 9, (1,)))
    def action_space(self, agent): return Discrete(2)
    def look(self): return {a: {"observation": np.array([self.t + 1], np.float32), "action_mask": np.array([1, a == "b"], np.int8)} for a in self.agents}
    def reset(self, seed=None, options=None):
        self.agents, self.t = self.possible_agents[:], 0
        return self.look(), {}
    def step(self, actions):
        assert list(actions) == self.agents, actions
        self.t += 1
        seen, over = self.look(), {a: self.t > i for i, a in enumerate(self.possible_agents) if a in self.agents}
        rewards = {a: 1.0 + action for a, action in actions.items()}
        self.agents = [a for a in self.agents if not over[a]]
        return seen, rewards, over, {a: False for a in over}, {}
`

/** Ends after three steps, and raises in the eighth of each that is made; but the second that is made returns a number that is none. */
const CLUMSY = `
import gymnasium, numpy as np
class Clumsy(gymnasium.Env):
    observation_space = gymnasium.spaces.Box(-1, 99, (1,), np.float32)
    action_space = gymnasium.spaces.Discrete(2)
    made = 0
    def __init__(self):
        Clumsy.made += 1
        self.made, self.steps = Clumsy.made, 0
    def reset(self, seed=None, options=None):
        super().reset(seed=seed)
        self.t = 0
        return np.array([0], np.float32), {}
    def step(self, action):
        self.t += 1
        self.steps += 1
        if self.steps == 8: raise ValueError("slipped")
        return np.array([np.nan if self.made == 2 and self.steps == 2 else self.t], np.float32), 1.0, self.t == 3, False, {}
`

describe('spaces of Gymnasium', { skip: withoutGymnasium() }, () => {
  test('an observation is one row with a table of its parts, an action several choices and numbers with a mask', (context) => {
    const options = { level: 3 }
    const { id } = chooseTask('gym:everything:Every.thing', options)
    assert.equal(id, 'gym:Every-thing-v0')
    const spec = findEnvironment(id, options)
    assert.deepEqual([spec.threshold, spec.maxEpisodeSteps, spec.actionNames], [3, 20, undefined])
    const env = makeVectorEnv(id, 2, options)
    context.after(() => env.close())
    assert.deepEqual(env.observationSpace.parts, [
      { name: 'eye', kind: 'picture', shape: [9, 8, 2], channelsFirst: true },
      { name: 'robot.arm', kind: 'vector', shape: [4], axes: [2, 2] },
      { name: 'robot.grip', kind: 'vector', shape: [3] },
      { name: 'switches.0', kind: 'vector', shape: [2] },
      { name: 'switches.1', kind: 'vector', shape: [5] },
    ])
    assert.deepEqual(env.actionSpace, {
      kind: 'composite',
      choices: [3, 2, 2, 5],
      low: Float32Array.of(-0.1, 0),
      high: Float32Array.of(0.1, 0.3),
    })
    const width = 9 * 8 * 2 + 14
    assert.deepEqual([env.observationSpace.shape, env.observationSpace.low[144], env.observationSpace.high[0]], [[width], -1, 255])
    const out = buffers(2, width)
    env.reset(0, out.observations)
    const seen = [...out.observations.subarray(width)]
    // Channel 1 at height 0 and width 2.
    assert.deepEqual([seen[5], seen.slice(0, 144).reduce((sum, value) => sum + value, 0)], [200, 200])
    assert.deepEqual(seen.slice(144), [0, 0.25, 0.5, 0, 1, 0, 0, 0, 1, 0, 1, 0, 0, 1])
    const mask = [0, 1, 1, 1, 1, 1, 0, 1, 1, 1, 1, 1]
    assert.deepEqual([...env.actionMasks!.observations], [...mask, ...mask])
    // Bounds of float64 survive the way through float32, on both sides.
    const actions = Float32Array.of(1, 0, 1, 0, 0.1, 0.3, 2, 1, 0, 4, -0.1, 0)
    env.step(actions, out)
    assert.deepEqual([...out.rewards], [6 + 100 - 2000, 7 + 10 + 2000])
    assert.equal(env.actionMasks!.observations[11], 0)
    env.step(actions, out)
    assert.deepEqual([...out.terminated], [1, 1])
    assert.deepEqual([...out.finalObservations.subarray(147, 151)], [2, 0, 0, 1])
    assert.deepEqual([...env.actionMasks!.observations.subarray(0, 12)], mask)
    assert.deepEqual([...env.actionMasks!.finalObservations.subarray(0, 12)], mask)
    const single = makeEnv(id, { ...options, ...spec.drawn })
    context.after(() => single.close())
    assert.deepEqual([...(single.reset().info.actionMask as Uint8Array)], mask)
    const [shape] = single.render!().shapes
    assert.ok(shape?.kind === 'pixels')
    assert.deepEqual([shape.width, shape.height, shape.rgb], [4, 3, new Uint8Array(36).fill(3)])
  })

  test('choices have the names of an enumeration beside the environment', () => {
    assert.deepEqual(findEnvironment(chooseTask('gym:everything:Named-v0', {}).id).actionNames, ['WAIT', 'GO'])
  })

  test('agents that share a world are rows; each terminates by itself, and is absent until the episode is over for all', (context) => {
    const env = fileEnv(context, 'team.py', TEAM, 1)
    assert.deepEqual([env.count, env.observationSpace.shape], [3, [1]])
    const out = buffers(3, 1)
    env.reset(0, out.observations)
    assert.deepEqual([...out.observations, ...env.actionMasks!.observations], [1, 1, 1, 1, 0, 1, 1, 1, 0])
    const step = () => {
      env.step(Int32Array.of(0, 1, 0), out)
      return [[...out.observations], [...out.rewards], [...out.terminated], [...env.team!.absent], [...env.team!.over]]
    }
    assert.deepEqual(step(), [
      [0, 2, 2],
      [1, 2, 1],
      [1, 0, 0],
      [0, 0, 0],
      [0, 0, 0],
    ])
    assert.equal(out.finalObservations[0], 2)
    assert.deepEqual(step(), [
      [0, 0, 3],
      [0, 2, 1],
      [1, 1, 0],
      [1, 0, 0],
      [0, 0, 0],
    ])
    assert.deepEqual(step(), [
      [1, 1, 1],
      [0, 0, 1],
      [1, 1, 1],
      [1, 1, 0],
      [1, 1, 1],
    ])
    assert.deepEqual([...out.finalObservations], [0, 0, 4])
  })

  test('an exception and a number that is none cost an episode each, which ends where it was last seen', (context) => {
    const told: string[] = []
    const env = fileEnv(context, 'clumsy.py', CLUMSY, 1, (message) => told.push(message))
    const out = buffers(1, 1)
    env.reset(0, out.observations)
    const steps = Array.from({ length: 18 }, () => {
      env.step(Int32Array.of(0), out)
      return out.truncated[0] === 1 ? `cut at ${out.finalObservations[0]}` : out.terminated[0] === 1 ? 'over' : out.observations[0]
    })
    const two = [1, 2, 'over', 1, 2, 'over']
    assert.deepEqual(steps, [...two, 1, 'cut at 1', 1, 'cut at 1', ...two, 1, 'cut at 1'])
    assert.deepEqual([out.rewards[0], env.finalInfo!(0)], [0, BY_OWN_FAULT])
    const slipped = 'raised ValueError: slipped (clumsy.py, line 17)'
    assert.deepEqual(
      told,
      [slipped, 'returned an observation whose element 0 is nan', slipped].map(
        (reason) => `Environment 0 of gym:clumsy-v0 ${reason}; it was recreated and its episode was cut.`,
      ),
    )
  })
})

/** `count` environments of a task in a file of its own. */
function fileEnv(context: TestContext, name: string, text: string, count: number, tell: (message: string) => void = assert.fail) {
  const file = join(scratchFolder(), name)
  writeFileSync(file, text)
  const env = makeVectorEnv(chooseTask(file, {}).id, count, {}, { first: 0, tell })
  context.after(() => env.close())
  return env
}
