/** The number of peers for which a learner plans its machine. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { taskOf } from '../../src/launch/task.ts'
import { planRun } from '../../src/peer/joining/create.ts'
import { learnerSettings } from '../../src/peer/run/run.ts'
import { startPlanned } from '../../src/platform/node/learner/planned.ts'
import { situationOf } from '../../src/platform/node/learner/workload.ts'
import { defaultMemoryLimit } from '../../src/platform/node/memory-watchdog.ts'
import type { Variables } from '../../src/settings/machines/rendezvous.ts'
import { settingsIn } from '../../src/settings/printed.ts'
import { type PeerSettings, resolveSettings } from '../../src/settings/settings.ts'
import { GrapevineError } from '../../src/util/errors.ts'
import { seededRandom } from '../../src/util/random.ts'
import { scratchFolder } from '../support/scratch.ts'

const folder = scratchFolder()
const PPO = { env: 'Pendulum-v1', algo: 'ppo' }

function started(flags: Record<string, unknown>, variables: Variables = {}): PeerSettings {
  return resolveSettings({
    command: 'start',
    addresses: [],
    flags: { ...(!flags.resume && PPO), ...flags },
    file: null,
    randomSeed: 1,
    variables,
  })
}

function membersOf(settings: PeerSettings, { run }: PeerSettings = settings): number | undefined {
  assert.ok('newRun' in run)
  return learnerSettings(planRun(run.newRun, seededRandom(1), 'creator'), settings, 'self', false).members
}

test('a launcher and its peers plan for all that train', async () => {
  for (const [more, members] of [
    [{}, 4],
    [{ observe: true }, 3],
    [{ expect: 6 }, 6],
    [{ search: true }, undefined],
    [{ cooperation: 'gossip' }, undefined],
  ] as const) {
    const launcher = started({ hosts: 'localhost:3', ...more })
    const flags = (await taskOf(launcher, folder)).flags(undefined, false)
    const launched = resolveSettings({ command: 'join', addresses: ['127.0.0.1:4001'], flags, file: null, randomSeed: 1 })
    assert.deepEqual([membersOf(launcher), membersOf(launched, launcher)], [members, members])
  }
  assert.equal(membersOf(started({ resume: true, hosts: 'localhost:2' }), started({})), 3)
})

test("a rendezvous plans for the size of the scheduler's job", () => {
  const flags = { rendezvous: '127.0.0.1:4001' }
  const jobs = [{ WORLD_SIZE: '8', SLURM_STEP_NUM_TASKS: '2' }, { SLURM_STEP_NUM_TASKS: '5' }, { WORLD_SIZE: 'many' }]
  assert.deepEqual(
    jobs.map((job) => membersOf(started(flags, job))),
    [8, 5, undefined],
  )
  assert.equal(membersOf(started({}, { WORLD_SIZE: '8' })), undefined)
})

test('a saved dry run does not keep the count without its hosts', () => {
  const { hosts: _, ...settings } = started({ hosts: 'localhost:3' })
  assert.equal(started(Object(settingsIn({ settings }))).plannedPeers, undefined)
})

test("peers on one machine divide its memory, whoever starts them, and srun's interactive shell has all of it", async () => {
  const shareOf = async (flags: Record<string, unknown>, variables: Variables = {}) => {
    const settings = resolveSettings({ command: 'start', addresses: [], flags, file: null, randomSeed: 1, variables, cores: 16 })
    assert.ok('newRun' in settings.run)
    const { memoryBytes } = await situationOf(learnerSettings(planRun(settings.run.newRun, seededRandom(1), ''), settings, '', false), 1)
    return [settings.cores, defaultMemoryLimit() / 2 / memoryBytes]
  }
  const step = { SLURM_STEP_TASKS_PER_NODE: '8', SLURM_CPUS_ON_NODE: '16', SLURM_CPUS_PER_TASK: '2', SLURM_PROCID: '0' }
  const shell = { ...step, SLURM_PTY_PORT: '40000' }
  assert.deepEqual(await shareOf({ hosts: 'localhost:7' }), [2, 8])
  assert.deepEqual(await shareOf({ 'local-peers': 8, cores: 3 }), [3, 8])
  assert.deepEqual(await shareOf({}, step), [2, 8])
  assert.deepEqual(await shareOf({}, shell), [16, 1])
  assert.deepEqual(await shareOf({}, { ...shell, LOCAL_WORLD_SIZE: '2' }), [8, 2])
  assert.deepEqual(await shareOf({ rendezvous: '127.0.0.1:4001' }, shell), [2, 8])
})

test('a peer that is refused a thread starts again with the smallest plan', async () => {
  const settings = started({ preset: 'modern', cores: 16, until: 'total=1000M' })
  assert.ok('newRun' in settings.run)
  const plans: unknown[] = []
  const starting = startPlanned(learnerSettings(planRun(settings.run.newRun, seededRandom(1), ''), settings, '', false), ({ machine }) => {
    plans.push([machine!.workers, machine!.threads, machine!.reason])
    throw new GrapevineError('thread_limit', 'local', 'No thread.')
  })
  await assert.rejects(starting, { code: 'thread_limit' })
  assert.deepEqual(plans.slice(1), [[1, 1, 'threads']])
})
