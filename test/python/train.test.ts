/** `grapevine.train` as scripts on hosts and side by side. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { freePort } from '../support/free-port.ts'
import { eventually, FakeHosts, peersIn, processesIn } from '../support/hosts.ts'
import { scratchFolder } from '../support/scratch.ts'
import { packaged } from './support.ts'

/** Generous: a clone whose dist is stale is built first, and the machines that run this are slow and busy. */
const DEADLINE_MS = 180_000
const skip = withoutGymnasium()
const onLinux = skip || (process.platform === 'linux' ? false : 'finds processes in /proc')

/** Without a main guard. Its class imports one module at once and one late, and reads a file beside it. It ends once `PEERS` others were seen. */
const SCRIPT = `
import json, os, pathlib, sys
import grapevine
from coins import Coin

PRIZE = pathlib.Path(__file__).parent / "prize.txt"

class Late(Coin):
    fault = None

    def __init__(self):
        super().__init__((float(PRIZE.read_text()), 0.0))

    def step(self, action):
        import late
        self.calls = getattr(self, "calls", 0) + bool(self.fault)
        if self.calls == 15 and "/homes/" in os.environ["HOME"]:
            raise KeyError(self.fault)
        return super().step(action + late.SHIFT)

def watch(now):
    if now.peers == 2:
        now.set_attr("fault", "tariff")
    print(json.dumps({"peers": now.peers, "invitation": now.invitation}), flush=True)
    return not os.path.exists("enough")

keywords = json.loads(sys.argv[1])
policy = grapevine.train(Late, 10**8, seed=3, n_envs=2, n_steps=32, max_steps_per_second=200, callback=watch, **keywords)
print("run", policy.facts["run"])
`

function project(folder: string, script = SCRIPT): string {
  mkdirSync(folder, { recursive: true })
  cpSync(join(import.meta.dirname, 'coins.py'), join(folder, 'coins.py'))
  for (const [name, text] of Object.entries({ 'script.py': script, 'late.py': 'SHIFT = 0', 'prize.txt': '2' }))
    writeFileSync(join(folder, name), text)
  return folder
}

function runScript(context: TestContext, cwd: string, keywords: object, env: NodeJS.ProcessEnv = {}) {
  const child = spawn('python3', ['script.py', JSON.stringify(keywords)], { cwd, env: { ...packaged(), HOME: cwd, ...env } })
  const ended = once(child, 'close')
  context.after(() => child.kill('SIGKILL'))
  let printed = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (bytes) => (printed += bytes))
  const until = async (pattern: RegExp) => {
    await eventually(String(pattern), DEADLINE_MS, () => pattern.test(printed) || child.exitCode !== null)
    assert.match(printed, pattern)
    return pattern.exec(printed)!
  }
  const result = async (pattern: RegExp) => {
    await ended
    return (await until(pattern))[1]
  }
  return { child, until, result }
}

test("a script's class trains on hosts, env_vars and set_attr reach them, their exceptions arrive, and a killed Python leaves no process", {
  skip: onLinux,
}, async (context) => {
  const hosts = new FakeHosts(context)
  const cwd = project(join(hosts.root, 'project'))
  const home = hosts.add('a', `unset PYTHONPATH COIN_KEY; PATH='${dirname(process.execPath)}':$PATH`)
  const keywords = { hosts: ['a', 'localhost'], env_vars: ['COIN_KEY'], listen: '127.0.0.1:0', data_dir: 'run' }
  const script = runScript(context, cwd, keywords, { GRAPEVINE_SSH: hosts.ssh, COIN_KEY: 'sesame' })
  await script.until(/"peers": 2/)
  await script.until(
    /Peer a: .*raised KeyError: 'tariff'.*\nTraceback .*\n(.*\n)*? +File ".*script\.py", line \d+, in step\n(.*\n)?KeyError: 'tariff'/,
  )
  const copied = readdirSync(join(home, '.grapevine/hosts/copies'), { recursive: true, encoding: 'utf8' })
  assert.deepEqual(copied.flatMap((path) => /^\w+\/files\/([\w-]+\.(?:py|txt))$/.exec(path)?.[1] ?? []).sort(), [
    'Late-env.py',
    'coins.py',
    'late.py',
    'prize.txt',
  ])
  const [{ pid }] = peersIn(home) as [{ pid: number; dataDir: string }]
  assert.equal(readFileSync(`/proc/${pid}/environ`, 'utf8').includes('PYTHONPATH'), false)
  assert.ok(readFileSync(`/proc/${pid}/environ`, 'utf8').split('\0').includes('COIN_KEY=sesame'))
  script.child.kill('SIGKILL')
  await eventually('no process is left', DEADLINE_MS, () => processesIn(hosts.root).length === 0)
})

test('copies of a script meet at a rendezvous or join, and another class is refused', { skip }, async (context) => {
  const root = scratchFolder()
  const folders = ['a', 'b', 'c'].map((name) => project(join(root, name)))
  const rendezvous = `127.0.0.1:${await freePort()}`
  const met = folders.slice(0, 2).map((cwd) => runScript(context, cwd, { rendezvous }))
  const [, token] = await met[0]!.until(/"invitation": "(.*?)"/)
  const joiner = runScript(context, folders[2]!, { join: token })
  const other = runScript(context, project(join(root, 'd'), SCRIPT.replace('0.0))', '0.5))')), { join: token })
  await other.result(/TrainingError: Cannot take part in this run: .*Late differs from the run's copy/)
  await joiner.until(/The run that is joined decides seed, n_envs and n_steps.*"peers": [12]/s)
  for (const cwd of folders) writeFileSync(join(cwd, 'enough'), '')
  const runs = await Promise.all([...met, joiner].map((script) => script.result(/^run (\w+)$/m)))
  assert.equal(new Set(runs).size, 1)
})

test("a scheduler's signal to every process ends the script only after its checkpoint", { skip: onLinux }, async (context) => {
  const cwd = project(join(scratchFolder(), 'job'))
  const script = runScript(context, cwd, { data_dir: 'run' })
  await script.until(/("peers".*){3}/s)
  const newest = () =>
    readdirSync(join(cwd, 'run/checkpoints'))
      .filter((name) => /^\d/.test(name))
      .sort()
      .at(-1)
  const before = newest()
  const pids = processesIn(cwd)
  assert.ok(pids.length >= 3, 'the script, its daemon and a worker')
  for (const { pid } of pids) process.kill(pid, 'SIGUSR2')
  assert.deepEqual(await once(script.child, 'exit'), [null, 'SIGUSR2'])
  assert.notEqual(newest(), before)
  assert.ok(!readdirSync(join(cwd, 'run')).includes('lock'))
})
