import assert from 'node:assert/strict'
import { test } from 'node:test'
import { codeClauses } from '../../src/envs/identity/files/difference.ts'
import { differingSettings } from '../../src/observe/reports/differences.ts'
import type { StatedEnvironment } from '../../src/ports/files.ts'
import { keptArguments } from '../../src/saved/kept-arguments.ts'
import { isOtherForm } from '../../src/util/class-and-file.ts'

const [ROOM, TAX, OTHER] = ['a', 'b', 'c'].map((digit) => digit.repeat(16)) as [string, string, string]

const ofClass: StatedEnvironment = {
  ...{ id: 'gym:Room-env-v0', version: `./Room-env.py ${'d'.repeat(16)}+0`, options: {}, origin: { file: 'room.py', digest: ROOM } },
  files: { digests: Object.entries({ 'Room-env.py': 'd'.repeat(16), 'envs/room.py': ROOM, 'envs/tax.py': TAX }) },
}

function ofFile(room: string, tax: string, name = 'room'): StatedEnvironment {
  const digests = Object.entries({ [`${name}.py`]: room, 'tax.py': tax })
  return { id: `gym:${name}-v0`, version: `./${name}.py ${room}+1`, options: {}, files: { digests } }
}

test('a class and its file are one environment until a file changes', () => {
  assert.deepEqual([codeClauses(ofClass, ofFile(ROOM, TAX)), codeClauses(ofFile(ROOM, TAX), ofClass)], [[], []])
  assert.deepEqual(codeClauses(ofClass, ofFile(OTHER, TAX)), ["room.py differs from the run's copy"])
  assert.deepEqual(codeClauses(ofClass, ofFile(ROOM, OTHER)), ["envs/tax.py differs from the run's copy"])
  assert.match(codeClauses(ofClass, ofFile(OTHER, TAX, 'hall'))[0]!, /^the environment is gym:hall-v0 here/)
  assert.match(codeClauses({ ...ofClass, origin: { file: 'room.py' } }, ofFile(ROOM, TAX))[0]!, /^the environment is gym:room-v0 here/)
})

test('two classes of one file are two environments', () => {
  const hall = { ...ofClass, id: 'gym:Hall-env-v0', version: `./Hall-env.py ${'e'.repeat(16)}` }
  assert.deepEqual(codeClauses(ofClass, hall), ['the environment is gym:Hall-env-v0 here and was gym:Room-env-v0 in training'])
  assert.equal(isOtherForm(ofClass, hall), false)
})

test('a file stands for its class in a run, unless the program added something to one of them', () => {
  const holding = (fee: number) => ({ ...ofClass.origin, held: ['fee'], numbers: { fee: { 'python float': fee } } })
  const pickledFile = (fee: number) => ({ ...ofClass, id: 'gym:room-env-v0', version: `./room-env.py ${OTHER}`, origin: holding(fee) })
  const withFee = { ...ofClass, origin: holding(1) }
  const file = ofFile(ROOM, TAX)
  assert.deepEqual([isOtherForm(ofClass, file), isOtherForm(file, ofClass), isOtherForm(withFee, pickledFile(1))], [true, true, true])
  assert.deepEqual([isOtherForm(withFee, file), isOtherForm(file, withFee), isOtherForm(withFee, pickledFile(2))], [false, false, false])
  assert.deepEqual([isOtherForm({ ...ofClass, origin: { file: 'room.py' } }, file), isOtherForm(ofClass, ofClass)], [false, false])
})

test('a report shows a class and its unchanged file as one environment', () => {
  const differing = (...all: StatedEnvironment[]) =>
    differingSettings(all.map((environment) => ({ manifest: { environment }, settings: null }) as never)).map(([name]) => name)
  assert.deepEqual(differing(ofClass, ofFile(ROOM, TAX), ofFile(ROOM, TAX)), [])
  assert.ok(differing(ofClass, ofFile(OTHER, TAX)).includes('environment'))
})

test('an export passes on no text that could name a path, and a data folder does', () => {
  const options = { fee: 0.6, port: '{index+6000}', table: '/etc/prices', data: 'sha256:ab', maxEpisodeSteps: 9 }
  const kept = (stored: boolean, takes?: string[]) =>
    keptArguments({ ...ofFile(ROOM, TAX), options }, { version: '', takes }, () => true, stored)
  assert.deepEqual(kept(false), { options: { fee: 0.6, port: '{index+6000}', maxEpisodeSteps: 9 }, lacking: ['table', 'data'] })
  assert.deepEqual(kept(true).lacking, ['data'])
  assert.deepEqual(kept(false, []), { options: { maxEpisodeSteps: 9 }, lacking: [] })
})
