/** What may be chosen where a program of the user's learns, and which runs it may join. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkCompatible } from '../../src/peer/joining/compatible.ts'
import { planProgramRun } from '../../src/peer/joining/program-run.ts'
import type { ProgramOffer, ProgramSpec } from '../../src/ports/program.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { messageOf } from '../../src/util/errors.ts'
import { seededRandom } from '../../src/util/random.ts'
import { decodeManifest, encodeManifest } from '../../src/wire/manifest.ts'
import { EXAMPLE_MANIFEST } from '../support/manifest.ts'
import { examplePeerId } from '../support/peer-ids.ts'
import { SPEC } from '../support/program.ts'
import { refusal } from '../support/refusal.ts'

const offer = (spec: Partial<ProgramSpec> = {}): ProgramOffer => ({
  spec: { ...SPEC, ...spec },
  engine: 'a test',
  goesOn: false,
  folder: '/',
})

function resolve(flags: Readonly<Record<string, unknown>> = {}, program: ProgramOffer | null = offer()) {
  return resolveSettings({ command: 'start', addresses: [], flags, file: null, randomSeed: 3, program })
}

function planned(flags: Readonly<Record<string, unknown>> = {}) {
  const { run } = resolve(flags)
  assert.ok('program' in run)
  return planProgramRun(run.program, seededRandom(1), examplePeerId(1))
}

test('the manifest of a program has what it says of itself, and nothing of learners of ours', () => {
  const manifest = planned({ period: 5, robust: 'none' })
  const { protocol, nonce, ...rest } = manifest
  assert.deepEqual(rest, {
    name: 'toy',
    program: SPEC,
    averaging: {
      ...{ rule: 'snapshots', group: false, strategy: 'broadcast', partner: 'all', period: 5, codec: 'f32', robust: 'none' },
      rate: { rule: 'sqrt', from: 1, cap: 2 },
      shrink: 8,
    },
    seed: 3,
  })
  assert.deepEqual(decodeManifest(encodeManifest(manifest)), manifest)
})

test('what belongs to learners of ours is refused, all at once, with what the program does instead', () => {
  const given = { env: 'CartPole-v1', 'eval-every': 100, until: 'solved', set: ['gamma=0.9', 'minPeriodMs=500'] }
  const told = (error: unknown) => {
    assert.deepEqual(messageOf(error).split('\n'), [
      '--env is for the built-in learners, and your training loop trains this run; leave it out.',
      '"gamma" (--set) is for the built-in learners; set it in your training loop.',
      '--eval-every is for the built-in learners, and your training loop trains this run: evaluate there, and pass the returns on.',
      '--until is for the built-in learners, and your training loop trains this run: end your loop there.',
    ])
    return true
  }
  assert.throws(() => resolve(given), told)
  assert.equal(resolve({ until: 'minutes=5' }).until.kind, 'minutes')
})

test('a program joins runs of programs like itself, and hears what differs', () => {
  const manifest = planned()
  const told = (program: ProgramOffer | null, of: Parameters<typeof checkCompatible>[0] = manifest) => {
    const { message, data } = refusal(() => checkCompatible(of, resolve({}, program)))
    return [data.field, message.replace('Cannot take part in this run: ', '')]
  }
  assert.equal(checkCompatible(manifest, resolve()), null)
  assert.deepEqual(told(offer({ task: 'maze' })), ['task', 'its task is "toy" there and "maze" here.'])
  const [w, b] = SPEC.parameters
  assert.deepEqual(told(offer({ parameters: [w!] })), ['parameters', 'network b is one number there and missing here.'])
  assert.deepEqual(told(offer({ parameters: [{ ...w!, type: 'float64' }, b!] })), [
    'parameters',
    'network w is float32 there and float64 here.',
  ])
  assert.deepEqual(told(offer({ normalisers: [] })), ['normalisers', 'its normalisers have [1] values there and [] here.'])
  assert.equal(told(offer({ essential: 'cd'.repeat(32) }))[0], 'essential')
  assert.match(String(told(null)[1]), /^a custom training loop trains it \(toy\), and this peer has none; in Python/)
  assert.match(String(told(offer(), EXAMPLE_MANIFEST)[1]), /^a built-in learner trains it \(CartPole-v1 with a2c\)/)
})
