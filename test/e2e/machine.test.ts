/** A peer uses its machine: real daemons choose their workers. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { TestDaemon } from '../support/daemon.ts'
import { processTree, residentBytes } from '../support/process-tree.ts'
import { scratchFolder } from '../support/scratch.ts'

const PATIENCE_MS = 180_000
const COURIER = ['--env', join(import.meta.dirname, '../support/courier/courier.py')]
const DRAWING = ['--env', join(import.meta.dirname, '../envs/bridge/workers.py')]
const COMPUTING = ['--env', join(import.meta.dirname, '../../scripts/bench/machines/computing.ts')]
/** Its batches are too small for engine threads, which a summary would mention. */
const CLASSIC = ['--preset', 'classic']

async function started(context: TestContext, words: readonly string[], dataDir = scratchFolder()) {
  const daemon = TestDaemon.spawn(context, [...words, '--no-http'], { stepsPerSecond: null, dataDir })
  const { machine, addresses } = await daemon.event('listening', PATIENCE_MS)
  return { daemon, machine: machine!, address: addresses[0]! }
}

test('a module that computes gets a thread for each core, on a joiner too, unless --actors says otherwise', async (context) => {
  const creator = await started(context, ['start', ...COMPUTING, ...CLASSIC, '--actors', '0', '--wait-for-peers', '2'])
  assert.match(creator.machine.summary, /^8 environments \([\d.]+ ms a step\) in the learner's thread, on 1 of /)
  const { daemon, machine } = await started(context, ['join', creator.address, ...COMPUTING, '--cores', '2'])
  assert.match(
    machine.summary,
    /^8 environments \([\d.]+ ms a step\) in 2 shards, on 2 of 2 cores; the speed is limited by 2 cores \(--cores\)$/,
  )
  await daemon.status(PATIENCE_MS, ({ episodes }) => episodes > 0)
})

test('--cores is believed, Ctrl-C leaves a checkpoint, and little memory gives fewer shards and says so', async (context) => {
  const { daemon, machine } = await started(context, ['start', ...COMPUTING, '--algo', 'ppo', '--cores', '4', '--until', 'total=1M'])
  assert.match(machine.summary, / in 4 shards, on 4 of 4 cores; /)
  const { updates } = await daemon.status(PATIENCE_MS, (status) => status.updates > 0)
  daemon.signal('SIGINT')
  assert.equal((await daemon.ended).code, 0)

  const resumed = await started(context, ['start', '--resume', ...COMPUTING, '--cores', '64', '--max-memory', '700MiB'], daemon.dataDir)
  assert.ok(resumed.machine.workers < 10, resumed.machine.summary)
  assert.match(resumed.machine.summary, /of 64 cores; the speed is limited by the memory/)
  assert.ok((await resumed.daemon.status(PATIENCE_MS)).updates >= updates)
})

describe('in Python', { skip: withoutGymnasium() }, () => {
  test('courier gets more processes than cores and stays below 1 GB, learns, and resumes with fewer', async (context) => {
    const { daemon, machine } = await started(context, ['start', ...COURIER, '--cores', '2', '--seed', '1', '--threshold', '0.8'])
    assert.ok(machine.workers >= 5, machine.summary)
    await daemon.event('solved', PATIENCE_MS)
    const pythons = processTree(daemon.pid).filter(({ command }) => command.includes('bridge.py'))
    const templates = process.platform === 'linux' ? 1 : 0
    // The baselines play early, in the processes that the plan allows for evaluations.
    const evaluating = pythons.length - machine.workers - templates
    assert.ok(evaluating >= 0 && evaluating <= (machine.evaluationWorkers ?? machine.workers), `${evaluating} further processes`)
    assert.ok(residentBytes(daemon.pid) < 1e9, `${residentBytes(daemon.pid)} bytes`)
    assert.deepEqual((await daemon.status(PATIENCE_MS)).machine, machine)
    assert.equal(await daemon.terminate(), 0)
    // The steps at `solved` may include an unfinished rollout, which a stop drops.
    const { steps } = daemon.all('stopped')[0]!

    const resumed = await started(context, ['start', '--resume', ...COURIER, '--set', 'env.processes=2'], daemon.dataDir)
    assert.deepEqual([resumed.machine.workers, resumed.machine.environments], [2, 8])
    const { updates } = await resumed.daemon.status(PATIENCE_MS)
    assert.ok((await resumed.daemon.status(PATIENCE_MS, (status) => status.updates > updates)).steps > steps)
  })

  test('--deterministic gives the same run with any number of workers, also where chance is global', async (context) => {
    const outcome = async (processes: number) => {
      const short = ['--set', 'rolloutLength=16', '--until', 'steps=512', '--set', `env.processes=${processes}`]
      const { daemon, machine } = await started(context, ['start', ...DRAWING, '--deterministic', ...short])
      await daemon.ended
      const { steps, episodes, returnMean } = daemon.all('stats').at(-1)!
      assert.deepEqual([machine.workers, steps, typeof returnMean], [processes, 512, 'number'])
      return { episodes, returnMean }
    }
    const [one, three] = await Promise.all([outcome(1), outcome(3)])
    assert.deepEqual(three, one)
  })

  test('an environment that cannot be in two processes trains in one, and says so', async (context) => {
    const own = ['--set', 'env.step_s=0.001', '--set', `env.lock=${join(scratchFolder(), 'lock')}`, '--set', 'environments=2']
    const { daemon, machine } = await started(context, ['start', ...DRAWING, ...CLASSIC, ...own])
    assert.match(
      machine.summary,
      /^2 environments .* in 1 Python process, on 1 of \d+ cores?; the speed is limited by the environment, which failed/,
    )
    await daemon.status(PATIENCE_MS, ({ episodes }) => episodes > 0)
  })
})
