/** Tasks in Python that do not fit: by their arguments, typed by a person or passed wrongly by their own code, as files, and in a step. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { chooseTask } from '../../../src/envs/python/tasks/choose.ts'
import { makeVectorEnv } from '../../../src/envs/registry.ts'
import { examine } from '../../../src/platform/node/preflight/trying.ts'
import { scratchFolder } from '../../support/scratch.ts'
import { withoutGymnasium } from './support.ts'

const WALK = `import gymnasium
class Walk(gymnasium.Env):
    observation_space = gymnasium.spaces.Box(0, 9, (1,))
    action_space = gymnasium.spaces.Discrete(2)
    def __init__(self, level):
        self.level = level
`

describe('arguments of a task in Python', { skip: withoutGymnasium() }, () => {
  const cases: readonly [make: string, typed: Record<string, unknown>, message: RegExp][] = [
    [
      'make(size=3): return Walk(size=size)',
      {},
      /cannot be made: it raised TypeError: .*unexpected keyword argument 'size' \(walk\.py, line 7\)/,
    ],
    ['make(size=3): return Walk(size=size)', { size: 4 }, /cannot be made: it raised TypeError: .*'size'/],
    ['make(size=3): return Walk()', {}, /cannot be made: it raised TypeError: .*missing 1 required positional argument: 'level'/],
    ['make(size=3): return Walk(size)', { door: 1 }, /has no argument door; leave out --set env\.door\./],
    ['make(**options): return Walk(**options)', { level: 1, door: 1 }, /has no argument door; leave out --set env\.door\./],
    ['make(**options): return Walk(**options)', {}, /cannot be made without level; give it with --set env\.level=VALUE\./],
  ]
  for (const [make, typed, message] of cases) {
    test(`${make}, with ${JSON.stringify(typed)}`, () => {
      const file = join(scratchFolder(), 'walk.py')
      writeFileSync(file, `${WALK}def ${make}\n`)
      assert.throws(() => chooseTask(file, typed), { message })
    })
  }

  test('one that cannot be made without being told how it is drawn', () => {
    const file = join(scratchFolder(), 'drawn.py')
    writeFileSync(file, `${WALK.replaceAll('level', 'render_mode')}    def reset(self, *, seed=None, options=None): return [0], {}\n`)
    const options = { render_mode: 'rgb_array' }
    const env = makeVectorEnv(chooseTask(file, options).id, 1, options)
    assert.equal(env.count, 1)
    env.close()
  })

  test('what is wrong with a file is said of the path that was typed, and where', () => {
    const file = join(scratchFolder(), 'wrong.py')
    for (const [text, message] of [
      ['x = (\n', /wrong\.py raised SyntaxError: .+ \(wrong\.py, line 1\); correct it\.$/],
      ['from . import const\n', /is a part of a package, .* gym:PACKAGE:ID/],
    ] as const) {
      writeFileSync(file, text)
      const told = (error: Error) => error.message.startsWith(`${file} `) && message.test(error.message)
      assert.throws(() => chooseTask(file, {}), told)
    }
  })

  test('what an environment forgets, or has as Gym had it, is named', () => {
    const file = join(scratchFolder(), 'old.py')
    const env = WALK.replace('level', 'level=1')
    const reset = (returned: string) => `    def reset(self, *, seed=None, options=None): return ${returned}\n`
    for (const [text, message] of [
      [env.replace('action_space', 'actions'), /cannot be made: it raised AttributeError: .* 'action_space'\.$/],
      [env + reset('{}'), /its reset returned something else than an observation and its info, as in: return observation, \{\};/],
      [env + reset('[0], {"action_mask": [1, 1, 1]}'), /its reset returned an action mask of 3 flags for 2 actions; correct/],
    ] as const) {
      writeFileSync(file, text)
      assert.throws(() => chooseTask(file, {}), { message })
    }
  })

  test('an exception in a step is what a check tells, rather than what follows from it', () => {
    const path = join(scratchFolder(), 'rules.py')
    const step = `    def reset(self, *, seed=None, options=None):
        self.t = 0
        return [0], {}
    def step(self, action):
        self.t += 1
        if self.t == 9 and action == 0: raise ValueError("taken")
        return [self.t], 1.0, self.t == 9, False, {}
`
    writeFileSync(path, `${WALK.replace('level', 'level=1')}${step}`)
    const { problems } = examine(chooseTask(path, {}).id, { path, options: {}, enter: () => undefined, nowMs: () => performance.now() }, 8)
    assert.match(problems[0]!, /^Environment \d of gym:rules-v0 raised ValueError: taken \(rules\.py, line 12\); it was recreated/)
    assert.match(problems[1]!, /^Where the rules forbid an action, say so in info\["action_mask"\]/)
    assert.equal(problems.length, 2)
  })
})
