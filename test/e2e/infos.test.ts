/** Metrics from `info` across threads and processes, in everything that shows them, and `--until success`. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { createPeer } from '../../src/index.ts'
import type { MachineUse } from '../../src/ports/machine.ts'
import { grapevine } from '../cli/spawn.ts'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { TestDaemon } from '../support/daemon.ts'
import { faultyModule } from '../support/faulty.ts'
import { parsePrometheus } from '../support/prometheus.ts'
import { assertSameEpisodes, scoredModule, scoredSettings } from '../support/scored.ts'
import { scratchFolder } from '../support/scratch.ts'

const DEADLINE_MS = 90_000

const ECHO = `
import gymnasium as gym, numpy as np
class Echo(gym.Env):
    observation_space = gym.spaces.Dict({"observation": gym.spaces.Box(-np.inf, np.inf, (1,), np.float64), "achieved_goal": gym.spaces.Box(-np.inf, np.inf, (1,), np.float64), "desired_goal": gym.spaces.Box(-np.inf, np.inf, (1,), np.float64)})
    action_space = gym.spaces.Discrete(2)
    def __init__(self):
        self.obs = {k: np.zeros(1) for k in self.observation_space}
    def draw(self):
        self.obs["desired_goal"][:] = 5000 + 100 * self.np_random.integers(2)
        return self.obs
    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed); self.t = self.hits = 0
        return self.draw(), {}
    def step(self, a):
        hit = a == (self.obs["desired_goal"] > 5050)   # array of shape (1,)
        self.t += 1; self.hits += int(hit[0])
        r = [hit.astype(np.float32), np.array(float(hit[0])), np.int64(hit[0]), hit[0]][self.t % 4]
        return self.draw(), r, np.array([self.t >= 10]), np.False_, {"is_success": self.hits >= 9, "profit": self.hits * 2.5}
`

function written(name: string, text: string): string {
  const path = join(scratchFolder(), name)
  writeFileSync(path, text)
  return path
}

test('actor threads and worker threads keep each info with its episode', async () => {
  for (const algorithm of ['a3c', 'apex', 'impala']) await assertSameEpisodes(scoredSettings(algorithm, {}, 2), algorithm)
  const settings = { ...scoredSettings('a2c'), deterministic: false, machine: { workers: 2 } as MachineUse }
  await assertSameEpisodes(settings, 'lanes')
  await assertSameEpisodes({ ...settings, wrappers: [{ id: 'timeLimit', options: { steps: 2 } }] }, 'timeLimit')
})

test('an environment in Python trains until a success rate, which CSV and eval tell', { skip: withoutGymnasium() }, async () => {
  const [env, home] = [written('echo.py', ECHO), scratchFolder()]
  const folder = join(home, 'run')
  const until = ['--until', 'success=0.9,steps=200k']
  const run = await grapevine(['start', '--env', env, ...until, '--metrics', 'csv', '--seed', '1', '--no-http', '--data-dir', folder], home)
  assert.equal(run.code, 0, run.out + run.err)
  assert.match(
    run.out,
    /success rate [\d.]+%, profit [\d.]+ \(sum [\d.]+\), 0 other peers\nThe policy has learned.*\n.*reached the success rate.*\nNext: .*\nthis peer stopped after [\d,]+ steps \(success\)\n$/,
  )
  const csv = readdirSync(join(folder, 'metrics'), { recursive: true, encoding: 'utf8' }).find((name) => name.endsWith('.csv'))
  const [header, ...rows] = readFileSync(join(folder, 'metrics', csv!), 'utf8')
    .trim()
    .split('\n')
    .map((row) => row.split(','))
  assert.ok(rows.some((row) => Number(row[header!.indexOf('rollout/success_rate')]) >= 0.9) && header!.includes('info/profit'))
  assert.ok(header!.includes('info_sum/profit'))
  const { returns, mean, successRate, info } = JSON.parse((await grapevine(['eval', folder, '--env', env, '--json'], home)).out)
  assert.equal(successRate, returns.filter((hits: number) => hits >= 9).length / 100)
  assert.ok(Math.abs(info.profit - 2.5 * mean) < 1e-9)
  const { out } = await grapevine(['eval', folder, '--env', env, '--of', 'swarm'], home)
  assert.match(
    out,
    /RETURN +SUCCESS +POLICY\n.* [\d.]+% .*\n.*; success rate [\d.]+%\n {2}info\/profit [\d.]+ \(in the last step\), [\d.]+ \(summed over the episode\)\n(The episodes are too few.*\n)?$/,
  )
})

test('any key is text in status, curves, Prometheus and evaluations, and another limit exits with code 4', async (context) => {
  const extra = { '<script>"a",\\b\n\u001b[2J': 3, is_success: false }
  const name = '<script>"a",\\b  [2J'
  const module = `import { make as scored } from ${JSON.stringify(scoredModule.file)}\nexport const make = () => scored({ extra: ${JSON.stringify(extra)} })`
  const start = ['start', '--env', written('hostile.ts', module)]
  const daemon = TestDaemon.spawn(context, [...start, '--eval-every', '2000', '--http', '127.0.0.1:0'])
  const { http } = await daemon.event('listening', DEADLINE_MS)
  const stats = await daemon.event('stats', DEADLINE_MS, ({ info }) => info !== undefined)
  const [status, metrics, curves] = await Promise.all([
    daemon.status(DEADLINE_MS),
    fetch(new URL('/metrics', http!)).then((response) => response.text()),
    fetch(new URL('/api/curves', http!)).then((response) => response.text()),
  ])
  const evaluation = await daemon.event('evaluation', DEADLINE_MS)
  for (const { successRate, info } of [stats, status, evaluation]) assert.deepEqual([successRate, info![name]], [0, 3])
  const { samples } = parsePrometheus(metrics).get('grapevine_training')!
  const values = Object.fromEntries(samples.map(({ labels, value }) => [JSON.parse(`"${labels.name}"`), value]))
  assert.deepEqual([values['rollout/success_rate'], values[`info/${name}`]], [0, 3])
  assert.ok(curves.includes(`${JSON.stringify(`info/${name}`)}:3`))
  await daemon.kill()
  assert.equal((await TestDaemon.spawn(context, [...start, '--until', 'success=0.5,steps=2000', '--no-http']).ended).code, 4)
})

test('until success ends with an error, and a checkpoint, where no episode has is_success', async (context) => {
  const daemon = TestDaemon.spawn(context, ['start', '--env', faultyModule.file, '--until', 'success=0.9', '--no-http'])
  const { code, message } = await daemon.event('error', DEADLINE_MS)
  assert.deepEqual([code, (await daemon.ended).code], ['no_success', 2])
  assert.match(message, /needs is_success in the last info of an episode, and none of 100 episodes had it; let the last step/)
  assert.equal(daemon.events.at(-3)?.event, 'checkpoint')
})

test('an agent gives its info with the end of an episode', async (context) => {
  const peer = createPeer({ dataDir: scratchFolder(), until: 'success=1', set: { rolloutLength: 64 } })
  context.after(() => peer.stop())
  const agent = peer.agent({ observationSpace: { kind: 'box', shape: [1], low: -1, high: 1 }, actionSpace: { kind: 'discrete', n: 2 } })
  await peer.start()
  const stats = Promise.withResolvers<unknown>()
  peer.on('stats', ({ successRate, info }) => successRate === 1 && stats.resolve(info))
  let reason = ''
  void peer.finished.then((finished) => ({ reason } = finished))
  while (reason === '') {
    agent.act([0])
    agent.end({ info: { is_success: true, level: 2 } })
    await new Promise((resolve) => setImmediate(resolve))
  }
  assert.deepEqual([reason, await stats.promise], ['success', { level: 2 }])
})
