/** Python environments where the system behaves as Windows or macOS does, imitated. */

import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { type CallTime, stepCostOf } from '../../../src/envs/contract/step-cost.ts'
import { defaultPython, systemPython } from '../../../src/envs/python/command.ts'
import { SCRIPT } from '../../../src/envs/python/files.ts'
import { HEADER_BYTES, KIND, newFrame } from '../../../src/envs/python/frames.ts'
import { makePipe } from '../../../src/envs/python/pipe.ts'
import { ending, noAnswer } from '../../../src/envs/python/tasks/refusals.ts'
import { scratchFolder } from '../../support/scratch.ts'
import { livesIn, running, simulator, until } from '../../support/simulators.ts'
import { command, withoutGymnasium } from './support.ts'

// All instances note their lives in one log, which must not be put back after a check.
process.env.GRAPEVINE_PROTECT_LOGS = '0'

const skip = withoutGymnasium()

function setVariable(context: TestContext, name: string, value: string): void {
  context.mock.property(process, 'env', { ...process.env, [name]: value })
}

test('on Windows the default is the first Python that runs, not the stub of the Store', (context) => {
  const chosen = (codes: Record<string, number>) => {
    const folder = scratchFolder()
    for (const [name, code] of Object.entries(codes)) writeFileSync(join(folder, name), `#!/bin/sh\nexit ${code}\n`, { mode: 0o755 })
    setVariable(context, 'PATH', folder)
    const python = systemPython('win32')
    context.mock.reset()
    return python
  }
  assert.equal(chosen({ python: 0, py: 0, python3: 49 }), 'python')
  assert.equal(chosen({ python: 49, py: 0, python3: 49 }), 'py')
  assert.equal(chosen({ python3: 0 }), 'python3')
  assert.equal(chosen({}), 'python')
  assert.equal(systemPython('darwin'), 'python3')
})

test('the Python that started the daemon is the default', (context) => {
  setVariable(context, 'GRAPEVINE_PYTHON', '/opt/own/python3.12')
  assert.equal(defaultPython(), '/opt/own/python3.12')
})

test('the stub of the Store counts as no Python', () => {
  const { code, message } = noAnswer('./walk.py', 'python', new Error(ending(9009, null, 'Python was not found')))
  assert.equal(code, 'python_missing')
  assert.match(message, /"python" is only a shortcut to the Microsoft Store; name yours with --set env\.python=PATH, or install Python 3/)
})

test('on Windows requests go through no pipe of mkfifo', () => {
  assert.equal(makePipe('win32'), null)
})

test("steps between two ticks of Windows' CPU clock do not look like waiting", () => {
  const cpuMs = (count: number, wallMs: number, ticks: number) => {
    const steps = Array.from({ length: count }, (_, at): CallTime => [wallMs, at < ticks ? 16 : 0])
    return stepCostOf({ steps, resets: [], episodes: 0, workerBytes: null }, null, 'win32')!.cpuMs
  }
  assert.deepEqual([cpuMs(16, 4, 4), cpuMs(8, 20, 1), cpuMs(200, 0.125, 0)], [4, 2, 0.125])
})

test('what an environment prints arrives as UTF-8 whatever the code page is', { skip }, () => {
  const file = join(scratchFolder(), 'arrow.py')
  const prints = `import sys\nprint("out → ü")\nprint("err → \\udc80", file=sys.stderr)\n`
  writeFileSync(file, `${prints}import gymnasium\nmake = lambda label: print(label) or gymnasium.make("CartPole-v1")\n`)
  const request = Buffer.from(JSON.stringify({ describes: true, task: { file }, arguments: { label: '左' } }))
  const input = newFrame(KIND.open, request.length)
  input.set(request, HEADER_BYTES)
  const { stdout, stderr } = spawnSync('python3', [SCRIPT], {
    input,
    env: { ...process.env, PYTHONIOENCODING: 'cp1252', PYTHONDONTWRITEBYTECODE: '1' },
    encoding: 'utf8',
  })
  assert.ok(stderr.startsWith('out → ü\nerr → \\udc80\n左\n'), stderr)
  assert.equal(JSON.parse(/\{"observation".*\}/.exec(stdout)![0]).action.n, 2)
})

test('without signals a hanging call is interrupted', { skip }, () => {
  const env = { ...process.env, PYTHONPATH: join(SCRIPT, '..'), PYTHONDONTWRITEBYTECODE: '1' }
  const { status, stderr } = spawnSync('python3', ['-m', 'unittest', 'like_windows'], { cwd: import.meta.dirname, env, encoding: 'utf8' })
  assert.equal(status, 0, stderr)
  assert.match(stderr, /^Ran [1-9]/m)
})

test('where no kernel tells it, a Python that hangs in a step still ends with a killed peer', { skip }, async (context) => {
  const folder = scratchFolder()
  const [log, pid] = [join(folder, 'life.log'), join(folder, 'pid')]
  const without = `import ctypes, runpy, sys; del sys.argv[0]; ctypes.CDLL.prctl = lambda *_: 0; runpy.run_path(sys.argv[0], run_name="__main__")`
  const python = command(`echo $$ >${pid}; exec python3 -c '${without}' "$@"`)
  const source = (path: string) => JSON.stringify(new URL(`../../../src/envs/${path}`, import.meta.url).href)
  const script = join(folder, 'peer.mjs')
  writeFileSync(
    script,
    `import { chooseTask } from ${source('python/tasks/choose.ts')}
    import { makeVectorEnv } from ${source('registry.ts')}
    const options = ${JSON.stringify({ python, log, step_seconds: 100 })}
    const env = makeVectorEnv(chooseTask(${JSON.stringify(simulator('simulator_child.py'))}, options).id, 1, options)
    env.reset(1, new Float32Array(1))
    env.begin(Int32Array.of(0))
    setTimeout(() => process.kill(process.pid, 'SIGKILL'), 200)`,
  )
  const peer = spawn(process.execPath, [script], { stdio: 'inherit' })
  context.after(() => peer.kill('SIGKILL'))
  assert.deepEqual(await once(peer, 'exit'), [null, 'SIGKILL'])
  const { made } = livesIn(log)
  assert.equal(made.length, 2)
  await until(() => running([Number(readFileSync(pid, 'utf8')), ...made]).length === 0)
})
