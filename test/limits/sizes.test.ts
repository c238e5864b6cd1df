/** Observations, rollouts, networks and files that cannot fit are refused by their sizes, with the size and the limit. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { readAllowList } from '../../src/daemon/control/access-files.ts'
import { MAX_LAYER_FLOATS } from '../../src/engines/layout/limits.ts'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import { OBSERVATION_NUMBERS_MAX } from '../../src/envs/contract/limits.ts'
import { observationForm } from '../../src/envs/javascript/adapting/observing.ts'
import { makeVectorEnv } from '../../src/envs/registry.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { footprint, whyTooLarge } from '../../src/learn/footprint.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { readTensorFile } from '../../src/platform/node/bounded-file.ts'
import { readInitialWeights } from '../../src/saved/initial-weights.ts'
import { decodeSafetensors, encodeSafetensors } from '../../src/store/formats/safetensors.ts'
import { said } from '../cli/fake.ts'
import { examplePeerId } from '../support/peer-ids.ts'
import { presetSettings } from '../support/preset-settings.ts'

const folder = mkdtempSync(join(tmpdir(), 'grapevine-sizes-'))
after(() => rmSync(folder, { recursive: true }))

/** `bytes` long, sparse behind its content. */
function fileOf(name: string, content: Uint8Array | string, bytes?: number): string {
  const path = join(folder, name)
  writeFileSync(path, content)
  if (bytes !== undefined) truncateSync(path, bytes)
  return path
}

const HOLDER = { engine: 'wasm', actors: 0, memoryLimitBytes: null, until: { kind: 'forever' } } as const

function sized(algorithm: string, environment: string, changes: Readonly<Record<string, number>>) {
  const settings = presetSettings(algorithm, environment)
  return { ...settings, algorithm: { ...settings.algorithm, hyperparameters: { ...settings.algorithm.hyperparameters, ...changes } } }
}

test('an observation is refused where it is declared, or stacked, beyond what a network takes', () => {
  assert.equal(OBSERVATION_NUMBERS_MAX, MAX_LAYER_FLOATS)
  assert.throws(
    () => observationForm({ kind: 'box', shape: [4000, 4000], low: 0, high: 255 }),
    /16000000 numbers, over the limit of 4194304/,
  )
  const stack = [{ id: 'frameStack', options: { frames: 2_000_000 } }]
  assert.throws(() => wrapVector(makeVectorEnv('CartPole-v1', 1), stack), /has 8000000, over the limit of 4194304/)
})

test('start, simulate and compare refuse a rollout of 4096 x 65536 steps', async () => {
  const sizes = ['--set', 'environments=4096', '--set', 'rolloutLength=65536']
  const err =
    'grapevine: This run has rollouts of 4096 environments x 65536 = 268,435,456 steps (at least 7 GiB), over the limit of 67,108,864 steps; lower environments or rolloutLength (--set).\n'
  const commands = [
    ['start', '--dry-run'],
    ['start', '--algo', 'apex', '--dry-run'],
    ['simulate'],
    ['compare', '--results', join(folder, 'kept')],
  ]
  for (const command of commands) assert.deepEqual(await said([...command, ...sizes]), { code: 2, out: '', err }, command.join(' '))
})

test('batches, networks and replay buffers that cannot fit name the setting to lower', async () => {
  const cases = [
    [
      '--algo a2c --set environments=4096 --set rolloutLength=4096',
      /at least 16\.4 GiB .* limit of 4 GiB that the engine wasm can address; lower environments, /,
    ],
    [
      '--algo ppo --set environments=4096 --set rolloutLength=8192 --max-memory 1GiB',
      /1\.25 GiB for a rollout .* limit of 1 GiB .* raise --max-memory/,
    ],
    ['--algo a3c --set workers=256 --set environments=4096 --set rolloutLength=64 --max-memory 1GiB', /for 256 rollouts of 262,144 steps/],
    ['--algo impala --set inlineLag=1000 --set layers=1024,1024', /lower inlineLag or layers/],
    [
      '--algo apex --set replayCapacity=1e7 --max-memory 256MiB',
      /a replay buffer of 10,000,000 steps.* limit of 256 MiB .* lower replayCapacity/,
    ],
    ['--algo apex --set replayCapacity=1e8', /takes 5\d\d\d MiB, over the bound of 2048 MiB/],
    ['--set layers=9000,9000', /passes 256 MiB of parameters at \S+, where it has 309 MiB/],
  ] as const
  for (const [line, message] of cases) {
    const { code, err } = await said(['start', ...line.split(' '), '--dry-run'])
    assert.match(err, message)
    assert.equal(code, 2)
  }
})

test("the machine's memory is the limit where none is given, and a short run need not fill its replay buffer", () => {
  const learner = sized('apex', 'CartPole-v1', { replayCapacity: 10_000_000 })
  assert.equal(whyTooLarge(learner, HOLDER, 2 ** 28)?.smaller, 'replayCapacity')
  assert.equal(whyTooLarge(learner, { ...HOLDER, memoryLimitBytes: 2 ** 30 }, 2 ** 28), null)
  assert.equal(whyTooLarge(learner, { ...HOLDER, until: { kind: 'steps', steps: 1_000 } }, 2 ** 28), null)
})

test('the sum for the engine is at most what the engine takes, and more than a third of it', async () => {
  const cases = [
    sized('a2c', 'MinAtar/Breakout-v0', { rolloutLength: 256 }),
    sized('a3c', 'CartPole-v1', { rolloutLength: 2_048 }),
    sized('impala', 'CartPole-v1', { rolloutLength: 2_048 }),
    sized('ppo', 'CartPole-v1', { rolloutLength: 16_384, batchSize: 16_384 }),
    sized('apex', 'CartPole-v1', { batchSize: 16_384 }),
    sized('sac', 'Pendulum-v1', { batchSize: 16_384 }),
  ]
  for (const settings of cases) {
    const engine = createWasmEngine({ deterministic: true })
    const learner = await createLearner(settings, engine)
    const share = footprint(settings, HOLDER).inEngine.reduce((sum, { bytes }) => sum + bytes, 0) / engine.memory.buffer.byteLength
    learner.dispose()
    assert.ok(share <= 1 && share > 1 / 3, `${settings.algorithm.id}: ${share}`)
  }
})

test('a file of 5 GiB is refused by its size, whatever it is given as', async () => {
  const big = fileOf('big', '', 5 * 2 ** 30)
  const size = /5 GiB \(5368709120 bytes\), over the limit of \d/
  const commands = [
    ['eval', big],
    ['export', big, '--out', join(folder, 'policy.onnx')],
    ['report', big],
    ['start', '--config', big],
    ['start', '--partner', `graph:${big}`],
    ['simulate', '--scenario', big],
    ['compare', '--results', big],
  ]
  for (const command of commands) {
    const { code, err } = await said(command)
    assert.match(err, size, command.join(' '))
    assert.notEqual(code, 0)
  }
  await assert.rejects(readInitialWeights(big), size)
  await assert.rejects(readAllowList(big), size)
})

test('of a tensor file no more is read than its header declares', async () => {
  const bytes = encodeSafetensors({ tensors: { w: { shape: [3], data: Float32Array.of(1, 2, 3) } }, metadata: {} })
  assert.deepEqual(await readTensorFile(fileOf('whole', bytes)), bytes)
  for (const length of [0, 5, 20, bytes.length - 1])
    assert.deepEqual(await readTensorFile(fileOf('cut', bytes, length)), bytes.subarray(0, length))
  const padded = await readTensorFile(fileOf('padded', bytes, 2 ** 30))
  assert.equal(padded.length, bytes.length + 1)
  assert.throws(() => decodeSafetensors(padded), /bytes that belong to no tensor/)
  assert.ok((await readTensorFile(fileOf('zeros', '', 2 ** 30))).length < 16)
})

test('an allow-list is read like other text files, and may be empty', async () => {
  const ids = [examplePeerId(1), examplePeerId(2)]
  const forms = [
    Buffer.from(`\ufeff${ids.join('\r\n')}\r\n`, 'utf16le'),
    Buffer.from(`\ufeff${ids.join('\n')}`, 'utf16le').swap16(),
    `\ufeff# ours\r${ids.join('\u00a0\r')}`,
    `\`\`\`\n${ids.join('\n')}\n\`\`\`\n`,
  ]
  for (const form of forms) assert.deepEqual([...(await readAllowList(fileOf('allowed', form)))], ids)
  assert.equal((await readAllowList(fileOf('allowed', ''))).size, 0)
})
