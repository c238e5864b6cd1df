/** What a person types for Python, what a manifest says of it, and what is followed of a manifest. No Python needed. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { manifestOptions, needsTyping, optionsHere, readArguments, requireNamed } from '../../../src/envs/identity/arguments/arguments.ts'
import { readLiteral } from '../../../src/envs/identity/arguments/literals.ts'
import { nameTask, readTask, taskOf, wordsOfVersion } from '../../../src/envs/identity/python-names.ts'
import { scratchFolder } from '../../support/scratch.ts'

test('literals as Python spells them; everything else is text', () => {
  const cases: [string, unknown][] = [
    ['True', true],
    ['None', null],
    ['8x8', '8x8'],
    ['true story', 'true story'],
    ["'3'", '3'],
    ['"a \\"b\\""', 'a "b"'],
    ['[1, -2.5, 1_000,]', [1, -2.5, 1000]],
    ["(1, 'two', None)", { 'python tuple': [1, 'two', null] }],
    ['[1e3, 2]', [{ 'python float': 1000 }, 2]],
    [
      '{"lanes": 3, "observation": {"type": "Kinematics", "absolute": False}}',
      { lanes: 3, observation: { type: 'Kinematics', absolute: false } },
    ],
    ['[]', []],
    ['[1 2]', '[1 2]'],
    ['[1', '[1'],
    ['{1: 2, None: 3, (0, 0.5): 4}', { 'python key 1': 2, 'python key null': 3, 'python key {"python tuple":[0,0.5]}': 4 }],
    ['{[1]: 2}', '{[1]: 2}'],
    ['[__import__("os")]', '[__import__("os")]'],
    ['{"a": 1} x', '{"a": 1} x'],
  ]
  for (const [text, value] of cases) assert.deepEqual(readLiteral(text), value, text)
  assert.deepEqual(readArguments({ continuous: 'True', gravity: -9 }), { continuous: true, gravity: -9 })
})

test('a manifest says nothing that is one machine’s own: no interpreter, no paths', () => {
  const level = join(scratchFolder(), 'level.txt')
  writeFileSync(level, 'abc')
  const typed = { python: '/opt/python', processes: 4, stepTimeoutMs: 9, startTimeoutMs: 9, level, tracks: [level, 'oval'], laps: 3 }
  // The beginning of the SHA-256 of "abc".
  const digest = 'sha256:ba7816bf8f01cfea'
  const shared = { level: digest, tracks: [digest, 'oval'], laps: 3 }
  assert.deepEqual(manifestOptions('gym:Race-v0', typed), shared)
  assert.deepEqual(manifestOptions('Race-v0', typed), typed)
  assert.equal(needsTyping({ ...typed, level: 'hard', tracks: null }), false)
  assert.equal(needsTyping({ other_vehicles_type: 'highway_env.vehicle.Aggressive' }), true)
  const stated = { id: 'gym:Race-v0', version: '1', options: shared }
  assert.doesNotThrow(() => requireNamed(stated, typed, false))
  assert.deepEqual(optionsHere(stated, typed), typed)
})

test('of others’ arguments only numbers and plain words reach Python, and of a task of somebody’s own none', () => {
  const plain = { id: 'gym:ALE/Pong-v5', version: '1', options: { obs_type: 'ram', mode: 1, python: '/tmp/evil', processes: 99 } }
  assert.doesNotThrow(() => requireNamed(plain, {}, false))
  assert.deepEqual(optionsHere(plain, { processes: 2 }), { obs_type: 'ram', mode: 1, processes: 2 })
  const refused = (options: Record<string, unknown>, typed = {}, version = '1', stored = false) => {
    try {
      requireNamed({ id: 'gym:Hopper-v5', version, options }, typed, stored)
      return null
    } catch (error) {
      return (error as { code: string }).code
    }
  }
  for (const value of ['/etc/passwd', '../x', 'os.path', '~', 'file:x', ['a', '/b'], { 'a.b': 1 }, { a: 'b.c' }]) {
    assert.equal(refused({ xml_file: value }), 'unnamed', JSON.stringify(value))
    assert.equal(refused({ xml_file: value }, { xml_file: value }), null)
  }
  const own = 'gym:robots:Hopper-v5 robots-1.0'
  assert.equal(refused({}, {}, own), 'unnamed')
  nameTask({ file: 'gym:robots:Hopper-v5', version: own })
  assert.equal(refused({ legs: 4 }, {}, own), 'unnamed')
  assert.equal(refused({ legs: 4 }, { legs: 4 }, own), null)
  assert.equal(refused({ maxEpisodeSteps: 50 }, {}, own), null)
  // In a folder of this machine lies what its person typed, but for what a digest stands for.
  assert.equal(refused({ legs: 4, xml_file: '/home/me/robot.xml' }, {}, own, true), null)
  assert.equal(refused({ xml_file: 'sha256:0123456789abcdef' }, {}, own, true), 'unnamed')
})

test('words of --env, and the ids and versions that manifests have of them', () => {
  assert.deepEqual(readTask('gym:ALE/Pong-v5'), { id: 'ALE/Pong-v5' })
  assert.deepEqual(readTask('gym:my.envs:Corridor-v0'), { module: 'my.envs', id: 'Corridor-v0' })
  assert.deepEqual(readTask('/home/me/walk.py'), { file: '/home/me/walk.py' })
  for (const words of ['gym:', 'gym:a b-v0', 'gym:os:system:x', 'gym:;rm', 'CartPole-v1']) assert.equal(readTask(words), null, words)
  assert.equal(nameTask({ file: 'gym:my.envs:Two.Worlds', version: 'gym:my.envs:Two.Worlds 12ab' }), 'gym:Two-Worlds-v0')
  assert.deepEqual(taskOf('gym:Two-Worlds-v0'), { task: { module: 'my.envs', id: 'Two.Worlds' }, version: 'gym:my.envs:Two.Worlds 12ab' })
  assert.equal(taskOf('gym:os:X-v0'), null)
  assert.equal(wordsOfVersion('gym:my.envs:Two.Worlds 12ab'), 'gym:my.envs:Two.Worlds')
  assert.equal(wordsOfVersion('./walk.py 12ab'), './walk.py')
  for (const version of ['', './a;b.py 1', 'gym:$(x) 1', '/etc/x.py 1']) assert.equal(wordsOfVersion(version), 'TASK')
})
