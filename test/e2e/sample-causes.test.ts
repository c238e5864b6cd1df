/** Ten ways in which a machine can differ, of which the sources know none. Each is named on the joiner, which leaves, and on the run's creator. */
import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { test } from 'node:test'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { TestDaemon } from '../support/daemon.ts'
import { program } from '../support/hosts.ts'
import { scratchFolder } from '../support/scratch.ts'

const DEADLINE_MS = 120_000
const skip = process.platform === 'linux' ? withoutGymnasium() : 'needs a POSIX shell'

/** A new folder with these executable files. */
function folderWith(files: Readonly<Record<string, string>>): string {
  const folder = scratchFolder()
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    program(join(folder, name), text)
  }
  return folder
}

const afterShell = (command: string) => ({ before: ['sh', '-c', `${command}; exec "$@"`, 'sh'] })
const installed = (rate: number) => ({
  PYTHONPATH: folderWith({ 'tariffs.py': `RATE = ${rate}`, [`tariffs-${rate}.dist-info/RECORD`]: '' }),
})
const solver = (result: number) => ({ PATH: folderWith({ solver: `#!/bin/sh\necho ${result}` }) + delimiter + process.env.PATH })

/** For each cause: what the environment observes, and what the joiner has otherwise. */
const CAUSES: Readonly<Record<string, readonly [string, { env?: NodeJS.ProcessEnv; before?: string[] }]>> = {
  'a file in the home folder': ['(Path.home() / ".plantrc").exists()', { env: { HOME: folderWith({ '.plantrc': '' }) } }],
  'another version of a package': ['tariffs.RATE', { env: installed(2) }],
  'a locale': ['len(locale.nl_langinfo(locale.CODESET))', { env: { LC_ALL: 'C' } }],
  'a time zone': ['time.localtime(0).tm_hour', { env: { TZ: 'JST-9' } }],
  'another program on the path': ['int(subprocess.check_output("solver"))', { env: solver(2) }],
  'assertions that are turned off': ['__debug__', { env: { PYTHONOPTIMIZE: '1' } }],
  'the name of the user': ['len(getpass.getuser())', { env: { LOGNAME: 'someone-else' } }],
  'the permissions of new files': ['(mask := os.umask(0o22), os.umask(mask))[0]', afterShell('umask 077')],
  'a limit on open files': ['resource.getrlimit(resource.RLIMIT_NOFILE)[1] < 1000', afterShell('ulimit -n 900')],
  'a file left in the temporary folder': [
    '(Path(tempfile.gettempdir()) / "cached").exists()',
    { env: { TMPDIR: folderWith({ cached: '' }) } },
  ],
}

const PLANT = `import getpass, locale, os, resource, subprocess, tempfile, time
from pathlib import Path
import gymnasium as gym, numpy as np, tariffs
class Plant(gym.Env):
    observation_space, action_space = gym.spaces.Box(0, 1000, (10,)), gym.spaces.Discrete(2)
    def __init__(self):
        self.seen = np.float32([${Object.values(CAUSES).map(([observed]) => observed)}])
    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        return self.seen.copy(), {}
    def step(self, action):
        return self.seen.copy(), float(action), True, False, {}
`

test('each cause is named by its element, and an equal joiner is not accused', { skip }, async (context) => {
  const cwd = scratchFolder()
  writeFileSync(join(cwd, 'plant.py'), PLANT)
  const env = {
    HOME: scratchFolder(),
    TMPDIR: scratchFolder(),
    ...installed(1),
    ...solver(1),
    LC_ALL: 'C.UTF-8',
    TZ: 'UTC0',
    LOGNAME: 'me',
  }
  const local = ['--env', './plant.py', '--listen', '127.0.0.1:0', '--no-http', '--cores', '1', '--eval-every', '0']
  const creator = TestDaemon.spawn(context, ['start', ...local], { cwd, env, stepsPerSecond: 100, ...afterShell('umask 022') })
  const { addresses } = await creator.event('listening', DEADLINE_MS)
  const joined = async (name: string, other: (typeof CAUSES)[string][1]) => {
    const args = ['join', addresses[0]!, ...local, '--peer-name', name, '--until', 'steps=1']
    const joiner = TestDaemon.spawn(context, args, {
      cwd,
      stepsPerSecond: 100,
      ...afterShell('umask 022'),
      ...other,
      env: { ...env, ...other.env },
    })
    const { code } = await joiner.ended
    return { code, said: JSON.stringify([joiner.all('error'), joiner.log]) }
  }
  const equal = await joined('equal', {})
  assert.equal(equal.code, 0, equal.said)
  for (const [element, [cause, [, other]]] of Object.entries(CAUSES).entries()) {
    const value = `first observation\\[${element}\\] in episode 1 is \\d+ t?here and \\d+ where`
    const { code, said } = await joined(`joiner-${element}`, other)
    assert.match(`${code} ${said}`, new RegExp(`^2 .*on this peer .* ${value}`), cause)
    await creator.event('warning', DEADLINE_MS, ({ message }) => new RegExp(`joiner-${element}\\b.* ${value}`).test(message))
  }
  assert.equal(creator.all('warning').filter(({ code }) => code === 'peer_differs').length, 10)
})
