/** A folder whose newest run is untrained, as after a `start` that lacked `--resume`. */

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { loadPolicy } from '../../src/index.ts'
import { said } from '../cli/fake.ts'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { TestDaemon } from '../support/daemon.ts'
import { scratchFolder } from '../support/scratch.ts'
import { ROOT } from '../support/tiers.ts'

const DEADLINE_MS = 60_000

test('no command guesses between a trained run and a newer one that was stopped at once, but a short run is taken', async (context) => {
  const [dataDir, out] = [scratchFolder(), join(scratchFolder(), 'out')]
  const start = (stepsPerSecond: number | null, ...flags: string[]) =>
    TestDaemon.spawn(context, ['start', '--no-http', '--cores', '1', ...flags], { dataDir, stepsPerSecond })
  const first = start(null, '--until', 'steps=4096')
  const trained = (await first.event('listening', DEADLINE_MS)).run.slice(0, 16)
  await first.ended
  const stray = start(5, '--wait-for-peers', '1')
  await stray.event('checkpoint', DEADLINE_MS)
  assert.equal(await stray.terminate(), 0)

  for (const [words, choice] of [
    [['export', dataDir, '--out', out], `--run ${trained}`],
    [['eval', dataDir], `--run ${trained}`],
    [['report', dataDir, '--out', out], `--run ${trained}`],
    [['start', '--no-http', '--resume', dataDir], `--resume ${trained} --data-dir ${dataDir}`],
    [['start', '--no-http', '--continue', '--data-dir', dataDir], `--resume ${trained} --data-dir ${dataDir}`],
    [['start', '--no-http', '--data-dir', scratchFolder(), '--init-from', dataDir], `best-${trained}.safetensors`],
  ] as const) {
    const { code, out: printed, err } = await said(words)
    assert.equal(code, 2, err)
    assert.ok((printed + err).includes(`${choice}  (CartPole-v1, 4,096 steps`), printed + err)
  }
  assert.ok(!existsSync(out))
  await assert.rejects(loadPolicy(dataDir), { code: 'usage', message: new RegExp(`run: '${trained}'`) })
  assert.equal((await loadPolicy(dataDir, { run: trained, of: 'self' })).facts.steps, 4_096)
  assert.equal((await said(['export', dataDir, '--run', trained, '--out', out])).code, 0)
  await context.test('in Python', { skip: withoutGymnasium() }, () => {
    const script = `import grapevine, sys\nprint(grapevine.load_policy(sys.argv[1], run="${trained}").facts["steps"])\ngrapevine.load_policy(sys.argv[1])`
    const env = { ...process.env, PYTHONPATH: join(ROOT, 'src/python') }
    const { stdout, stderr } = spawnSync(process.env.GRAPEVINE_PYTHON ?? 'python3', ['-c', script, dataDir], { env, encoding: 'utf8' })
    assert.equal(stdout, '4096\n', stderr)
    assert.match(stderr, new RegExp(`ValueError: .* holds 2 runs.*run="${trained}"`, 's'))
  })

  await start(null, '--until', 'steps=8').ended
  assert.ok((await loadPolicy(dataDir)).facts.steps < 4_096)
})
