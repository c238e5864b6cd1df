/**
 * What `simulate` ends with and what `start --dry-run` prints, for each algorithm, sharing mode and kind of environment, as recorded in
 * recorded.test.ts.snapshot. A change that is meant to alter them records again with --test-update-snapshots, and its commit says why.
 */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { snapshot, test } from 'node:test'
import { said } from '../cli/fake.ts'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { scratchFolder } from '../support/scratch.ts'

const root = join(import.meta.dirname, '../..')
const folder = scratchFolder()
snapshot.setDefaultSnapshotSerializers([(value) => JSON.stringify(value)])

const agent = join(folder, 'agent.json')
writeFileSync(
  agent,
  JSON.stringify({
    id: 'Driven-v0',
    observationSpace: { kind: 'box', shape: [2], low: -1, high: 1 },
    actionSpace: { kind: 'discrete', n: 2 },
  }),
)
const FILES: Readonly<Record<string, string>> = {
  MODULE: join(root, 'scripts/examples/my-env.ts'),
  MASKED: join(root, 'test/support/tic-tac-toe.ts'),
  PYTHON: join(root, 'scripts/examples/my_env.py'),
  AGENT: agent,
}

const REPLAY = '--set learningStarts=64 --set batchSize=32 --set layers=16'
const SHORT = '--set rolloutLength=16'
const CASES = [
  '--algo a2c',
  '--algo a3c',
  '--algo impala',
  '--algo ppo',
  `--algo apex ${REPLAY}`,
  `--algo sac --env Pendulum-v1 ${REPLAY}`,
  `--algo ppo --env Pendulum-v1 ${SHORT}`,
  '--algo a2c --set optimiser=adam --set learningRate=0.0001 --moments averaged',
  `--algo ppo --set memory=8 ${SHORT}`,
  '--algo impala --set memory=8',
  `--algo ppo --env Spread-v0 ${SHORT}`,
  '--algo a2c --env MinAtar/Breakout-v0',
  '--algo impala --share-experience 0.2',
  `--algo apex --share-experience 0.2 ${REPLAY}`,
  `--algo sac --env Pendulum-v1 --share-experience 0.2 ${REPLAY}`,
  `--algo apex --share-experience all ${REPLAY}`,
  `--algo sac --env Pendulum-v1 --share-experience all ${REPLAY}`,
  `--algo ppo --env MODULE --set maxStepsPerSecond=100 ${SHORT}`,
  `--algo ppo --env MODULE --share-experience none --set shrink=4 ${SHORT}`,
  `--algo ppo --env MASKED --share-experience none ${SHORT}`,
  `--algo apex --env MASKED ${REPLAY}`,
  `--algo ppo --env PYTHON --share-experience none ${SHORT}`,
  '--algo a2c --env gym:CartPole-v1',
]

/** What follows from the machine, as the reasons for the algorithm and the cooperation may. */
const LOCAL = ['cores', 'chosen', 'threads', 'actors', 'memoryLimitBytes', 'cooperation', 'choice', 'machine']

async function lastLine(words: string) {
  // The plain preset does not follow the general defaults of PPO and Ape-X, which learning/digests.test.ts records.
  const preset = /--algo (ppo|apex --env)/.test(words) ? ['--preset', 'classic'] : []
  const { code, out, err } = await said([...words.split(' ').map((word) => FILES[word] ?? word), ...preset])
  assert.equal(code, 0, err)
  const line = out.trimEnd().split('\n').at(-1)!.replaceAll(root, '').replaceAll(folder, '')
  return JSON.parse(line, (key, value) => (LOCAL.includes(key) ? undefined : value))
}

const skipOf = (words: string) => ({ skip: /PYTHON|gym:/.test(words) && withoutGymnasium() })

for (const words of [...CASES, '--algo ppo --env AGENT', '--algo ppo --env MODULE --expect 8 --share-experience none'])
  test(`start --dry-run ${words}`, skipOf(words), async (context) => {
    context.assert.snapshot(await lastLine(`start ${words} --seed 1 --dry-run --json`))
  })

for (const words of CASES)
  test(`simulate ${words}`, skipOf(words), async (context) => {
    const mode = / all|maxSteps/.test(words) ? '--mode free --latency 5ms' : '--mode lockstep'
    const { digest, bytes } = await lastLine(`simulate ${words} ${mode} --nodes 3 --rounds 3 --period 40 --json`)
    context.assert.snapshot({ digest, bytes })
  })
