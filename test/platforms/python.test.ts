/** Python on Windows, with the wheel and without any flag for the platform. */
import assert from 'node:assert/strict'
import { execFile, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, existsSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { before, describe, test } from 'node:test'
import { promisify } from 'node:util'
import { packaged, withoutNumpy } from '../python/support.ts'
import { TestDaemon } from '../support/daemon.ts'
import { without } from '../support/platforms.ts'
import { scratchFolder } from '../support/scratch.ts'
import { builtWheel } from '../support/wheel.ts'
import { onWindows, WINE_ENV, windowsFolder } from './wine.ts'

const WAIT_MS = 120_000

describe('Python on Windows', { skip: without('python') || withoutNumpy() }, () => {
  let folder = ''

  before(async () => {
    folder = windowsFolder().path
    const wheel = await builtWheel(folder)
    // A script finds packages in its own folder.
    execFileSync('python3', ['-m', 'zipfile', '--extract', wheel, folder])
    for (const name of ['arrow_env.py', 'train_arrow.py', 'loop.py']) cpSync(join(import.meta.dirname, name), join(folder, name))
  })

  /** The JSON that a script prints last. Under Wine 8 Python needs pipes for all three streams, and Node gives sockets. */
  async function python(...args: readonly string[]): Promise<unknown> {
    const line = `set -o pipefail; : | wine python.exe "$@" 2>&1 | cat`
    const options = { cwd: folder, env: { ...process.env, ...WINE_ENV }, timeout: WAIT_MS }
    const { stdout } = await promisify(execFile)('bash', ['-c', line, 'python', ...args], options).catch((error) =>
      assert.fail(error.stdout),
    )
    return JSON.parse(stdout.trim().split('\n').at(-1)!)
  }

  test('the command trains an environment that prints an arrow', async (context) => {
    const windows = onWindows()
    cpSync(join(import.meta.dirname, 'arrow_env.py'), join(windows.cwd, 'arrow_env.py'))
    const peer = TestDaemon.spawn(context, ['start', '--env', '.\\arrow_env.py'], windows)
    await peer.event('stats', WAIT_MS, ({ returnMean }) => (returnMean ?? 0) > 0.9)
    assert.match(peer.log.join('\n'), /sign → action/)
  })

  test('train returns a policy that has learned', async () => {
    assert.deepEqual(await python('train_arrow.py'), { actions: [0, 1], mean: 1 })
    assert.ok(existsSync(join(folder, 'policy.safetensors')))
  })

  test('a Swarm joins one on Linux, takes its weights and mixes', async (context) => {
    const creator = spawn('python3', [join(import.meta.dirname, 'loop.py')], {
      cwd: scratchFolder(),
      env: packaged(),
      stdio: ['ignore', 'pipe', 'ignore'],
    })
    const ended = once(creator, 'close')
    context.after(async () => {
      creator.kill('SIGINT')
      await ended
    })
    const [token] = await once(createInterface(creator.stdout), 'line', { signal: AbortSignal.timeout(WAIT_MS) })
    assert.deepEqual(await python('loop.py', token), { peers: 1, mean: 7 })
  })
})
