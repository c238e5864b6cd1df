import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { nameTask } from '../../src/envs/identity/python-names.ts'
import { checkCompatible } from '../../src/peer/joining/compatible.ts'
import { planRun } from '../../src/peer/joining/create.ts'
import { type PeerSettings, resolveSettings } from '../../src/settings/settings.ts'
import { seededRandom } from '../../src/util/random.ts'
import { sha256Hex } from '../../src/util/sha256.ts'
import type { Manifest } from '../../src/wire/manifest.ts'
import { examplePeerId } from '../support/peer-ids.ts'
import { scratchFolder } from '../support/scratch.ts'

const settings = resolveSettings({ command: 'start', addresses: [], flags: {}, file: null, randomSeed: 1 })
assert.ok('newRun' in settings.run)
const manifest: Manifest = { ...planRun(settings.run.newRun, seededRandom(1), examplePeerId(1)), initialDigest: '0'.repeat(64) }
const GIB = 2 ** 30

function refusal(
  changes: Partial<Manifest>,
  memory = GIB,
  allowPython = false,
  own: Partial<PeerSettings> = {},
  stored = false,
): { message: string; field: unknown } {
  try {
    checkCompatible({ ...manifest, ...changes }, { ...settings, maxMemoryBytes: memory, allowPython, ...own }, stored)
  } catch (error) {
    const { code, message, data } = error as { code: string; message: string; data: { field: unknown } }
    assert.equal(code, 'cannot_join')
    return { message, field: data.field }
  }
  return assert.fail('it was accepted')
}

describe('can this peer run that manifest?', () => {
  test('its own: yes', () => {
    assert.equal(checkCompatible(manifest, { ...settings, maxMemoryBytes: GIB }).id, 'CartPole-v1')
  })

  test('the field that cannot be satisfied is named in one sentence', () => {
    const { environment, algorithm, network, averaging } = manifest
    assert.deepEqual(refusal({ environment: { ...environment, id: 'Foo-v0' } }), {
      message: 'Cannot take part in this run: environment Foo-v0 is not registered here (a custom environment needs --env MODULE).',
      field: 'environment',
    })
    assert.match(
      refusal({ environment: { ...environment, version: '99' } }).message,
      /environment CartPole-v1 is version 99 there and \S+ here/,
    )
    assert.match(refusal({ algorithm: { ...algorithm, id: 'dreamer' } }).message, /algorithm dreamer is not known here/)
    assert.match(refusal({ algorithm: { ...algorithm, hyperparameters: { gamma: 7 } } }).message, /gamma/)
    assert.match(refusal({ wrappers: [{ id: 'telescope', options: {} }] }).message, /wrapper telescope is not known here/)
    const stacked = [{ id: 'frameStack', options: { frames: 4 } }]
    assert.match(refusal({ wrappers: stacked }).message, /shape \[4\], and here they have shape \[16\]/)
    assert.match(refusal({ averaging: { ...averaging, strategy: 'telepathy' } }).message, /strategy telepathy is not known here/)
    assert.match(refusal({ averaging: { ...averaging, codec: 'f64' } }).message, /codec f64 is not known here/)
    assert.match(
      refusal({ experience: { share: 0.1 } }).message,
      /its experience cannot be shared here: .* apex, impala and sac only; \S+ learns/,
    )
    assert.match(refusal({ experience: { share: 0.5 } }).message, /a share of 0.5 of others' experience is over 0.2/)
    const heads = network.heads.map((head) => (head.name === 'logits' ? { ...head, size: 4 } : head))
    assert.match(refusal({ network: { ...network, heads } }).message, /size 4, and here they have size 2/)
    const gym = { ...environment, id: 'gym:CartPole-v1' }
    assert.equal(
      refusal({ environment: gym }).message,
      'Cannot take part in this run: environment gym:CartPole-v1 runs in Python, which a run of others may start here only with --allow-python.',
    )

    const own = { id: 'net', digest: 'ab'.repeat(32), weights: [{ name: 'logits/kernel', shape: [4, 2] }] }
    const theirs = { ...network, torso: [], heads: network.heads.map((head) => ({ ...head, layers: [] })), own }
    const wide = { ...theirs, heads: [{ ...theirs.heads[0]!, size: 1_000_000 }, theirs.heads[1]!] }
    const before = 'Cannot take part in this run: its network is'
    assert.equal(
      refusal({ network: theirs }).message,
      `${before} a model of module net (digest abababababab), which is missing here; name its file with --network.`,
    )
    const given = (version: string, engine: 'tfjs' | 'wasm' = 'tfjs') => ({ networkModule: { file: '/net.ts', version }, engine })
    assert.equal(
      refusal({ network: theirs }, GIB, false, given('cd'.repeat(32))).message,
      `${before} a model of module net (digest abababababab) there, and the file of --network differs here (digest cdcdcdcdcdcd).`,
    )
    assert.equal(
      refusal({ network: theirs }, GIB, false, given(own.digest, 'wasm')).message,
      `${before} a model of module net (digest abababababab), which needs --engine tfjs.`,
    )
    // A release on Windows digested the file with its CRLF.
    const file = join(scratchFolder(), 'net.ts')
    writeFileSync(file, 'a\n')
    const released = { ...theirs, own: { ...own, digest: sha256Hex(Buffer.from('a\r\n')) } }
    assert.match(
      refusal({ network: released }, GIB, false, { networkModule: { file, version: own.digest }, engine: 'wasm' }).message,
      /which needs --engine tfjs\.$/,
    )
    assert.match(
      refusal({ network: wide }, GIB, false, given(own.digest)).message,
      /: its actions have size 1000000, and here they have size 2\.$/,
    )
    assert.equal(
      refusal({}, GIB, false, given(own.digest)).message,
      `${before} made of built-in layers there and the module of --network here; leave --network out.`,
    )
    assert.match(refusal({}, 1_000).message, /parameters need about .* --max-memory allows/)
  })

  test('a module that is missing, another one, or changed is told with the way on', () => {
    const own = (version: string) => ({ environment: { id: 'CartPole-v1', version, options: { length: 2 } } })
    const module = { file: '/home/me/task.ts', version: manifest.environment.version }
    const joining = { run: { join: ['127.0.0.1:4001'] }, modules: [module] }
    const before = 'Cannot take part in this run:'
    assert.equal(
      refusal({ environment: { ...manifest.environment, id: 'Foo-v0' } }, GIB, false, joining).message,
      `${before} it trains Foo-v0, and /home/me/task.ts is another environment; name the run's: \`grapevine join 127.0.0.1:4001 --env MODULE\`.`,
    )
    assert.equal(
      refusal({ environment: { ...manifest.environment, id: 'Foo-v0' } }, GIB, false, { ...joining, modules: [] }).message,
      `${before} environment Foo-v0 is not registered here (a custom environment needs --env MODULE): \`grapevine join 127.0.0.1:4001 --env MODULE\`.`,
    )
    assert.equal(
      refusal(own('99'), GIB, false, joining).message,
      `${before} environment CartPole-v1 is version 99 there and 1 here: /home/me/task.ts, or a file that it imports, is not the one of this run; get theirs.`,
    )
    assert.throws(
      () => checkCompatible({ ...manifest, ...own('99') }, { ...settings, run: { resume: true }, modules: [module], dataDir: 'run' }, true),
      {
        message: `${before} /home/me/task.ts, or a file that it imports, has changed since this run was created; put it back, or begin a new run with what this one learned: \`grapevine start --env /home/me/task.ts --algo ppo --set env.length=2 --init-from run --data-dir run-2\`.`,
      },
    )
  })

  test('what a manifest says of Python is compared with what a person typed here, and neither imported nor followed', () => {
    const gym = { id: 'gym:Hopper-v5', version: '1', options: {} }
    // Without a Python that could be started, nothing can have been asked of it.
    const joining = (environment: Manifest['environment'], typed: Record<string, unknown> = {}) =>
      refusal({ environment }, GIB, true, {
        environmentOptions: { python: '/nowhere/python3', ...typed },
        run: { join: ['127.0.0.1:4001'] },
      }).message
    const before = 'Cannot take part in this run:'
    assert.match(joining({ ...gym, id: 'gym:os:X-v0' }), /gym:os:X-v0 is not registered here/)
    assert.equal(
      joining({ ...gym, options: { xml_file: '/etc/passwd' } }),
      `${before} xml_file of gym:Hopper-v5 must be given here: the arguments of a run are compared, and not followed; if you have it, and trust it, name it yourself: \`grapevine join 127.0.0.1:4001 --env gym:Hopper-v5 --set env.xml_file=VALUE\`.`,
    )
    assert.equal(
      joining({ ...gym, options: { xml_file: '/etc/passwd' } }, { xml_file: '/home/robot.xml' }),
      `${before} option env.xml_file is private text here and was another text in training; give the environment as the run has it.`,
    )
    assert.match(joining(gym, { arms: 2 }), /env\.arms is 2 here and was not set/)
    const own = { id: 'gym:Level-v0', version: 'gym:levels:Level-v0 levels-1.2', options: { level: 3, map: 'sha256:0123456789abcdef' } }
    const paste = 'if you have it, and trust it, name it yourself: `grapevine join 127.0.0.1:4001'
    assert.equal(
      joining(own),
      `${before} its environment gym:Level-v0 is a custom one of the run's creator; ${paste} --env gym:levels:Level-v0 --set env.level=3 --set env.map=FILE\`.`,
    )
    assert.match(joining({ ...own, version: 'gym:$(rm) 1' }), /--env TASK --set/)
    const resumed = refusal({ environment: own }, GIB, true, { environmentOptions: {}, run: { resume: true } }, true).message
    assert.match(
      resumed,
      /is a custom one, and a run does not store its code; name it again: `grapevine start --resume --env gym:levels:Level-v0 --set/,
    )
    // Another file of the same name.
    nameTask({ file: '/home/me/walk.py', version: './walk.py 00112233' })
    const walk = { id: 'gym:walk-v0', version: './walk.py 44556677', options: {} }
    assert.equal(joining(walk), `${before} environment gym:walk-v0 is version ./walk.py 44556677 there and ./walk.py 00112233 here.`)
    // What is left goes on to Python, which is not there; what others say of it is not followed.
    const plain = { ...gym, options: { python: '/tmp/evil', processes: 3, xml_file: 'hopper', maxEpisodeSteps: 5 } }
    assert.match(joining(plain), /gym:Hopper-v5 needs Python, but there is no command "\/nowhere\/python3" here/)
    assert.match(joining({ ...walk, version: './walk.py 00112233', options: { level: 3 } }), /level of gym:walk-v0 must be given here/)
  })
})
