import assert from 'node:assert/strict'
import { resolve } from 'node:path'
import { test } from 'node:test'
import { nameTask } from '../../src/envs/identity/python-names.ts'
import { gymnasiumId, namedSource, programId, sourceOf, stepPatienceMs } from '../../src/envs/identity/source.ts'
import { findEnvironment, registerEnv } from '../../src/envs/registry.ts'

test('an id tells the source, what a joiner needs, and whether a step has a deadline', () => {
  const file = nameTask({ file: resolve('maze.py'), version: './maze.py 0' })
  const ids = ['CartPole-v1', 'Unknown-v0', 'gym:CartPole-v1', file, programId('robot-v1')]
  assert.deepEqual(
    ids.map((id) => [...Object.values(sourceOf(id)), stepPatienceMs(id, 5)]),
    [
      ['builtin', false, true, null, 5],
      ['module', false, false, '--env', 5],
      ['python-id', true, true, '--allow-python', Number.POSITIVE_INFINITY],
      ['python-file', true, true, '--env', Number.POSITIVE_INFINITY],
      ['program', false, false, '--env', Number.POSITIVE_INFINITY],
    ],
  )
  assert.equal(nameTask({ file: 'gym:maze-v0', version: '1' }), file)
  assert.equal(sourceOf(file).kind, 'python-id')
})

test('a built-in id that a program registers again is a module', () => {
  const { make } = findEnvironment('Acrobot-v1')
  assert.equal(sourceOf('Acrobot-v1').kind, 'builtin')
  registerEnv('Acrobot-v1', make)
  assert.equal(sourceOf('Acrobot-v1').kind, 'module')
})

test('the value of --env names something to load, or nothing', () => {
  const kinds = {
    module: ['./maze', '../maze', '/maze', 'C:\\maze', 'maze.ts', 'maze.mts', 'maze.js', 'maze.mjs'],
    'python-file': ['maze.py', './maze.py'],
    'python-id': ['gym:ALE/Pong-v5', 'gym:package.envs:Maze-v0'],
    program: ['agent.json', './agent.json'],
  }
  for (const [kind, values] of Object.entries(kinds)) for (const env of values) assert.equal(namedSource(env)?.kind, kind, env)
  for (const env of ['CartPole-v1', 'MinAtar/Breakout-v1', 'program:robot-v1', '']) assert.equal(namedSource(env), null, env)
})

test("only an id without module or path, and with a version, is Gymnasium's", () => {
  assert.equal(gymnasiumId('gym:ALE/Pong-v5'), 'ALE/Pong-v5')
  for (const id of ['CartPole-v1', 'gym:CartPole', 'gym:os:Maze-v0', 'gym:../maze-v0']) assert.equal(gymnasiumId(id), null, id)
})
