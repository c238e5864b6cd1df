/**
 * The seconds of the export that `--detach` prints, for four hosts and a Python environment that waits 10 ms in each step. The hosts are
 * folders behind a stand-in for ssh (Linux). The run has `finished` or was `stopped`; on the side `apart`, no two hosts share a policy.
 */
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { FakeHosts } from '../../test/support/hosts.ts'
import type { Run, Study } from './runner/study.ts'

const PROGRAM = join(import.meta.dirname, '../../src/cli/grapevine.cjs')
const HOSTS = ['a', 'b', 'c', 'd']
const TRAINING_MINUTES = 0.5

const SLOW = `import time
import gymnasium

class Slow(gymnasium.Env):
    observation_space = action_space = gymnasium.spaces.Discrete(2)

    def reset(self, seed=None, options=None):
        super().reset(seed=seed)
        self.steps, self.side = 0, int(self.np_random.integers(2))
        return self.side, {}

    def step(self, action):
        time.sleep(0.01)
        reward = float(action == self.side)
        self.steps, self.side = self.steps + 1, int(self.np_random.integers(2))
        return self.side, reward, self.steps == 50, False, {}
`

interface MorningRun extends Run {
  readonly isStopped: boolean
  readonly words: string
}

export const study: Study<MorningRun> = {
  setup: {},
  tasks: { finished: { isStopped: false }, stopped: { isStopped: true } },
  sides: { together: { words: '' }, apart: { words: '--strategy none' } },
  seeds: { first: 1, count: 3 },
  figure: { name: 'seconds', better: 'lower' },
  async measure({ seed, isStopped, words }) {
    let remove = (): void => undefined
    const hosts = new FakeHosts({
      after(hook) {
        remove = hook as () => void
      },
    })
    try {
      for (const name of HOSTS) hosts.add(name)
      const cwd = hosts.add('laptop')
      writeFileSync(join(cwd, 'slow.py'), SLOW)
      const env = { ...process.env, HOME: cwd, GRAPEVINE_SSH: hosts.ssh }
      const grapevine = async (line: string): Promise<string> =>
        (await promisify(execFile)('sh', ['-c', `"$0" "$1" ${line}`, process.execPath, PROGRAM], { cwd, env })).stdout
      const task = `--env ./slow.py --seed ${seed} --set maxStepsPerSecond=300 --until minutes=${isStopped ? 10 : TRAINING_MINUTES}`
      const said = await grapevine(`start ${task} ${words} --hosts ${HOSTS} --detach --listen 127.0.0.1:0 --no-http --data-dir run`)
      if (isStopped) await sleep(60_000 * TRAINING_MINUTES)
      await grapevine(`${isStopped ? 'stop --all' : 'status --watch'} --data-dir run`)
      const beganMs = performance.now()
      const { evaluation, notes } = JSON.parse(await grapevine(`${/^ *policy: .*? (export .*)$/m.exec(said)![1]} --json`))
      if (notes !== undefined) throw new Error(notes.join(' '))
      return { figures: { seconds: (performance.now() - beganMs) / 1_000, episodes: evaluation?.episodes ?? 0 } }
    } finally {
      remove()
    }
  },
}
