/** The learner that a program of the user's is: what both sides hold after each step, by hand. */
import assert from 'node:assert/strict'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { ProgramLink } from '../../../src/platform/node/program/link.ts'
import { readProgramOffer } from '../../../src/platform/node/program/offer.ts'
import type { Replica } from '../../../src/ports/replica.ts'
import { exportParameters } from '../../../src/saved/export-parameters.ts'
import { loadSavedPolicy } from '../../../src/saved/saved-policy.ts'
import { checkpointFile } from '../../../src/store/checkpoint-file.ts'
import { decodeSafetensors } from '../../../src/store/formats/safetensors.ts'
import { sealTensors } from '../../../src/store/formats/sealed-tensors.ts'
import { encodeManifest } from '../../../src/wire/manifest.ts'
import { offered, SPEC, startProgram } from '../../support/program.ts'
import { refusal } from '../../support/refusal.ts'

const replica = (parameters: readonly number[]): Replica => ({
  ...{ parameters: Float32Array.from(parameters), target: null, version: 5, steps: 100 },
  normalisers: [{ count: 2, mean: Float64Array.of(3), m2: Float64Array.of(1) }],
})

test('what is mixed between two updates is added to both sides, and once', async (context) => {
  const { learner, hears, update, handed } = await startProgram(context, [1, 2, 3])
  assert.deepEqual([...(await learner.snapshot()).parameters], [1, 2, 3])
  await learner.run()
  assert.deepEqual(await hears(), { begin: { steps: 0, updates: 0, taken: false } })
  await learner.mix(Float32Array.of(0.5, 0, -1))
  await learner.mix(Float32Array.of(0.5, 0, 0))
  assert.deepEqual([...(await learner.snapshot()).parameters], [2, 2, 2], 'in the middle of a rollout')
  await learner.setRateFactor(1.5)
  await learner.setShrink(4)
  update([2, 2, 3], { updates: 3, steps: 30, returns: [7, 9] })
  assert.deepEqual(await hears(), { answer: { mixes: 2, rate: 1.5, shrink: 4 } })
  assert.deepEqual(handed(), [1, 0, -1])
  const { parameters, version, steps } = await learner.snapshot()
  assert.deepEqual([[...parameters], version, steps], [[3, 2, 2], 3, 30])
  update([3, 2, 2])
  assert.deepEqual(await hears(), { answer: { mixes: 0, rate: 1.5, shrink: 4 } })
  const progress = learner.progress()
  assert.deepEqual([progress.updates, progress.steps, progress.episodes, progress.returnMean], [4, 40, 2, 8])
})

test('a joiner begins with the weights and statistics of its donor', async (context) => {
  const { learner, hears, handed, update } = await startProgram(context, [0, 0, 0])
  await learner.adopt(replica([4, 5, 6]))
  await learner.run()
  const others = [{ count: 2, mean: [3], m2: [1] }]
  assert.deepEqual(await hears(), { begin: { steps: 0, updates: 0, taken: true, others } })
  assert.deepEqual(handed(), [4, 5, 6])
  update([4, 5, 6], { normalisers: [{ count: 2, mean: [5], m2: [1] }] })
  await hears()
  const { version, steps, normalisers, ownNormalisers } = await learner.snapshot()
  assert.deepEqual([version, steps, ownNormalisers[0]!.count], [6, 110, 2])
  // Two samples around 3 and two around 5: a mean of 4, and 1 + 1 + 4 * 1 of squares.
  assert.deepEqual([normalisers[0]!.count, normalisers[0]!.mean[0], normalisers[0]!.m2[0]], [4, 4, 6])
})

test('a program goes on from a checkpoint, and one that outlived its daemon from where it is', async (context) => {
  const first = await startProgram(context, [1, 1, 1])
  await first.learner.run()
  await first.hears()
  first.update([2, 2, 2], { steps: 50, returns: [3] })
  await first.hears()
  const state = await first.learner.saveState()

  const second = await startProgram(context, [0, 0, 0])
  await second.learner.restoreState(state)
  await second.learner.run()
  const { begin } = (await second.hears()) as { begin: { steps: number; taken: boolean } }
  assert.deepEqual([begin.steps, begin.taken, second.handed()], [50, true, [2, 2, 2]])

  const survivor = await startProgram(context, [8, 8, 8], { goesOn: true })
  await survivor.learner.restoreState(state)
  await survivor.learner.adopt(replica([4, 5, 6]))
  await survivor.learner.run()
  const again = (await survivor.hears()) as { begin: { steps: number; taken: boolean } }
  assert.deepEqual([again.begin.steps, again.begin.taken], [50, false])
  assert.deepEqual([...(await survivor.learner.snapshot()).parameters], [8, 8, 8])
})

test('no mix takes a variance below zero, however far it has fallen since', async (context) => {
  const { learner, hears, update, handed } = await startProgram(context, [1, 1, 1], { variances: ['w'] })
  await learner.run()
  await hears()
  await learner.mix(Float32Array.of(-0.5, -0.5, -0.5))
  update([0.25, 1, 0.25])
  await hears()
  assert.deepEqual(handed(), [0, -0.5, -0.5])
  await learner.mix(Float32Array.of(0.25, -1, 0))
  assert.deepEqual([...(await learner.snapshot()).parameters], [0.5, 0.5, -0.25])
})

test('rounds wait for updates, and a pause holds the program', async (context) => {
  const { learner, hears, update } = await startProgram(context, [1, 1, 1])
  await learner.run()
  await hears()
  const reached = learner.reach(2)
  update([1, 1, 1], { updates: 2 })
  assert.equal((await reached).updates, 2)
  const leaving = new AbortController()
  const never = learner.reach(10, leaving.signal)
  leaving.abort(new Error('over'))
  await assert.rejects(never, { message: 'over' })
  await hears()
  await learner.hold()
  assert.deepEqual(await hears(), { hold: true })
  assert.ok((await learner.reach(10)).holding)
  await learner.run()
  assert.deepEqual(await hears(), { hold: false })
})

test('a parameter that is no number ends the learner, in words, and reaches nobody', async (context) => {
  const { learner, update } = await startProgram(context, [1, 1, 1])
  await learner.run()
  update([1, Number.NaN, 1])
  await assert.rejects(learner.failed, { code: 'program', message: /^The parameter w is not finite: it holds NaN/ })
  assert.deepEqual([...(await learner.snapshot()).parameters], [1, 1, 1])
})

test('the end of a program is heard', async (context) => {
  const { link, die } = await startProgram(context, [1, 1, 1])
  die()
  await link.ended
})

test('what cannot be averaged is refused before anything is written', () => {
  const spoken = (parameters: readonly number[], said?: object) => refusal(() => readProgramOffer(offered(parameters, said))).message
  assert.match(spoken([1, 2, Number.POSITIVE_INFINITY]), /^The parameter b is not finite: it holds Infinity/)
  const whole = { ...SPEC, parameters: [{ name: 'steps', shape: [1], type: 'int64' }] }
  assert.match(spoken([1], { spec: whole }), /^The parameter steps is int64, and numbers of type float16, float32, float64 can be averaged/)
  assert.match(spoken([1, 2]), /has 16 bytes, and its parameters need 24/)
  assert.match(refusal(() => readProgramOffer('/nowhere')).message, /let the program start its daemon/)
})

test('a daemon whose program has ended meanwhile removes what it left', async () => {
  const folder = offered([1, 2, 3])
  await assert.rejects(ProgramLink.connect(readProgramOffer(folder)), {
    code: 'program',
    message: /^The program that started this daemon has ended/,
  })
  assert.ok(!existsSync(folder))
})

test('a checkpoint is exported as its parameters, each with its name and shape', async () => {
  const folder = offered([1, 2, 3])
  const averaging = {
    rule: 'snapshots' as const,
    group: false,
    strategy: 'broadcast',
    period: 1,
    codec: 'f32',
    partner: 'all',
    robust: 'clip',
  }
  const manifestBytes = encodeManifest({ protocol: [2, 0], name: 'toy', averaging, seed: 1, nonce: '0'.repeat(32), program: SPEC })
  const facts = {
    ...{ run: 'ab'.repeat(32), peer: 'somebody', incarnation: 1, savedAtUnixSeconds: 1, version: 7, steps: 100, updates: 7 },
    ...{ episodes: 0, returnMean: null, evaluation: null },
  }
  const [saved, out] = [join(folder, 'saved'), join(folder, 'out')]
  writeFileSync(saved, sealTensors(checkpointFile({ facts, manifestBytes, state: { parameters: Float32Array.of(4, 5, 6) } })))
  assert.deepEqual(await exportParameters(saved, out), { task: 'toy', from: saved, version: 7, returnMean: null })
  assert.deepEqual(decodeSafetensors(new Uint8Array(readFileSync(out))).tensors, {
    w: { shape: [2, 1], data: Float32Array.of(4, 5) },
    b: { shape: [], data: Float32Array.of(6) },
  })
  await assert.rejects(loadSavedPolicy(saved), {
    code: 'program_learns',
    message: /^A custom training loop trains this run \(toy\)/,
  })
})
