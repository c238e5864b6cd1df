/** Files that NumPy and Minari wrote (test_demonstrations.py), as the daemon reads them. */

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync, rmSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { Demonstrations, spacesOf } from '../../src/daemon/demonstrations.ts'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import { MAX_FILE_BYTES } from '../../src/learn/demonstrations/limits.ts'
import { readEpisodes } from '../../src/learn/demonstrations/read.ts'
import { ownEnvironment } from '../../src/platform/node/preflight/own-environment.ts'
import { folderStorage } from '../../src/platform/node/storage.ts'
import type { Workers } from '../../src/ports/workers.ts'
import type { PeerSettings } from '../../src/settings/settings.ts'
import { decodeNpz } from '../../src/store/formats/npz.ts'
import { imports } from '../envs/bridge/support.ts'
import { observationsOf } from '../support/demonstrations.ts'
import { presetSettings } from '../support/preset-settings.ts'
import { scratchFolder } from '../support/scratch.ts'
import { runPython } from './support.ts'

const skip =
  process.env.CI === 'true' || imports('minari') ? false : 'python3 cannot import minari; install it with: pip install "minari[hdf5]"'

test('demonstrations from Python', { skip }, async (t) => {
  const folder = scratchFolder()
  const env = { GRAPEVINE_FILES: folder, MINARI_DATASETS_PATH: join(folder, 'minari') }
  await runPython('test_demonstrations', env)
  const [mixed, others] = [readFileSync(join(folder, 'mixed.npz')), readFileSync(join(folder, 'others.npz'))]
  const arrayOf = (name: string, bytes = others) => Array.from(decodeNpz(bytes, MAX_FILE_BYTES).get(name)!().data)
  const learner = presetSettings('apex', 'MountainCar-v0', {
    algorithm: { id: 'apex', hyperparameters: { demonstrationShare: 0.25 }, horizonSteps: 1 },
  })

  await t.test('.npz files are read in any layout, and never unpickled', () => {
    for (const name of ['half', 'big']) assert.deepEqual(arrayOf(name), [1, -2, 3, 4, 5, 6])
    assert.throws(() => arrayOf('objects'), /never unpickled/)
    assert.throws(() => arrayOf('rows', Buffer.from(others).fill(7, 500, 510)), /"rows" is damaged/)
    assert.throws(() => decodeNpz(mixed.subarray(0, -30), MAX_FILE_BYTES), /no .npz file/)
    assert.throws(() => decodeNpz(mixed, 1_000), /when unpacked, over the limit/)
  })

  await t.test("other libraries' objects give the same episodes", () => {
    const spaces = { observationSpace: boxSpace([2], 0, 9), actionSpace: boxSpace([1], 0, 4), masked: false }
    const forms = readdirSync(join(folder, 'forms'))
    assert.equal(forms.length, 6)
    for (const form of forms) {
      const arrays = decodeNpz(readFileSync(join(folder, 'forms', form, 'demonstrations.npz')), MAX_FILE_BYTES)
      const texts = readEpisodes(arrays, spaces, 2, { isReplayed: true, warn: assert.fail }).map(
        (episode) => `${observationsOf(episode, spaces.observationSpace.low.length).join('')} ${episode.actions} ${episode.terminated}`,
      )
      assert.deepEqual(texts.sort(), ['112233 3,3 true', '44556677 3,3,3 false', '8899 3 true'], form)
    }
  })

  await t.test("rows are the bridge's", async () => {
    const { id } = (await ownEnvironment(join(import.meta.dirname, 'mixed.py')))!
    const spaces = spacesOf({ ...learner, environment: { id, options: {} } })
    const episodes = readEpisodes(decodeNpz(mixed, MAX_FILE_BYTES), spaces, 1)
    assert.deepEqual(
      episodes.flatMap((episode) => [...observationsOf(episode, spaces.observationSpace.low.length)]),
      arrayOf('rows'),
    )
    assert.deepEqual([String(episodes[1]!.actions), episodes[1]!.masks!.join('')], ['1,1,1.5,1,1,1.5', '011110111101111'])
  })

  await t.test('a Minari dataset is cloned, and kept for a resume', async () => {
    const dataDir = join(folder, 'run')
    const words =
      'start --env MountainCar-v0 --algo apex --seed 1 --set layers=16 --demonstrations car/swing-v0 --until steps=1500 --no-http --json'
    const command = [join(import.meta.dirname, '../../src/cli/grapevine.cjs'), ...words.split(' '), '--data-dir', dataDir]
    const { status, stdout } = spawnSync(process.execPath, command, { env: { ...process.env, ...env }, encoding: 'utf8' })
    assert.equal(status, 0, stdout)
    const eventOf = (name: string) => JSON.parse(stdout.split('\n').find((line) => line.includes(`"event":"${name}"`))!)
    assert.ok(eventOf('cloned').returnMean > -135, stdout)

    const warnings: string[] = []
    const resumed = (demonstrations?: string) =>
      new Demonstrations({
        settings: { demonstrations } as PeerSettings,
        ports: { storage: folderStorage(dataDir), workers: {} as Workers },
        signal: t.signal,
        warn: (code) => warnings.push(code),
      }).forLearner(learner, eventOf('listening').run)
    assert.equal((await resumed()).demonstrations?.episodes.length, 3)
    await assert.rejects(resumed(join(folder, 'mixed.npz')), { code: 'demonstrations', message: /began with others/ })
    truncateSync(join(folder, 'mixed.npz'), MAX_FILE_BYTES + 1)
    await assert.rejects(resumed(join(folder, 'mixed.npz')), /over the limit/)
    await assert.rejects(resumed('missing.npz'), /there is no file missing.npz/)
    rmSync(join(dataDir, 'demonstrations'), { recursive: true })
    assert.deepEqual([await resumed(), warnings], [learner, ['demonstrations']])
  })
})
