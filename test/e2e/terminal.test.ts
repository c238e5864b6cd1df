/** Whoever closes the terminal of a peer asks it to leave. Python gives a terminal; without it the test is skipped, and says so. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { folderStorage } from '../../src/platform/node/storage.ts'
import { loadCheckpoint } from '../../src/store/checkpoints.ts'
import { imports } from '../envs/bridge/support.ts'
import { scratchFolder } from '../support/scratch.ts'

const LAUNCHER = join(import.meta.dirname, '../../src/cli/grapevine.cjs')
const skip = process.env.CI === 'true' || imports('pty') ? false : 'python3 cannot import pty, which gives a terminal'

/** Runs its arguments in a terminal, which it closes once they have told of steps; prints what was told and the exit code. */
const TERMINAL = `
import os, pty, re, sys
child, terminal = pty.fork()
if child == 0:
    os.execvp(sys.argv[1], sys.argv[1:])
seen = b''
while not (told := re.search(rb'([1-9][0-9,]*) steps ', seen)):
    seen += os.read(terminal, 4096)
os.close(terminal)
print(told[1].decode().replace(',', ''), os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))
`

test('a peer whose terminal is closed leaves with a checkpoint', { skip }, async () => {
  const dataDir = scratchFolder()
  const command = [process.execPath, LAUNCHER, 'start', '--no-http', '--data-dir', dataDir, '--set', 'maxStepsPerSecond=500']
  const { stdout } = await promisify(execFile)('python3', ['-c', TERMINAL, ...command, '--until', 'minutes=5'], {
    env: { ...process.env, NO_COLOR: '1' },
    timeout: 120_000,
  })
  const [told, exitCode] = stdout.trim().split(' ').map(Number)
  assert.equal(exitCode, 0)
  assert.equal(existsSync(join(dataDir, 'lock')), false)
  const { facts } = await loadCheckpoint(folderStorage(dataDir), dataDir)
  assert.ok(facts.steps >= told!, `${facts.steps} of ${told}`)
})
