/** A command that replaces a run creates the same settings, although the present command has repeated none of them. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { planRun } from '../../src/peer/joining/create.ts'
import { givenFlags, manifestFlags } from '../../src/settings/machines/run-flags.ts'
import { startOverWith, successorCommand } from '../../src/settings/machines/successor.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { seededRandom } from '../../src/util/random.ts'
import type { Manifest } from '../../src/wire/manifest.ts'

type Given = Record<string, unknown>

const settingsOf = (flags: Given) => resolveSettings({ command: 'start', addresses: [], flags, file: null, randomSeed: 1 })

function created(flags: Given) {
  const settings = settingsOf(flags)
  assert.ok('newRun' in settings.run)
  const manifest: Manifest = { ...planRun(settings.run.newRun, seededRandom(1), 'this peer'), initialDigest: '' }
  return { manifest, given: givenFlags(settings.run.newRun, settings) }
}

/** The flags of a printed command, split by a real shell. */
function flagsIn(command: string): Given {
  const words = execFileSync('sh', ['-c', `printf '%s\\0' ${command.replaceAll('`', '')}`], { encoding: 'utf8' })
    .split('\0')
    .slice(2, -1)
  const flags: Given = {}
  for (const [i, word] of words.entries()) {
    const value = words[i + 1]?.startsWith('--') === false ? words[i + 1] : true
    if (word === '--set') flags.set = [...((flags.set ?? []) as unknown[]), value]
    else if (word.startsWith('--')) flags[word.slice(2)] = value
  }
  return flags
}

const RUNS: Given[] = [
  { env: 'CartPole-v1', until: 'steps=5000', set: ['gamma=0.5', 'learning_rate=lin_1e-3', 'env.maxEpisodeSteps=50'] },
  { env: 'CartPole-v1', algo: 'ppo', preset: 'modern', until: 'steps=9000', seed: 7, set: ['gamma=0.99', 'batch_size=32', 'frameStack=2'] },
  { env: 'CartPole-v1', algo: 'a2c', preset: 'classic', strategy: 'pairwise', codec: 'f16', period: 4, name: 'my run', set: ['layers=8'] },
  { env: 'CartPole-v1', algo: 'apex', set: ['wrappers=normaliseObservations', 'n_envs=2'] },
  { env: 'CartPole-v1', algo: 'impala', cooperation: 'gossip', set: ['memory=8'] },
  { env: 'Pendulum-v1', algo: 'sac', until: 'minutes=2', set: ['tau=0.1'] },
  { env: 'CartPole-v1', algo: 'ppo', search: 'gamma=0.9..0.99', until: 'steps=9000' },
]

for (const flags of RUNS)
  for (const source of ['stored flags', 'manifest'])
    test(`from the ${source} of ${JSON.stringify(flags)}`, () => {
      const { manifest, given } = created(flags)
      const resumed = { ...settingsOf({ resume: 'run' }), runFlags: source === 'manifest' ? manifestFlags(manifest) : given }
      assert.deepEqual(created(flagsIn(startOverWith(resumed, manifest, 'run', {}))).manifest, manifest)
    })

test('a value that is advised or typed replaces that of the run, under any of its names', () => {
  const { manifest, given } = created({ algo: 'ppo', until: 'steps=100', set: ['ent_coef=0', 'gamma=0.5', 'finalLearningRate=0.001'] })
  const resumed = { ...settingsOf({ resume: 'run', until: 'steps=200', accept: ['environment_differs', 'hash_order'] }), runFlags: given }
  const advised = flagsIn(startOverWith(resumed, manifest, 'run', { entropyCoefficient: 0.02, learningRate: 0.0001 }))
  assert.deepEqual(advised.set, ['gamma=0.5', 'entropyCoefficient=0.02', 'learningRate=0.0001'])
  const { until, accept } = flagsIn(successorCommand(resumed, manifest, 'run'))
  assert.deepEqual([until, accept], ['steps=200', 'hash_order'])
})
