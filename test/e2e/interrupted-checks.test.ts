/**
 * Ctrl-C before training does not wait for a call of the environment. The blocked call here would return after BLOCKED_MS, which is within
 * the patience for training's instances, and would then write "returned" to the log.
 */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { scratchFolder } from '../support/scratch.ts'
import { running, until } from '../support/simulators.ts'

const LAUNCHER = join(import.meta.dirname, '../../src/cli/grapevine.cjs')
const INDEX = pathToFileURL(join(import.meta.dirname, '../../src/index.ts'))
const BLOCKED_MS = 9_000

/** With `isAsync`, steps return promises, and only the steps of the thread that holds asynchronous instances block. */
const moduleText = (log: string, blocked: 'make' | 'step', isAsync: boolean) => `
import { spawn } from 'node:child_process'
import { appendFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { workerData } from 'node:worker_threads'
const note = (line) => appendFileSync(${JSON.stringify(log)}, line + '\\n')
function block(call, pid) {
  if (call !== '${blocked}') return
  if (${isAsync} && workerData?.file === undefined) return Promise.resolve()
  note('blocked ' + pid)
  if (${isAsync}) return sleep(${BLOCKED_MS}).then(() => note('returned'))
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ${BLOCKED_MS})
  note('returned')
}
export function make() {
  const simulator = spawn('sleep', ['100'], { stdio: 'ignore', detached: true })
  block('make', simulator.pid)
  const result = { observation: 0, reward: 0, terminated: true, truncated: false }
  return {
    observationSpace: { kind: 'discrete', n: 2 },
    actionSpace: { kind: 'discrete', n: 2 },
    reset: () => ({ observation: 0 }),
    step: () => block('step', simulator.pid)?.then(() => result) ?? result,
    close() {
      note('closed ' + simulator.pid)
      simulator.kill()
    },
  }
}`

const COMMANDS = {
  start: (env: string) => [LAUNCHER, 'start', '--no-http', '--data-dir', scratchFolder(), '--env', env],
  'envs --check': (env: string) => [LAUNCHER, 'envs', '--check', env],
  train(env: string) {
    const [file, options] = [join(scratchFolder(), 'train.mjs'), { steps: 1_000, dataDir: scratchFolder() }]
    writeFileSync(file, `import { train } from '${INDEX}'\nawait train(${JSON.stringify(env)}, ${JSON.stringify(options)})`)
    return [file]
  },
}

/** Interrupts the command in the blocked call. Returns whether that call's instance was closed. */
async function interrupt(context: TestContext, command: (env: string) => string[], blocked: 'make' | 'step', isAsync = false) {
  const [log, env] = [join(scratchFolder(), 'log'), join(scratchFolder(), 'blocking.mjs')]
  const logged = () => (existsSync(log) ? readFileSync(log, 'utf8') : '')
  writeFileSync(env, moduleText(log, blocked, isAsync))
  const child = spawn(process.execPath, command(env), { stdio: 'ignore' })
  context.after(() => child.kill('SIGKILL'))
  await until(() => logged().includes('blocked'))
  child.kill('SIGINT')
  await once(child, 'exit')
  assert.doesNotMatch(logged(), /returned/)
  const pid = Number(/blocked (\d+)/.exec(logged())![1])
  await until(() => running([pid]).length === 0)
  return logged().includes(`closed ${pid}`)
}

for (const [name, command] of Object.entries(COMMANDS))
  test(`Ctrl-C ends ${name} in a blocked make, and the process that make started`, async (context) => {
    await interrupt(context, command, 'make')
  })

test('an asynchronous instance is closed although its step is pending', async (context) => {
  assert.equal(await interrupt(context, COMMANDS.start, 'step', true), true)
})
