/**
 * Training on Gymnasium's environments in Python: two daemons on one run, a Python child killed under them, and Pong from its memory.
 * Skipped, and said so, where python3 lacks Gymnasium; never in CI.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { startLearnerThread } from '../../src/platform/node/learner/learner-thread.ts'
import { children, remaining, withoutGymnasium } from '../envs/bridge/support.ts'
import { TestDaemon } from '../support/daemon.ts'
import { presetSettings } from '../support/preset-settings.ts'
import { scratchFolder } from '../support/scratch.ts'

/** A daemon that asks Python for the environment and starts it, on a busy machine of two cores that has never loaded Gymnasium before. */
const START_DEADLINE_MS = 90_000
/** Two statistics lines, or a mix. */
const HEAR_DEADLINE_MS = 60_000
const PONG_UPDATES = 40
/** With the new child, until statistics are told again. */
const MORE_UPDATES = 20

/** Of daemons whose steps take Python's time. */
const PACE = { stepsPerSecond: 500 }

/** Steps to a door as far away as a file says. */
const WALK = `
import gymnasium, numpy as np
class Walk(gymnasium.Env):
    observation_space = gymnasium.spaces.Box(0, 99, (1,), np.float32)
    action_space = gymnasium.spaces.Discrete(2)
    def __init__(self, level):
        self.door = int(open(level).read())
        print("the door is at", self.door)
    def reset(self, seed=None, options=None):
        super().reset(seed=seed)
        self.x = 0
        return np.array([0], np.float32), {}
    def step(self, action):
        self.x = max(0, self.x + 2 * int(action) - 1)
        return np.array([self.x], np.float32), -1.0, self.x == self.door, False, {}
`

/** Ids of the Python children of a daemon. */
function childrenOf(daemon: TestDaemon): number[] {
  const lines = execFileSync('ps', ['-A', '-o', 'pid=,ppid=,stat=,args='], { encoding: 'utf8' }).split('\n')
  const processes = lines.map((line) => /^\s*(\d+)\s+(\d+)\s+(\S+)\s+(.*)$/.exec(line)?.slice(1) ?? ['', '', '', ''])
  const own = processes.filter(([, , , args]) => args!.includes(daemon.dataDir)).map(([pid]) => pid)
  return processes
    .filter(([, parent, state, args]) => own.includes(parent) && !state!.startsWith('Z') && args!.includes('bridge.py'))
    .map(([pid]) => Number(pid))
}

describe('a run on Gymnasium', { skip: withoutGymnasium() }, () => {
  test('a joiner must allow Python; then both learn together, also after a child was killed, and leave nothing behind', async (context) => {
    const founder = TestDaemon.spawn(context, ['start', '--env', 'gym:CartPole-v1', '--seed', '1'], PACE)
    const [address] = (await founder.event('listening', START_DEADLINE_MS)).addresses
    assert.ok(address)

    const wary = TestDaemon.spawn(context, ['join', address])
    const joiner = TestDaemon.spawn(context, ['join', address, '--allow-python'], PACE)
    assert.match((await wary.event('error', START_DEADLINE_MS)).message, /gym:CartPole-v1 runs in Python, .* only with --allow-python/)
    assert.equal((await wary.ended).code, 3)
    await joiner.event('joined', START_DEADLINE_MS)
    await Promise.all([founder, joiner].map((daemon) => daemon.event('mix', HEAR_DEADLINE_MS)))

    const [child, ...others] = childrenOf(joiner)
    assert.ok(child !== undefined && others.length === 0)
    process.kill(child, 'SIGKILL')
    // A paced learner may report earlier updates before it next steps, and only then misses the child.
    await joiner.event('stats', HEAR_DEADLINE_MS, () => childrenOf(joiner).some((pid) => pid !== child), joiner.events.length)
    const since = joiner.events.length
    const { updates } = await joiner.event('stats', HEAR_DEADLINE_MS, () => true, since)
    await joiner.event('stats', HEAR_DEADLINE_MS, (stats) => stats.updates > updates, since)
    const [successor] = childrenOf(joiner)
    assert.ok(successor !== undefined && successor !== child)

    const left = [...childrenOf(founder), successor]
    assert.equal(left.length, 2)
    assert.deepEqual(await Promise.all([founder, joiner].map((daemon) => daemon.terminate())), [0, 0])
    assert.deepEqual(await remaining(left), [])
  })

  test('a task of one’s own in a file: who has it joins, and others are told the whole command, or that theirs differs', async (context) => {
    const path = scratchFolder()
    const [ours, theirs, level, harder] = ['walk.py', 'other/walk.py', 'level.txt', 'harder.txt'].map((name) => join(path, name)) as [
      string,
      string,
      string,
      string,
    ]
    mkdirSync(join(path, 'other'))
    writeFileSync(ours, WALK)
    writeFileSync(theirs, `${WALK}# changed\n`)
    writeFileSync(level, '5')
    writeFileSync(harder, '6')
    const args = (file: string, of = level) => ['--env', file, '--set', `env.level=${of}`]
    const founder = TestDaemon.spawn(context, ['start', ...args(ours), '--set', 'env.processes=2', '--wait-for-peers', '1'], PACE)
    const [address] = (await founder.event('listening', START_DEADLINE_MS)).addresses
    const refused = async (...flags: string[]) => {
      const daemon = TestDaemon.spawn(context, ['join', address!, ...flags])
      const { message } = await daemon.event('error', START_DEADLINE_MS)
      assert.equal((await daemon.ended).code, 3)
      return message
    }
    const [unnamed, changed, other] = await Promise.all([
      refused('--allow-python'),
      refused(...args(theirs)),
      refused(...args(ours, harder)),
    ])
    assert.match(changed, /gym:walk-v0 are not the same here: walk\.py differs from the run's copy; /)
    assert.match(other, /option env\.level is "sha256:\w{16}" here and was "sha256:\w{16}" in training/)
    const [, pasted = ''] = /gym:walk-v0 is a custom one of the run's creator; .*: `grapevine (.+)`\.$/.exec(unnamed) ?? []
    assert.match(pasted, new RegExp(`^join ${address} .*--set env.level=FILE --data-dir \\S+ --allow-python .*--env ./walk.py$`))
    const words = pasted.replace('./walk.py', ours).replace('FILE', level).split(' ')
    const joiner = TestDaemon.spawn(context, [...words, '--wait-for-peers', '1'], PACE)
    await joiner.event('joined', START_DEADLINE_MS)
    await Promise.all([founder, joiner].map((daemon) => daemon.event('mix', HEAR_DEADLINE_MS)))
    // What Python prints passes through the learner's thread, so it shows after a rollout at the earliest.
    await Promise.all([founder, joiner].map((daemon) => daemon.status(START_DEADLINE_MS, () => daemon.log.includes('the door is at 5'))))
    assert.deepEqual(await Promise.all([founder, joiner].map((daemon) => daemon.terminate())), [0, 0])
  })

  test('Pong learns from its memory, and a restart is among its statistics', async () => {
    const environment = { id: 'gym:ALE/Pong-v5', options: { obs_type: 'ram', processes: 2 } }
    const learner = await startLearnerThread(presetSettings('a2c', environment.id, { environment, deterministic: false }))
    try {
      const before = (await learner.snapshot()).parameters.slice()
      await learner.run()
      const { updates, steps } = await learner.reach(PONG_UPDATES)
      assert.ok(updates >= PONG_UPDATES && steps >= PONG_UPDATES)
      process.kill(children()[0]!, 'SIGKILL')
      const { statistics } = await learner.reach(updates + MORE_UPDATES)
      assert.equal(statistics['environment/restarts'], 1)
      const { parameters } = await learner.snapshot()
      assert.ok(parameters.every(Number.isFinite))
      assert.notDeepEqual(parameters, before)
    } finally {
      await learner.stop()
    }
    assert.deepEqual(await remaining(children()), [])
  })
})
