/** Programs that call `train`, each in a process of its own, which must exit by itself. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite, type TestContext, test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { FakeHosts, processesIn } from '../../support/hosts.ts'
import { scratchFolder } from '../../support/scratch.ts'
import { ROOT } from '../../support/tiers.ts'

/** Runs `code` beside a copy of coins.ts. `signal` is sent to the whole process group, as by a terminal, once the program prints "now". */
async function program(context: TestContext, code: string, { signal, env }: { signal?: NodeJS.Signals; env?: object } = {}) {
  const cwd = scratchFolder()
  copyFileSync(join(ROOT, 'test/support/coins.ts'), join(cwd, 'coins.mts'))
  const imports = `import { train } from '${pathToFileURL(join(ROOT, 'src/index.ts'))}'\nimport { Coin, calls, make } from './coins.mts'\n`
  writeFileSync(join(cwd, 'main.mjs'), imports + code)
  const words = ['--require', join(ROOT, 'src/platform/node/strip-cache.cjs'), 'main.mjs']
  const child = spawn(process.execPath, words, { cwd, env: { ...process.env, HOME: cwd, ...env }, detached: true })
  context.after(() => child.kill('SIGKILL'))
  let [stdout, stderr] = ['', '']
  child.stderr.on('data', (bytes) => (stderr += bytes))
  child.stdout.on('data', (bytes) => {
    if (signal && !stdout.includes('now') && String(bytes).includes('now')) process.kill(-child.pid!, signal)
    stdout += bytes
  })
  const ended = await once(child, 'close')
  return { cwd, ended, last: stdout.trim().split('\n').at(-1), stderr }
}

/** Before the first update, there is nothing new for a checkpoint. */
const UNTIL_SIGNAL = `const policy = await train(make, { callback: ({ updates }) => void (updates && console.log('now')) })
console.log(policy.summary.reason, policy.facts.steps > 0, calls.open, process.listenerCount('SIGINT'))`

// The second test only waits.
suite('programs', { concurrency: 2 }, () => {
  test('Ctrl-C gives the policy so far, and SIGTERM ends the process after a checkpoint', async (context) => {
    const [interrupted, terminated] = await Promise.all([
      program(context, UNTIL_SIGNAL, { signal: 'SIGINT' }),
      program(context, UNTIL_SIGNAL, { signal: 'SIGTERM' }),
    ])
    assert.deepEqual([interrupted.ended, interrupted.last], [[0, null], 'stopped true 0 0'], interrupted.stderr)
    assert.deepEqual([terminated.ended, terminated.last], [[null, 'SIGTERM'], 'now'], terminated.stderr)
    const [run] = readdirSync(join(terminated.cwd, '.grapevine'))
    assert.match(run!, /^make-\d{8}-\d{6}-[0-9a-f]{4}$/)
    assert.ok(readdirSync(join(terminated.cwd, '.grapevine', run!, 'checkpoints')).length > 1, terminated.stderr)
  })

  test('a promise that never settles meets the time-out, its instance is closed, and no folder stays', async (context) => {
    const code = `let open = 0
class Stuck extends Coin { constructor() { super(); open++ } step() { return new Promise(() => {}) } close() { open-- } }
await train(Stuck, { steps: 100 }).catch((error) => console.log(open, error.message))`
    const { cwd, ended, last, stderr } = await program(context, code)
    assert.deepEqual([ended, last], [[0, null], '0 Stuck cannot serve as an environment: its step() did not return within 10 s.'], stderr)
    assert.deepEqual(readdirSync(join(cwd, '.grapevine')), [])
  })

  test('an asynchronous file trains on two hosts, which get envVars and end with the call', async (context) => {
    const hosts = new FakeHosts(context)
    for (const name of ['a', 'b']) hosts.add(name, 'unset COIN_KEY')
    const code = `import { appendFileSync } from 'node:fs'
appendFileSync('coins.mts', "if (process.env.COIN_KEY !== 'sesame') throw new Error('no key')")
process.env.COIN_KEY = 'sesame'
let peers = 0
const callback = (now) => (peers = Math.max(peers, now.peers)) < 2 || now.returnMean < 0.95
const policy = await train('./coins.mts', { hosts: ['a', 'b'], envVars: 'COIN_KEY', callback, envKwargs: { prize: 1 } })
console.log(peers, ...[0, 1].map((side) => policy.act({ side }, { deterministic: true })))`
    const { ended, last, stderr } = await program(context, code, { env: { GRAPEVINE_SSH: hosts.ssh } })
    assert.deepEqual([ended, last], [[0, null], '2 5 6'], stderr)
    assert.deepEqual(processesIn(hosts.root), [])
  })
})
